/**
 * Finds the submissions of a class: for each student and lab, the candidates, which are the files that may be the
 * answer. Names and dates do not tell which of them is the finished one, so the best score counts (best-candidate.ts).
 */
import { statSync } from 'node:fs';
import { basename, relative } from 'node:path';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, projectRoot } from '../project.node.js';
import type { Candidate, PassedOver } from './best-candidate.js';
import { cleanName, diskEntry, LimitError } from './entries.node.js';
import type { LmsStudent } from './names.js';
import { type SourceFile, type StudentFiles, searchStudentFiles, type UnreadableFile } from './student-files.node.js';
import { findStudents, type Upload } from './students.node.js';

export type Submission = FoundSubmission | MissingSubmission;

interface SubmissionBase {
  readonly student: string;
  readonly lms: LmsStudent | null;
  /** As in `Upload`. */
  readonly doubt: string | null;
  /** Files that will not be graded. */
  readonly passedOver: readonly PassedOver[];
}

export interface FoundSubmission extends SubmissionBase {
  readonly lab: Lab;
  /** The most promising first. No two have the same text. */
  readonly candidates: readonly Candidate[];
}

export interface MissingSubmission extends SubmissionBase {
  /** Null if the lab cannot be determined. */
  readonly lab: Lab | null;
  readonly candidates: null;
  /** `refused` if a limit was exceeded. */
  readonly state: 'missing' | 'refused';
  /** Why there is nothing to grade. */
  readonly reason: string;
}

/** Each takes seconds or minutes to grade. */
const MAX_CANDIDATES = 10;

/**
 * @param path a directory or an archive
 * @param lab the lab, if it is known
 * @param excludedPaths the teacher's own files in the same directory
 * @throws {LabError} (as a rejection) if the path cannot be read
 */
export async function findSubmissions(
  labs: readonly Lab[],
  path: string,
  lab: Lab | null,
  excludedPaths: readonly string[] = [],
): Promise<Submission[]> {
  let students: Upload[][];
  try {
    statSync(path);
    const excluded = excludedPaths.map((each) => cleanName(relative(path, each)));
    const root = diskEntry(Buffer.from(path), cleanName(basename(path)));
    students = await findStudents(labs, root, excluded, relative(path, projectRoot) === '');
  } catch (error) {
    const advice = error instanceof LimitError ? '. Unpack it, and pass the directory.' : '';
    throw new LabError(`Cannot read ${path}: ${(error as Error).message}${advice}`);
  }
  const submissions: Submission[] = [];
  for (const uploads of students) submissions.push(...(await submissionsOf(labs, uploads, lab)));
  return submissions;
}

/** Finds the submission in one student's directory. */
export async function findSubmission(labs: readonly Lab[], dir: string, lab: Lab): Promise<Submission> {
  const entry = diskEntry(Buffer.from(dir), '', '', 1);
  const [submission] = await submissionsOf(labs, [{ entry, label: '', lms: null }], lab);
  return submission as Submission;
}

/** One for each lab that the student has a file for, and at least one. */
async function submissionsOf(
  labs: readonly Lab[],
  uploads: readonly Upload[],
  only: Lab | null,
): Promise<Submission[]> {
  const entries = uploads.map(({ entry }) => entry);
  const files = await searchStudentFiles(labs, entries);
  const all = [...files.sources, ...files.unreadable];
  const wanted = only === null ? labs.filter((lab) => all.some((file) => file.lab === lab)) : [only];
  if (wanted.length === 0) return [missingSubmission(uploads, null, files)];
  return wanted.map((lab) => {
    const [first, ...rest] = rank(files.sources.filter(mayBelongTo(lab)), lab);
    if (first === undefined) return missingSubmission(uploads, lab, files);
    const { label, lms, doubt = null } = uploadOf(uploads, first.path);
    const candidates = [first];
    const passedOver = files.unreadable.filter(mayBelongTo(lab)).map(toPassedOver);
    for (const file of rest) {
      const original = candidates.find(({ text }) => text === file.text);
      if (original !== undefined) passedOver.push({ file: file.path, reason: `same as ${original.path}` });
      else if (candidates.length < MAX_CANDIDATES) candidates.push(file);
      else passedOver.push({ file: file.path, reason: `not graded: more than ${MAX_CANDIDATES} candidates` });
    }
    return { student: label, lms, doubt, lab, candidates, passedOver };
  });
}

const mayBelongTo =
  (lab: Lab | null) =>
  (file: SourceFile | UnreadableFile): boolean =>
    file.lab === lab || file.lab === null;

const uploadOf = (uploads: readonly Upload[], path: string): Upload =>
  uploads.find(({ entry }) => `${path}/`.startsWith(`${entry.path}/`)) ?? (uploads[0] as Upload);

const toPassedOver = ({ path, error }: UnreadableFile): PassedOver => ({ file: path, reason: error.message });

const NATURAL_ORDER = new Intl.Collator('en', { numeric: true });

/** The order decides only between equal scores, and which files are left out if there are too many. */
function rank(files: readonly SourceFile[], { folder, manifest }: Lab): SourceFile[] {
  const keyed = files.map((file) => ({
    file,
    penalties: [
      Number(file.lab === null),
      unwrittenGaps(file.text).length,
      Number(!`/${file.path}`.endsWith(`/${folder}/${manifest.file}`)),
      Number(!`/${file.path}`.endsWith(`/${manifest.file}`)),
    ],
  }));
  keyed.sort((a, b) => {
    const differences = a.penalties.map((penalty, index) => penalty - (b.penalties[index] as number));
    // A higher number in the name usually means a later copy.
    return differences.find(Boolean) ?? NATURAL_ORDER.compare(b.file.path, a.file.path);
  });
  return keyed.map(({ file }) => file);
}

function missingSubmission(uploads: readonly Upload[], lab: Lab | null, files: StudentFiles): MissingSubmission {
  const { entry, label, lms, doubt = null } = uploads[0] as Upload;
  const unreadable = files.unreadable.filter(mayBelongTo(lab));
  const unknown = files.sources.filter(mayBelongTo(lab));
  const state = unreadable[0]?.error instanceof LimitError ? 'refused' : 'missing';
  return {
    // Without an answer, nothing confirms that a plain file is named after a student.
    student: lms === null && state === 'missing' ? entry.name : label,
    lms,
    doubt,
    lab,
    candidates: null,
    state,
    reason: explainMissing(lab, unreadable, files),
    passedOver: [
      ...unreadable.map(toPassedOver),
      ...unknown.map(({ path }) => ({ file: path, reason: 'unknown lab' })),
    ],
  };
}

const MAX_LISTED_PATHS = 3;

function explainMissing(lab: Lab | null, unreadable: readonly UnreadableFile[], files: StudentFiles): string {
  if (unreadable[0] !== undefined) return unreadable[0].error.message;
  if (lab === null && files.sources.length > 0) return 'cannot tell the lab: pass it, as in --lab 11';
  const paths = [...[...files.sources, ...files.unreadable].map(({ path }) => path), ...files.others];
  const listed = paths.slice(0, MAX_LISTED_PATHS).join(', ') + (paths.length > MAX_LISTED_PATHS ? ' …' : '');
  return `${lab?.manifest.file ?? 'lab file'} not found${paths.length === 0 ? '' : `, only ${listed}`}`;
}
