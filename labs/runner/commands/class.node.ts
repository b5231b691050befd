/**
 * `npm run lab -- class PATH`: grades the submissions of a class one at a time. Each runs in its own confined process, so
 * it cannot affect the next one or the teacher's files. The grades are saved after each.
 */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Candidate, chooseBest, formatChoice, type PassedOver } from '../classroom/best-candidate.js';
import { cleanName } from '../classroom/entries.node.js';
import { defaultOutDir, GradeFiles } from '../classroom/grade-files.node.js';
import { formatSummary, type GradeRow } from '../classroom/grades.js';
import { readSeeds } from '../classroom/seeds.node.js';
import { compareAnswer, type Fingerprint, fingerprintAnswer, NO_SIMILARITY } from '../classroom/similarity.js';
import { type FoundSubmission, findSubmissions, type Submission } from '../classroom/submissions.node.js';
import { type GradeOptions, grade } from '../grading/grade.node.js';
import { stepReached } from '../grading/place.js';
import { failureReason, firstFailure, type GradeResult, isStep } from '../grading/result.js';
import { copyWorkspace, type Lab, LabError, projectWorkspace, readText, type Workspace } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { truncate, wrap } from '../report/theme.js';
import { bundleChecks } from '../sandbox/check-bundle.node.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';

export interface ClassFlags {
  readonly lab?: Lab;
  readonly seeds?: string;
  readonly out?: string;
  readonly uncapped?: boolean;
}

/** What a teacher can choose about grading. */
export type GradingPolicy = Pick<GradeOptions, 'teacherSeeds' | 'isUncapped'>;

export async function gradeClass(labs: readonly Lab[], folder: string, flags: ClassFlags): Promise<void> {
  // npm changes to the project root, so resolve paths against the caller's directory.
  const cwd = process.env.INIT_CWD ?? process.cwd();
  const seedsFile = flags.seeds === undefined ? null : resolve(cwd, flags.seeds);
  const path = resolve(cwd, folder);
  const out = flags.out === undefined ? defaultOutDir(path) : resolve(cwd, flags.out);
  const submissions = await findSubmissions(labs, path, flags.lab ?? null, [out, seedsFile ?? out]);
  if (submissions.length === 0) {
    throw new LabError(
      `No submissions found in ${folder}. Expected a download from Canvas or Moodle, or one directory or file per student.`,
    );
  }
  const seeds = seedsFile === null ? null : readSeeds(seedsFile);
  const policy = { teacherSeeds: seeds, isUncapped: flags.uncapped };
  const { width } = terminalTheme().terminal;
  const files = new GradeFiles(out);
  const rows = submissions.map((submission) => notGraded(submission, policy, 'the run ended before this row'));
  saveOrThrow(files, rows);
  for (const dir of files.earlierDirs.splice(0)) console.log(`Moved the earlier grades to ${dir}`);
  using workspace = copyWorkspace(labs);
  const runners = new Map<Lab, CheckRunner>();
  for (const lab of new Set(submissions.flatMap(({ lab, candidates }) => (candidates === null ? [] : lab)))) {
    runners.set(lab, new CheckRunner(workspace, lab, [], { program: await bundleChecks(workspace, lab) }));
  }
  const graded: GradedSubmission[] = [];
  for (const submission of submissions) {
    const { row, answer } = await gradeSubmission(workspace, submission, policy, runners);
    rows[graded.length] = row;
    graded.push({ row, answer });
    // A spreadsheet may have a file open for now. Only the last write has to succeed.
    files.write(rows);
    console.log(truncate(formatRow(row, graded.length, submissions.length), width));
    for (const line of formatChoice(row.file, row.passedOver)) console.log(formatNote(line, width));
  }
  for (const runner of runners.values()) runner.close();
  const finalRows = withSimilarities(graded);
  const doubts = new Set(submissions.flatMap(({ doubt }) => (doubt === null ? [] : `\n${doubt}`)));
  console.log(`\n${[...formatSummary(finalRows), ...doubts].flatMap((line) => wrap(line, width)).join('\n')}`);
  saveOrThrow(files, finalRows);
  for (const dir of files.earlierDirs) console.log(`\nMoved the files that were changed during this run to ${dir}`);
  console.log(`\nWrote ${join(out, 'grades.csv')} and grades.json\nIn Excel, open grades-excel.csv from there.`);
}

function saveOrThrow(files: GradeFiles, rows: readonly GradeRow[]): void {
  const error = files.write(rows);
  if (error !== null) throw error;
}

interface GradedSubmission {
  readonly row: GradeRow;
  /** Null if no check ran. */
  readonly answer: { readonly lab: Lab; readonly fingerprint: Fingerprint } | null;
}

const fingerprintFile = (lab: Lab, path: string): Fingerprint =>
  fingerprintAnswer(readText(path), readText(projectWorkspace.starterFile(lab)));

function withSimilarities(graded: readonly GradedSubmission[]): GradeRow[] {
  const labs = new Set(graded.flatMap(({ answer }) => answer?.lab ?? []));
  const references = new Map([...labs].map((lab) => [lab, fingerprintFile(lab, projectWorkspace.referenceFile(lab))]));
  return graded.map(({ row, answer }) => {
    if (answer === null) return row;
    const classmates = graded.flatMap((other) =>
      other.row !== row && other.answer?.lab === answer.lab ? [{ student: other.row.student, ...other.answer }] : [],
    );
    const reference = references.get(answer.lab) as Fingerprint;
    return { ...row, ...compareAnswer(answer.fingerprint, reference, classmates) };
  });
}

