/**
 * `npm run lab -- class PATH`: grades the submissions of a class one at a time. Each runs in its own process with
 * resource limits, in a copy of the project, so it cannot affect the next one or the teacher's files.
 */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Candidate, chooseBest, formatChoice, type PassedOver } from '../classroom/best-candidate.js';
import { defaultOutDir, writeGradeFiles } from '../classroom/grade-files.node.js';
import { formatSummary, type GradeRow } from '../classroom/grades.js';
import { readSeeds } from '../classroom/seeds.node.js';
import { compareAnswer, type Fingerprint, fingerprintAnswer, NO_SIMILARITY } from '../classroom/similarity.js';
import { type FoundSubmission, findSubmissions, type Submission } from '../classroom/submissions.node.js';
import { type GradeOptions, grade } from '../grading/grade.node.js';
import { stepReached } from '../grading/place.js';
import { failureReason, firstFailure, type GradeResult, isStep } from '../grading/result.js';
import {
  copyWorkspace,
  type Lab,
  LabError,
  NotGradedError,
  projectWorkspace,
  readText,
  type Workspace,
} from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { truncate, wrap } from '../report/theme.js';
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
  using workspace = copyWorkspace(labs);
  const runners = new Map(labs.map((lab) => [lab, new CheckRunner(workspace, lab, [])]));
  const graded: GradedSubmission[] = [];
  for (const submission of submissions) {
    const { row, answer } = await gradeSubmission(workspace, submission, policy, runners);
    graded.push({ row, answer });
    console.log(truncate(formatRow(row, graded.length, submissions.length), width));
    for (const line of formatChoice(row.file, row.passedOver)) console.log(formatNote(line, width));
  }
  const rows = withSimilarities(graded);
  for (const runner of runners.values()) runner.close();
  const summary = formatSummary(rows).flatMap((line) => wrap(line, width));
  console.log(`\n${summary.join('\n')}`);
  writeGradeFiles(out, rows);
  console.log(`\nWrote ${join(out, 'grades.csv')} and grades.json\nIn Excel, open grades-excel.csv from there.`);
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
  const emptyRow = createEmptyRow(submission, policy);
  if (submission.candidates === null) {
    const { state, reason } = submission;
    return { row: { ...emptyRow, state, why: state, message: reason }, answer: null };
  }
  const { lab } = submission;
  let graded: GradedFile;
  try {
    graded = await gradeBest(workspace, submission, policy, runners.get(lab));
  } catch (error) {
    if (!(error instanceof NotGradedError)) throw error;
    process.exitCode = 1;
    return { row: { ...emptyRow, state: 'not graded', why: 'not graded', message: error.message }, answer: null };
  }
  const { result, file, passedOver } = graded;
  const row: GradeRow = {
    ...emptyRow,
    points: result.points,
    state: result.state,
    why: failureReason(result),
    failed: firstFailure(result)?.id ?? '',
    message: messageOf(result),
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
 * @param runner reusing one makes grading many files faster
 */
export async function gradeBest(
  workspace: Workspace,
  { lab, candidates, passedOver }: FoundSubmission,
  policy: GradingPolicy,
  runner?: CheckRunner,
): Promise<GradedFile> {
  const install = ({ text }: Candidate): void => writeFileSync(workspace.learnerFile(lab), text);
  const best = await chooseBest(candidates, (candidate) => {
    install(candidate);
    return grade(workspace, lab, { ...policy, keepGoing: true, ...(runner ? { runner } : {}) });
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
  const score = `${points} of ${of}`.padEnd(9);
  const outcome = message === '' ? state : `${failed === '' ? '' : `${failed}: `}${message}`;
  const labLabel = lab === '' ? '      ' : `lab ${lab.slice(0, 2)}`;
  const name = studentName === null ? student : `${studentName} ${studentId}`;
  return `${`${number}/${count}`.padStart(7)}  ${name.padEnd(20)} ${labLabel}  ${score} ${outcome}`;
}

/** Below a row, and never truncated. */
function formatNote(note: string, width: number): string {
  const indent = ' '.repeat(9);
  return indent + wrap(note, width - indent.length - 2).join(`\n${indent}  `);
}
