/** Searches everything that one student handed in for files that may be an answer, and tells their labs. */
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, projectWorkspace, readText } from '../project.node.js';
import { ARCHIVE_EXTENSION, type Budget, openArchive, STUDENT_LIMITS } from './archives.node.js';
import { type Directory, type Entry, type FileEntry, LimitError } from './entries.node.js';
import { isOnlineText, prefixBefore, TYPESCRIPT_EXTENSION } from './names.js';
import { decodeSource, textOfHtml } from './source-text.node.js';

export interface SourceFile {
  readonly path: string;
  /** Null if the file does not tell. */
  readonly lab: Lab | null;
  readonly text: string;
}

export interface UnreadableFile {
  readonly path: string;
  readonly lab: Lab | null;
  readonly error: Error;
}

export interface StudentFiles {
  readonly sources: SourceFile[];
  readonly unreadable: UnreadableFile[];
  /** The paths of everything else, to explain an empty result. */
  readonly others: string[];
}

/** A larger file cannot be an answer. */
const MAX_FILE_BYTES = 1_000_000;
const MAX_SOURCE_FILES = 200;
const MAX_ARCHIVES = 20;
const MAX_NESTED_ARCHIVES = 3;
const MAX_DIRECTORY_DEPTH = 16;
const OVER_BUDGET = `over the limit of ${STUDENT_LIMITS.bytes / 1e6} MB or ${STUDENT_LIMITS.members} files; ask for only the lab file`;

/** Never rejects because of what a student handed in. */
export async function searchStudentFiles(labs: readonly Lab[], entries: readonly Entry[]): Promise<StudentFiles> {
  const search = new Search(labs);
  for (const entry of entries) await search.visit(entry, 0, 0);
  await search.readSources();
  return search.result;
}

export const isProjectRoot = (entries: readonly Entry[]): boolean =>
  ['labs', 'package.json'].every((wanted) => entries.some(({ name }) => name === wanted));

/** The name of a source file or an archive, without its extensions. */
export const stemOf = (name: string): string =>
  name.replace(ARCHIVE_EXTENSION, '').replace(TYPESCRIPT_EXTENSION, '').replace(TEXT_EXTENSION, '');

/** Such a file counts only if its contents tell the lab. */
const TEXT_EXTENSION = /\.(?:txt|js)$/i;
/** The project's checks, tests and configuration. */
const NOT_AN_ANSWER = /^(?:grade(?:[-.][\w.-]+)?|.*\.(?:test|config|d))\.[cm]?ts$/;

class Search {
  readonly result: StudentFiles = { sources: [], unreadable: [], others: [] };
  private readonly labs: readonly Lab[];
  private readonly budget: Budget = { ...STUDENT_LIMITS };
  private readonly files: FileEntry[] = [];
  /** A project's directories other than labs/. Any release may ship files there, under any name, so only contents count. */
  private readonly sharedDirs: string[] = [];
  private archiveCount = 0;

  constructor(labs: readonly Lab[]) {
    this.labs = labs;
  }

  /** @param nesting the number of archives around the entry */
  async visit(entry: Entry, depth: number, nesting: number): Promise<void> {
    try {
      if (entry.kind === 'directory') await this.visitDirectory(entry, depth, nesting);
      else if (ARCHIVE_EXTENSION.test(entry.name)) await this.visitArchive(entry, depth, nesting);
      else if (mayBeSource(entry)) this.files.push(entry);
      else this.result.others.push(entry.path);
    } catch (error) {
      this.result.unreadable.push({ path: entry.path, lab: null, error: error as Error });
    }
  }

  private async visitDirectory(directory: Directory, depth: number, nesting: number): Promise<void> {
    if (depth >= MAX_DIRECTORY_DEPTH) throw new LimitError(`it is more than ${MAX_DIRECTORY_DEPTH} directories deep`);
    const entries = directory.list();
    const isProject = isProjectRoot(entries);
    for (const entry of entries) {
      if (isProject && entry.kind === 'directory' && entry.name !== 'labs') this.sharedDirs.push(`${entry.path}/`);
      const isShipped = PROJECT_PATH.test(entry.path) || (isProject && PROJECT_DIRS.has(entry.name));
      if (entry.kind === 'directory' && isShipped) this.result.others.push(`${entry.path}/`);
      else await this.visit(entry, depth + 1, nesting);
    }
  }

  private async visitArchive(file: FileEntry, depth: number, nesting: number): Promise<void> {
    if (nesting >= MAX_NESTED_ARCHIVES) throw new LimitError(`it is inside ${MAX_NESTED_ARCHIVES} other archives`);
    if (++this.archiveCount > MAX_ARCHIVES) throw new LimitError(`there are more than ${MAX_ARCHIVES} archives`);
    const archive = await openArchive(file, this.budget).catch((error: unknown) => {
      throw error instanceof LimitError ? new LimitError(OVER_BUDGET) : error;
    });
    await this.visitDirectory(archive, depth, nesting + 1);
  }