async function gradeSubmission(
  workspace: Workspace,
  submission: Submission,
  policy: GradingPolicy,
  runners: ReadonlyMap<Lab, CheckRunner>,
): Promise<GradedSubmission> {
  if (submission.candidates === null) {
    const { state, reason } = submission;
    return { row: { ...createEmptyRow(submission, policy), state, why: state, message: toCell(reason) }, answer: null };
  }
  try {
    return await gradeFound(workspace, submission, policy, runners.get(submission.lab) as CheckRunner);
  } catch (error) {
    // Whatever a submission makes go wrong, it must not cost the others their grades.
    process.exitCode = 1;
    return { row: notGraded(submission, policy, (error as Error).message), answer: null };
  }
}

async function gradeFound(
  workspace: Workspace,
  submission: FoundSubmission,
  policy: GradingPolicy,
  runner: CheckRunner,
): Promise<GradedSubmission> {
  const { lab } = submission;
  const { result, file, passedOver } = await gradeBest(workspace, submission, policy, runner);
  const row: GradeRow = {
    ...createEmptyRow(submission, policy),
    points: result.points,
    state: result.state,
    why: failureReason(result),
    failed: firstFailure(result)?.id ?? '',
    message: toCell(messageOf(result)),
    violated: result.violated ?? [],
    seconds: Math.round(result.seconds * 10) / 10,
    // The steps run first, but their columns follow those that have points.
    checks: result.checks
      .toSorted((a, b) => Number(isStep(a)) - Number(isStep(b)))
      .map(({ id, gap, name, points, state }) => ({ id, gap, name, points, state })),
    step: stepReached(result),
    file,
    passedOver,
  };
  // If checks ran, the installed copy is known to compile.
  if (row.checks.length === 0) return { row, answer: null };
  return { row, answer: { lab, fingerprint: fingerprintFile(lab, workspace.learnerFile(lab)) } };
}

const notGraded = (submission: Submission, policy: GradingPolicy, reason: string): GradeRow => ({
  ...createEmptyRow(submission, policy),
  points: null,
  state: 'not graded',
  why: 'not graded',
  message: toCell(reason),
});

const MAX_MESSAGE_LENGTH = 500;

/** A message can quote anything that a student wrote. */
const toCell = (message: string): string => cleanName(truncate(message, MAX_MESSAGE_LENGTH).replaceAll(/\s/g, ' '));

const createEmptyRow = ({ student, lab, lms, passedOver }: Submission, policy: GradingPolicy): GradeRow => ({
  student,
  lab: lab?.folder ?? '',
  points: 0,
  of: lab?.manifest.points ?? 0,
  state: '',
  why: '',
  failed: '',
  message: '',
  violated: [],
  seconds: 0,
  seeds: policy.teacherSeeds?.length ?? null,
  grader: GRADER_VERSION,
  checks: [],
  step: null,
  ...NO_SIMILARITY,
  studentName: lms?.name ?? null,
  studentId: lms?.id ?? null,
  late: lms?.lms === 'canvas' ? lms.isLate : null,
  file: null,
  passedOver,
});

const GRADER_VERSION = `zoowalk ${(JSON.parse(readText(projectWorkspace.path('package.json'))) as { version: string }).version}`;

export interface GradedFile {
  readonly result: GradeResult;
  /** The candidate that counts. */
  readonly file: string;
  readonly passedOver: readonly PassedOver[];
}

/**
 * Installs each candidate as the learner's file in a copy of the project, and grades all layers. The best one stays
 * installed.
 * @param runner with a program from `bundleChecks`, which confines them
 */
export async function gradeBest(
  workspace: Workspace,
  { lab, candidates, passedOver }: FoundSubmission,
  policy: GradingPolicy,
  runner: CheckRunner,
): Promise<GradedFile> {
  const install = ({ text }: Candidate): void => writeFileSync(workspace.learnerFile(lab), text);
  const best = await chooseBest(candidates, (candidate) => {
    install(candidate);
    return grade(workspace, lab, { ...policy, keepGoing: true, runner });
  });
  if (candidates.length > 1) install(best.candidate);
  return { result: best.grade, file: best.candidate.path, passedOver: [...best.passedOver, ...passedOver] };
}

/** Omits the seed, which may be secret. */
function messageOf(result: GradeResult): string {
  return result.obstacle?.summary ?? firstFailure(result)?.failure?.summary ?? '';
}

function formatRow(
  { student, studentName, studentId, lab, points, of, state, failed, message }: GradeRow,
  number: number,
  count: number,
): string {
  const score = (points === null ? '' : `${points} of ${of}`).padEnd(9);
  const outcome = message === '' ? state : `${failed === '' ? '' : `${failed}: `}${message}`;
  const labLabel = lab === '' ? '      ' : `lab ${lab.slice(0, 2)}`;
  const name = studentName === null ? student : `${studentName} ${studentId}`;
  return `${`${number}/${count}`.padStart(7)}  ${name.padEnd(20)} ${labLabel}  ${score} ${outcome}`;
}

/** Below a row, and never truncated. */
function formatNote(note: string, width: number): string {
  const indent = ' '.repeat(9);
  return indent + wrap(cleanName(note), width - indent.length - 2).join(`\n${indent}  `);
}
