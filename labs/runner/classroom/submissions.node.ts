/**
 * Finds the submissions of a class. Each is a directory (`alice/expiry-queue.ts`, or a whole project that contains
 * labs/11-session-buckets/expiry-queue.ts) or a file (`alice.ts`, `alice-expiry-queue.ts`). Every entry yields a
 * result, so that misnamed work is never skipped silently.
 */
import { readdirSync, statSync } from 'node:fs';
import { basename, extname, join, relative, resolve } from 'node:path';
import { fileNamesOf } from '../migration/releases.node.js';
import { type Lab, LabError } from '../project.node.js';

export type Submission = FoundSubmission | MissingSubmission;

export interface FoundSubmission {
  readonly student: string;
  readonly lab: Lab;
  readonly path: string;
}

export interface MissingSubmission {
  readonly student: string;
  /** Null if the lab cannot be determined. */
  readonly lab: Lab | null;
  readonly path: null;
  /** Why there is nothing to grade. */
  readonly reason: string;
}

/** A larger file cannot be an answer, and is rejected unread. */
export const MAX_FILE_BYTES = 1_000_000;

/** Files that operating systems leave in directories. */
const IGNORED_NAMES = /^(?:\..*|__MACOSX)$/;

/**
 * @param lab the lab, if it is known
 * @param excludedPaths the teacher's own files in the same directory
 * @throws {LabError} if the directory cannot be read
 */
export function findSubmissions(
  labs: readonly Lab[],
  dir: string,
  lab: Lab | null,
  excludedPaths: readonly string[] = [],
): Submission[] {
  let names: string[];
  try {
    names = readdirSync(dir).sort();
  } catch (error) {
    throw new LabError(`Cannot read ${dir}: ${(error as Error).message}`);
  }
  const excluded = new Set(excludedPaths.map((path) => resolve(path)));
  return names.flatMap((name) => {
    const path = join(dir, name);
    if (IGNORED_NAMES.test(name) || excluded.has(resolve(path))) return [];
    const kind = kindOf(path);
    if (kind === null) return [{ student: name, lab, path: null, reason: 'cannot be read' }];
    return kind === 'folder' ? submissionsInDir(labs, path, name, lab) : [submissionFromFile(labs, path, name, lab)];
  });
}

// ---------------------------------------------------------------------------------------------- directories

/** The submissions in one student's directory, or a single missing submission if there are none. */
export function submissionsInDir(labs: readonly Lab[], dir: string, student: string, lab: Lab | null): Submission[] {
  const wanted = lab === null ? labs : [lab];
  const sourceFiles = listSourceFiles(dir);
  const all = wanted.flatMap((each) =>
    fileNamesOf(each)
      .flatMap((file) => submissionFor(each, file, dir, student, sourceFiles) ?? [])
      .slice(0, 1),
  );
  if (all.length > 0) return all;
  const [only] = sourceFiles;
  // Accept a lone source file under any name.
  if (lab !== null && only !== undefined && sourceFiles.length === 1) return [{ student, lab, path: join(dir, only) }];
  const names = wanted.map(({ manifest }) => manifest.file).join(' or ');
  const others = sourceFiles.length === 0 ? '' : `, only ${formatPaths(sourceFiles)}`;
  return [{ student, lab, path: null, reason: `${names} not found${others}` }];
}

/** Null if no file has that name. */
function submissionFor(
  lab: Lab,
  file: string,
  dir: string,
  student: string,
  sourceFiles: readonly string[],
): Submission | null {
  const expectedPaths = [join('labs', lab.folder, file), join(lab.folder, file), file];
  const named = sourceFiles.filter((path) => basename(path) === file);
  const path = expectedPaths.find((candidate) => sourceFiles.includes(candidate)) ?? named[0];
  if (path === undefined) return null;
  if (expectedPaths.includes(path) || named.length === 1) return { student, lab, path: join(dir, path) };
  return { student, lab, path: null, reason: `more than one ${file}: ${formatPaths(named)}` };
}

/** When a whole project is submitted, these directories hold no work of the student's. */
const IGNORED_DIRS = new Set(['node_modules', 'chapters', 'solutions', 'starter', 'runner', 'dist', 'site', 'bench']);
const LAB_FILE = /^(?:lab|grade[\w.-]*)\.ts$/;
const MAX_DEPTH = 6;

/** Lists TypeScript files recursively, relative to `root`. A directory's files precede its subdirectories. */
function listSourceFiles(root: string, dir = root, depth = 1): string[] {
  const entries = readdirSync(dir, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  const files = entries.filter((entry) => entry.isFile() && extname(entry.name) === '.ts');
  const subdirs = entries.filter((entry) => entry.isDirectory() && !IGNORED_DIRS.has(entry.name));
  return [
    ...files
      .filter(({ name }) => !IGNORED_NAMES.test(name) && !LAB_FILE.test(name))
      .map(({ name }) => relative(root, join(dir, name))),
    ...subdirs
      .filter(({ name }) => !IGNORED_NAMES.test(name) && depth < MAX_DEPTH)
      .flatMap(({ name }) => listSourceFiles(root, join(dir, name), depth + 1)),
  ];
}

const MAX_LISTED_PATHS = 3;

const formatPaths = (paths: readonly string[]): string =>
  paths.slice(0, MAX_LISTED_PATHS).join(', ') + (paths.length > MAX_LISTED_PATHS ? ' …' : '');

// ------------------------------------------------------------------------------------------------ files

function submissionFromFile(labs: readonly Lab[], path: string, name: string, lab: Lab | null): Submission {
  const missing = (reason: string): Submission => ({ student: name, lab, path: null, reason });
  if (extname(name) !== '.ts') return missing('not a directory or a .ts file');
  const labByName = labs.find((each) =>
    fileNamesOf(each).some((file) => name === file || name.endsWith(`-${file}`) || name.endsWith(`_${file}`)),
  );
  const targetLab = lab ?? labByName;
  if (targetLab === undefined) {
    return missing(`cannot tell the lab: pass --lab 11, or name the file NAME-${labs[0]?.manifest.file ?? 'file.ts'}`);
  }
  const stem = basename(name, '.ts');
  const suffixes = fileNamesOf(targetLab).map((file) => basename(file, '.ts'));
  const student = stem.replace(new RegExp(`[-_](?:${suffixes.join('|')})$`), '');
  return { student, lab: targetLab, path };
}

function kindOf(path: string): 'folder' | 'file' | null {
  try {
    return statSync(path).isDirectory() ? 'folder' : 'file';
  } catch {
    return null;
  }
}
