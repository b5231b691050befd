/**
 * Divides a class among its students. Every entry belongs to one, so that misnamed work is never skipped silently.
 * Entries are joined only if their names say that they are the same student's, because joining two students would
 * lose a grade.
 */
import type { Lab } from '../project.node.js';
import { ARCHIVE_EXTENSION, openArchive, STUDENT_LIMITS } from './archives.node.js';
import type { Directory, Entry } from './entries.node.js';
import { type LmsStudent, parseLmsName, prefixBefore } from './names.js';
import { isProjectRoot, stemOf } from './student-files.node.js';

/** A top-level file or directory, and whose it is. */
export interface Upload {
  readonly entry: Entry;
  /** For the `student` column. */
  readonly label: string;
  readonly lms: LmsStudent | null;
  /** For the teacher, if the entry may belong to the same student as others that have their own rows. */
  readonly doubt?: string;
}

/** The archive of a whole class is held in memory. */
const DOWNLOAD_LIMITS = { ...STUDENT_LIMITS, bytes: 1e9 };

/** The results of an earlier run, also after a spreadsheet has saved them. */
const isOutput = ({ name }: Entry): boolean => /^grades(?:-excel)?\.(?:csv|json|xlsx?|ods|numbers)$/.test(name);

/**
 * @param root the directory or archive of the class
 * @param excludedPaths the teacher's own entries, relative to the root
 * @param isTeachersProject whether the root is the project that is grading. Any other project is one student's clone
 * @returns the uploads of each student
 * @throws {Error} (as a rejection) if the root cannot be read
 */
export async function findStudents(
  labs: readonly Lab[],
  root: Entry,
  excludedPaths: readonly string[],
  isTeachersProject: boolean,
): Promise<Upload[][]> {
  const isClone = !isTeachersProject && root.kind === 'directory' && isProjectRoot(root.list());
  if (isClone) return [[{ entry: root, label: root.name, lms: null }]];
  const listed = (await listRoot(root)).filter((entry) => !isOutput(entry) && !excludedPaths.includes(entry.path));
  const entries: Entry[] = [];
  for (const entry of listed) for (const each of await expand(entry, listed.length === 1)) entries.push(each);
  const students = new Map<string, Upload[]>();
  for (const upload of identify(labs, entries)) {
    const key = upload.lms === null ? upload.label : keyOf(upload.lms);
    students.set(key, [...(students.get(key) ?? []), upload]);
  }
  const names = new Set([...students.values()].map(([first]) => (first?.lms?.name ?? first?.label)?.toLowerCase()));
  return [...students.values()].flatMap((uploads) =>
    isOneStudent(labs, uploads, names.size) ? [uploads] : split(uploads),
  );
}

/**
 * `lab_11_7001_ada.ts` looks like a file from Canvas, and `lab11-expiry-queue (7).ts` like a copy by "lab11". What comes
 * first in a name is taken for a student only if the class has at least as many names as that student has versions.
 */
function isOneStudent(labs: readonly Lab[], uploads: readonly Upload[], nameCount: number): boolean {
  if (uploads.some(({ lms }) => lms?.lms === 'moodle' || lms?.isLate)) return true;
  const stems = new Set(uploads.map(({ entry }) => stemOf(entry.name)));
  const byLab = Map.groupBy(stems, (stem) => labs.find(({ manifest }) => prefixBefore(stem, manifest.file) !== null));
  return [...byLab.values()].every((versions) => versions.length <= nameCount);
}

function split(uploads: readonly Upload[]): Upload[][] {
  const listed = uploads.slice(0, 3).map(({ entry }) => entry.name);
  const doubt =
    `The names of ${uploads.length} files, such as ${listed.join(', ')}, do not tell whether one student or several ` +
    "handed them in, so each has its own row. If some are one student's, move those into a directory, and grade again.";
  return uploads.map(({ entry }) => [{ entry, label: stemOf(entry.name), lms: null, doubt }]);
}

const keyOf = ({ name, id }: LmsStudent): string => `${name}/${id}`;

async function listRoot(root: Entry): Promise<Entry[]> {
  if (root.kind === 'directory') return root.list();
  const alone = [{ ...root, path: root.name }];
  if (parseLmsName(root.name) !== null || !ARCHIVE_EXTENSION.test(root.name)) return alone;
  let entries = (await openArchive(root, { ...DOWNLOAD_LIMITS })).list();
  // Compressing a directory puts the directory itself into the archive.
  const [only] = entries;
  if (entries.length === 1 && only?.kind === 'directory' && parseLmsName(only.name) === null) {
    if (only.list().length > 1) entries = only.list();
  }
  return entries.some(({ name }) => name === 'labs') ? alone : entries;
}

const MAX_WRAPPERS = 2;

/** Replaces a download from an LMS, packed or unpacked, with its entries, and drops a directory of earlier results. */
async function expand(entry: Entry, isAlone: boolean, wrappers = 0): Promise<Entry[]> {
  const all = await listQuietly(entry);
  const entries = all.filter((each) => !isOutput(each));
  if (all.length > 0 && entries.length === 0) return [];
  const keys = entries.flatMap(({ name }) => parseLmsName(name) ?? []).map(keyOf);
  if (keys.length > entries.length / 2 && (isAlone || new Set(keys).size > 1)) return entries;
  const [only] = entries;
  if (only === undefined || entries.length > 1 || wrappers === MAX_WRAPPERS) return [entry];
  const inner = await expand(only, isAlone, wrappers + 1);
  return inner[0] === only ? [entry] : inner;
}

/** Empty for what cannot be a download. If it cannot be read, the search for the student's files reports that. */
async function listQuietly(entry: Entry): Promise<Entry[]> {
  const lms = parseLmsName(entry.name)?.lms;
  try {
    if (entry.kind === 'directory') return lms === 'moodle' ? [] : entry.list();
    if (lms !== undefined || !ARCHIVE_EXTENSION.test(entry.name)) return [];
    const archive: Directory = await openArchive(entry, { ...DOWNLOAD_LIMITS });
    return archive.list();
  } catch {
    return [];
  }
}

function identify(labs: readonly Lab[], entries: readonly Entry[]): Upload[] {
  const labFiles = labs.map(({ manifest }) => manifest.file);
  const fileStems = new Set(entries.flatMap(({ kind, name }) => (kind === 'file' ? stemOf(name) : [])));
  const stemsByPrefix = new Map<string | undefined, number>();
  for (const stem of fileStems) {
    const prefix = parseLmsName(stem)?.prefix;
    if (prefix !== undefined) stemsByPrefix.set(prefix, (stemsByPrefix.get(prefix) ?? 0) + 1);
  }
  // Canvas has only files, each with its own ID. A directory is Canvas's only if it was unpacked from one of them.
  const isCanvas = ({ kind, name }: Entry, { prefix }: LmsStudent): boolean =>
    (stemsByPrefix.get(prefix) ?? 0) <= 1 && (kind === 'file' || fileStems.has(name));
  return entries.map((entry) => {
    const { kind, name } = entry;
    const parsed = parseLmsName(name);
    const lms = parsed?.lms === 'canvas' && !isCanvas(entry, parsed) ? null : parsed;
    if (kind === 'directory') return { entry, label: name, lms };
    if (lms !== null) return { entry, label: lms.prefix, lms };
    const stem = stemOf(name);
    return { entry, label: labFiles.map((file) => prefixBefore(stem, file)).find(Boolean) ?? stem, lms };
  });
}
