/**
 * What a class has handed in: a folder in which each submission is a folder (`alice/expiry-queue.ts`, or a whole project
 * with labs/11-session-buckets/expiry-queue.ts in it) or a file (`alice.ts`, `alice-expiry-queue.ts`). Everything in the
 * folder gets an answer: nobody's work may vanish because of its name.
 */
import { readdirSync, statSync } from 'node:fs';
import { basename, extname, join, relative, resolve } from 'node:path';
import { releasedFileName } from '../migration/rename-table.node.js';
import { type Lab, LabError } from '../project.node.js';

export type Submission = FoundSubmission | MissingSubmission;

export interface FoundSubmission {
  readonly student: string;
  readonly lab: Lab;
  readonly path: string;
}

export interface MissingSubmission {
  readonly student: string;
  /** Null when nobody can tell. */
  readonly lab: Lab | null;
  readonly path: null;
  /** Why there is nothing to grade. */
  readonly reason: string;
}

/** Larger than any answer: it is not even read. */
export const MAX_FILE_BYTES = 1_000_000;

/** What systems leave in folders. */
const IGNORED_NAMES = /^(?:\..*|__MACOSX)$/;

/** The names under which a lab's file is accepted, the current one first. */
const fileNamesOf = (lab: Lab): string[] => [lab.manifest.file, releasedFileName(lab)];

/**
 * @param lab which one, when it is known
 * @param excludedPaths files of the teacher's that may lie between the submissions
 * @throws {LabError} the folder can't be read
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
    throw new LabError(`${dir} can't be read: ${(error as Error).message}`);
  }
  const excluded = new Set(excludedPaths.map((path) => resolve(path)));
  return names.flatMap((name) => {
    const path = join(dir, name);
    if (IGNORED_NAMES.test(name) || excluded.has(resolve(path))) return [];
    const kind = kindOf(path);
    if (kind === null) return [{ student: name, lab, path: null, reason: "it can't be read" }];
    return kind === 'folder' ? submissionsInDir(labs, path, name, lab) : [submissionFromFile(labs, path, name, lab)];
  });
}

// ---------------------------------------------------------------------------------------------- a folder

/** What a folder of one student holds; one that is missing, when it holds nothing. */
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
  // Students name files as they like; when there is one only, it is the one.
  if (lab !== null && only !== undefined && sourceFiles.length === 1) return [{ student, lab, path: join(dir, only) }];
  const names = wanted.map(({ manifest }) => manifest.file).join(' or ');
  const others = sourceFiles.length === 0 ? '' : `, but ${formatPaths(sourceFiles)}`;
  return [{ student, lab, path: null, reason: `there is no ${names}${others}` }];
}

/** Null when there is no file of the lab's name. */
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
  return { student, lab, path: null, reason: `there are several ${file}: ${formatPaths(named)}` };
}

/** Of a whole project that somebody hands in: ours, and not theirs. */
const IGNORED_DIRS = new Set(['node_modules', 'chapters', 'solutions', 'starter', 'runner', 'dist', 'site', 'bench']);
const LAB_FILE = /^(?:lab|grade[\w.-]*)\.ts$/;
const MAX_DEPTH = 6;

/** TypeScript in a folder and in the folders in it, by its path from there; what lies higher comes first. */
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

// ------------------------------------------------------------------------------------------------ a file

function submissionFromFile(labs: readonly Lab[], path: string, name: string, lab: Lab | null): Submission {
  const missing = (reason: string): Submission => ({ student: name, lab, path: null, reason });
  if (extname(name) !== '.ts') return missing('it is neither a folder nor a .ts file');
  const labByName = labs.find((each) =>
    fileNamesOf(each).some((file) => name === file || name.endsWith(`-${file}`) || name.endsWith(`_${file}`)),
  );
  const targetLab = lab ?? labByName;
  if (targetLab === undefined) {
    return missing(`for which lab is it? Say so with --lab 11, or call it NAME-${labs[0]?.manifest.file ?? 'file.ts'}`);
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
