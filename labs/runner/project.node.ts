/**
 * The on-disk layout of the project and its labs.
 *
 *     chapters/11-session-buckets/expiry-queue.ts        the reference solution
 *     labs/11-session-buckets/lab.ts, grade.test.ts …    the manifest and checks
 *     labs/11-session-buckets/starter/expiry-queue.ts    the generated starter
 *     labs/11-session-buckets/expiry-queue.ts            the learner's file
 *     solutions/11-session-buckets/                      the worked solution, and known right and wrong answers
 *
 * A workspace is a directory with this layout: the project itself, or a temporary copy in which a file is graded.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { type LabManifest, labModuleOf } from './manifest.js';

export const projectRoot = resolve(fileURLToPath(new URL('../..', import.meta.url)));

/** An error for the user. The message says what is wrong and how to fix it, and no stack trace is printed. */
export class LabError extends Error {
  override readonly name = 'LabError';
}

/** The grader gave up for a reason that says nothing about the file, which therefore gets no grade. */
export class NotGradedError extends LabError {
  constructor(reason: string) {
    super(`The file was not graded: ${reason}. Try again.`);
  }
}

export interface Lab {
  /** `11`. */
  readonly number: string;
  /** `11-session-buckets`. */
  readonly folder: string;
  readonly manifest: LabManifest;
  /** The import condition that selects the learner's file. */
  readonly condition: string;
  /** `#11-session-buckets/expiry-queue.js`. */
  readonly specifier: string;
}

export class Workspace {
  readonly root: string;

  constructor(root: string) {
    this.root = root;
  }

  path(...parts: string[]): string {
    return join(this.root, ...parts);
  }
  referenceFile({ folder, manifest }: Lab): string {
    return this.path('chapters', `${labModuleOf(folder, manifest)}.ts`);
  }
  learnerFile({ folder, manifest }: Lab): string {
    return this.path('labs', folder, manifest.file);
  }
  starterFile({ folder, manifest }: Lab): string {
    return this.path('labs', folder, 'starter', manifest.file);
  }
  labFile({ folder }: Lab, name: string): string {
    return this.path('labs', folder, name);
  }
  solutionDir({ folder }: Lab): string {
    return this.path('solutions', folder);
  }
}

export const projectWorkspace = new Workspace(projectRoot);

/** Loads all labs, sorted by number. */
export async function loadLabs(root = projectRoot): Promise<Lab[]> {
  // Not a copy of a lab's folder, such as `11-session-buckets copy`.
  const isLab = (name: string): boolean => /^[\da-z-]+$/.test(name) && existsSync(join(root, 'labs', name, 'lab.ts'));
  const folders = readdirSync(join(root, 'labs')).filter(isLab);
  return Promise.all(folders.sort().map((folder) => loadLab(root, folder)));
}

/**
 * @param name `11`, `session-buckets` or `11-session-buckets`; `4` means `04`
 * @throws {LabError} if no lab has that name
 */
export function findLab(labs: readonly Lab[], name: string): Lab {
  const number = /^\d+$/.test(name) ? name.padStart(2, '0') : name;
  const lab = labs.find((each) => each.number === number || namesOf(each).includes(name));
  if (lab) return lab;
  const available = labs.map((each) => `${each.number} (${each.manifest.title})`).join(', ');
  throw new LabError(`There is no lab "${name}". Available labs: ${available}.`);
}

/** The names that select a lab, besides its number. */
export const namesOf = ({ folder, manifest }: Lab): string[] => [
  folder,
  folder.slice(3),
  ...(manifest.steps ? ['capstone'] : []),
];

async function loadLab(root: string, folder: string): Promise<Lab> {
  const module = (await import(pathToFileURL(join(root, 'labs', folder, 'lab.ts')).href)) as { default: LabManifest };
  const number = folder.slice(0, 2);
  return {
    number,
    folder,
    manifest: module.default,
    condition: `lab-${number}`,
    specifier: `#${labModuleOf(folder, module.default)}.js`,
  };
}

/** Everything that a copy needs to run a lab. */
const COPIED_PATHS = [
  'chapters',
  'simulator',
  'tests',
  'labs',
  'package.json',
  'tsconfig.json',
  'scripts/launch.cjs',
] as const;
const LINKED_PATHS = ['node_modules', '.peers'] as const;

/** The directory in labs/ that stores the learner's progress. */
export const PROGRESS_DIR = '.progress';

/**
 * Copies the project, so that a file can be graded without touching the learner's work. Packages are linked instead of
 * copied, and learners' files are left out.
 */
export function copyWorkspace(labs: readonly Lab[], from = projectRoot): Workspace & Disposable {
  const directory = createTempDirectory();
  // Stack traces name real paths, and the temporary directory of macOS is behind a symbolic link.
  const root = realpathSync(directory);
  const source = new Workspace(from);
  const learnerFiles = new Set(labs.map((lab) => source.learnerFile(lab)));
  for (const name of COPIED_PATHS) {
    copyTree(join(from, name), join(root, name), (path) => !learnerFiles.has(path) && basename(path) !== PROGRESS_DIR);
  }
  for (const name of LINKED_PATHS.filter((path) => existsSync(join(from, path)))) {
    try {
      // A confined process may not follow a link to another link.
      symlinkSync(realpathSync(join(from, name)), join(root, name), 'junction');
    } catch {
      // On Windows, a junction needs NTFS, and cannot lead to a network share.
      copyTree(join(from, name), join(root, name));
    }
  }
  // On Windows, a directory cannot be removed until the killed processes that ran in it are gone.
  return Object.assign(new Workspace(root), { [Symbol.dispose]: () => removeTempDirectory(directory, 10) });
}

/** A text file with LF line endings and no byte order mark, however it was saved. */
export function readText(path: string): string {
  return readWithLineEndings(path).replaceAll('\r\n', '\n');
}

/** For a file that may be missing, as it is for a moment while some editors save. */
export function readTextOrEmpty(path: string): string {
  try {
    return readText(path);
  } catch {
    return '';
  }
}

/** UTF-8, or the UTF-16 with a byte order mark that Windows PowerShell writes when output is redirected to a file. */
export function readWithLineEndings(path: string): string {
  return legacyHookDecode(readFileSync(path));
}

export function ensureDir(path: string): void {
  mkdirSync(path, { recursive: true });
}
