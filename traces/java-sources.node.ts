/** Finds Apache's Java source: in the reader's checkout, or in the release's sources jars, which Maven downloads. */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { strFromU8, unzipSync } from 'fflate';
import { globSync } from 'tinyglobby';
import { PEERS_DIRECTORY } from '#tests/peers/jars.node.js';
import { DOWNLOAD_OPTIONS, runMaven } from '#tests/peers/maven.node.js';
import { projectIn } from '../scripts/apache-links/checkout.node.js';
import type { Project } from '../scripts/apache-links/projects.js';
import { type JavaFrame, MODULES, type Module, moduleOf, sourcePath, type Versions } from './java-frame.js';

/** The text of each file, by its path in a sources jar. */
export type JavaFiles = ReadonlyMap<string, string>;

/** @returns the lines of the frame's file; null if they are not available */
export type SourceReader = (frame: JavaFrame) => readonly string[] | null;

type OnProgress = (activity: string) => void;

const SOURCES = join(PEERS_DIRECTORY, 'sources');
const COPY_GOAL = 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy';

/**
 * Reads the releases that the book links to.
 * @param checkouts directories, separated as in PATH. A project without one comes from Maven.
 * @returns the files that are available, and the projects of the others
 * @throws {CheckoutError} if a directory does not hold such a release
 */
export function pinnedSources(
  onProgress: OnProgress,
  checkouts: string = process.env.ZOOWALK_APACHE_SOURCE ?? '',
): { readonly files: JavaFiles; readonly missing: readonly Project[] } {
  // The site's steps do not run in the directory where the reader typed the path.
  const paths = checkouts.split(delimiter).flatMap((path) => (path ? resolve(process.env.INIT_CWD ?? '', path) : []));
  const directories = new Map(paths.map((path) => [projectIn(path), path]));
  const missing = new Set<Project>();
  const entries = MODULES.flatMap((module) => {
    const { project } = module;
    const directory = directories.get(project);
    if (directory !== undefined) return [...readCheckout(directory, module)];
    // Without a network, each further attempt would wait as long as the first.
    const files = missing.has(project) ? null : readJar(module, project.version, onProgress);
    if (files === null) missing.add(project);
    return [...(files ?? [])];
  });
  return { files: new Map(entries), missing: [...missing] };
}

/** @throws {Error} if the directory is not a checkout of Apache ZooKeeper or Curator */
export function checkoutReader(directory: string): SourceReader {
  if (!MODULES.some((module) => existsSync(sourceRoot(directory, module)))) {
    throw new Error(
      `${directory} has no zookeeper-server/src/main/java. Give --source the top directory of a checkout.`,
    );
  }
  return readerOf((module) => readCheckout(directory, module));
}

export function sourcesJarReader(versions: Versions, onProgress: OnProgress): SourceReader {
  return readerOf((module) => {
    const files = readJar(module, versions[module.project.name] ?? module.project.version, onProgress);
    if (files === null) onProgress('To see the Java lines, name a checkout with --source');
    return files;
  });
}

function readerOf(read: (module: Module) => JavaFiles | null): SourceReader {
  const modules = new Map<Module, JavaFiles | null>();
  return (frame) => {
    const module = moduleOf(frame.className);
    if (module === null) return null;
    if (!modules.has(module)) modules.set(module, read(module));
    return modules.get(module)?.get(sourcePath(frame))?.split('\n') ?? null;
  };
}

const sourceRoot = (directory: string, { name }: Module): string => join(directory, name, 'src', 'main', 'java');

function readCheckout(directory: string, module: Module): JavaFiles {
  const cwd = sourceRoot(directory, module);
  return new Map(globSync('**/*.java', { cwd }).map((path) => [path, decode(readFileSync(join(cwd, path)))]));
}

function readJar({ project, name: module }: Module, version: string, onProgress: OnProgress): JavaFiles | null {
  const artifact = module === 'zookeeper-server' ? 'zookeeper' : module;
  const name = `${artifact}-${version}-sources.jar`;
  const file = join(SOURCES, name);
  const saved = unzipJava(file);
  if (saved !== null) return saved;
  onProgress(`Downloading ${name}`);
  mkdirSync(SOURCES, { recursive: true });
  const coordinates = `org.apache.${project.name.toLowerCase()}:${artifact}:${version}:jar:sources`;
  runMaven(`${DOWNLOAD_OPTIONS} -Dartifact=${coordinates} -DoutputDirectory=. ${COPY_GOAL}`, 'ignore', SOURCES);
  const isDownloaded = existsSync(file);
  const files = unzipJava(file);
  if (!isDownloaded) onProgress(`Maven cannot resolve ${name}`);
  else if (files === null) onProgress(`Maven's copy of ${name} is damaged: delete it from ~/.m2/repository`);
  return files;
}

/** Deletes a damaged file, which Maven would not replace. @returns null if the file is missing or damaged */
function unzipJava(file: string): JavaFiles | null {
  try {
    const entries = unzipSync(readFileSync(file), { filter: (entry) => entry.name.endsWith('.java') });
    return new Map(Object.entries(entries).map(([path, bytes]) => [path, decode(bytes)]));
  } catch {
    rmSync(file, { force: true });
    return null;
  }
}

const decode = (bytes: Uint8Array): string => strFromU8(bytes).replaceAll('\r\n', '\n');