  async readSources(): Promise<void> {
    const { labs, result } = this;
    // Files that are named after a lab come first, so that the limit affects only the others.
    const files = this.files
      .map((file) => ({ file, named: labNamed(labs, file.name) }))
      .sort((a, b) => Number(a.named === null) - Number(b.named === null));
    for (const { file, named } of files.slice(0, MAX_SOURCE_FILES)) {
      const { name, path } = file;
      const countsByName = TYPESCRIPT_EXTENSION.test(name) && !this.sharedDirs.some((dir) => path.startsWith(dir));
      try {
        const decoded = decodeSource(await file.read(MAX_FILE_BYTES));
        const text = isOnlineText(name) ? textOfHtml(decoded) : decoded;
        const lab = labTagged(labs, text, named) ?? (countsByName ? named : null) ?? labExported(labs, text);
        const isAnswer = lab === null ? countsByName : text.includes('export') || countsByName;
        if (isAnswer && !isShippedStarter(path, lab, text)) result.sources.push({ path, lab, text });
        else result.others.push(path);
      } catch (error) {
        if (countsByName || named !== null) result.unreadable.push({ path, lab: named, error: error as Error });
        else result.others.push(path);
      }
    }
    const unread = files[MAX_SOURCE_FILES]?.file;
    if (unread === undefined) return;
    const more = files.length - MAX_SOURCE_FILES - 1;
    const error = new LimitError(`not read: there are more than ${MAX_SOURCE_FILES} source files`);
    result.unreadable.push({ path: more === 0 ? unread.path : `${unread.path} and ${more} more`, lab: null, error });
  }
}

/** Directories that hold the reference solution or variants of it, even if only a part of the project is handed in. */
const PROJECT_PATH =
  /(?:^|\/)(?:chapters[^/]*\/(?:\d\d-[^/]+|commands|runtime|security)|\d\d-[^/]+\/(?:right|wrong)|solutions[^/]*\/\d\d-[^/]+\/steps|labs[^/]*\/(?:bugs|runner))$/i;
/** Too large to search. A student may use these names too, so they are skipped only in a whole project. */
const PROJECT_DIRS = new Set([
  'bench',
  'chapters',
  'coverage',
  'deploy',
  'dist',
  'scripts',
  'simulator',
  'site',
  'tests',
]);

function mayBeSource({ name, path }: FileEntry): boolean {
  if (NOT_AN_ANSWER.test(name) || /(?:^|\/)\d\d-[^/]+\/lab\.ts$/.test(path)) return false;
  return TYPESCRIPT_EXTENSION.test(name) || TEXT_EXTENSION.test(name) || isOnlineText(name) || !name.includes('.');
}

/** A starter that the student edited in place is an answer. That of another release differs, but has no gap filled. */
function isShippedStarter(path: string, lab: Lab | null, text: string): boolean {
  if (!/(?:^|\/)starter\/[^/]+$/.test(path)) return false;
  return lab === null || unwrittenGaps(text).length >= unwrittenGaps(starterOf(lab)).length;
}

// ------------------------------------------------------------------------------------ the lab of a file

/** By the `@lab 11.2` tags of the starter's comments. The name decides between several labs. */
function labTagged(labs: readonly Lab[], text: string, named: Lab | null): Lab | null {
  const numbers = new Set([...text.matchAll(/@lab (\d\d)\.\d/g)].map(([, number]) => number));
  return [named, ...labs].find((lab) => numbers.has(lab?.number)) ?? null;
}

function labNamed(labs: readonly Lab[], name: string): Lab | null {
  const stem = stemOf(name);
  return labs.find((lab) => prefixBefore(stem, lab.manifest.file) !== null) ?? null;
}

function labExported(labs: readonly Lab[], text: string): Lab | null {
  const names = exportsOf(text);
  return labs.find((lab) => starterExportsOf(lab).every((name) => names.includes(name))) ?? null;
}

const exportsOf = (text: string): string[] =>
  [...text.matchAll(/\bexport (?:async )?(?:class|function\*?|const) (\w+)/g)].map(([, name]) => name as string);

const starterOf = cached((lab) => readText(projectWorkspace.starterFile(lab)));
const starterExportsOf = cached((lab) => exportsOf(starterOf(lab)));

function cached<T>(compute: (lab: Lab) => T): (lab: Lab) => T {
  const values = new WeakMap<Lab, T>();
  return (lab) => values.get(lab) ?? (values.set(lab, compute(lab)).get(lab) as T);
}
