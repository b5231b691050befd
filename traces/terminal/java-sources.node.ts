/** Finds the Java source of a frame: in the reader's checkout, or in the release's sources jar, which Maven downloads. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { strFromU8, unzipSync } from 'fflate';
import { PEERS_DIRECTORY } from '#tests/peers/jars.node.js';
import { runMaven } from '#tests/peers/maven.node.js';
import { type JavaFrame, moduleOf, sourcePath, type Versions } from '../java-frame.js';

/** @returns the lines of the frame's file; null if they are not available */
export type SourceReader = (frame: JavaFrame) => readonly string[] | null;

const SOURCES = join(PEERS_DIRECTORY, 'sources');
const COPY_GOAL = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy';

/** @throws {Error} if the directory is not a checkout of Apache ZooKeeper or Curator */
export function checkoutReader(directory: string): SourceReader {
  if (
    !['zookeeper-server', 'curator-client'].some((module) => existsSync(join(directory, module, 'src', 'main', 'java')))
  ) {
    throw new Error(
      `${directory} has no zookeeper-server/src/main/java. Give --source the top directory of a checkout.`,
    );
  }
  return (frame) => {
    const file = join(directory, moduleOf(frame)?.module ?? '', 'src', 'main', 'java', sourcePath(frame));
    return existsSync(file) ? readFileSync(file, 'utf8').split(/\r?\n/) : null;
  };
}

export function sourcesJarReader(versions: Versions, onProgress: (activity: string) => void): SourceReader {
  const jars = new Map<string, Buffer | null>();
  return (frame) => {
    const place = moduleOf(frame);
    if (place === null) return null;
    const { project, module } = place;
    const artifact = module === 'zookeeper-server' ? 'zookeeper' : module;
    const group = `org.apache.${project.name.toLowerCase()}`;
    if (!jars.has(artifact))
      jars.set(artifact, readJar(group, artifact, versions[project.name] ?? project.version, onProgress));
    const [jar, path] = [jars.get(artifact), sourcePath(frame)];
    const file = jar && unzipSync(jar, { filter: ({ name }) => name === path })[path];
    return file ? strFromU8(file).split(/\r?\n/) : null;
  };
}

function readJar(
  group: string,
  artifact: string,
  version: string,
  onProgress: (activity: string) => void,
): Buffer | null {
  const name = `${artifact}-${version}-sources.jar`;
  const file = join(SOURCES, name);
  if (!existsSync(file)) {
    onProgress(`Downloading ${name}`);
    mkdirSync(SOURCES, { recursive: true });
    const coordinates = `${group}:${artifact}:${version}:jar:sources`;
    runMaven(`--batch-mode --quiet ${COPY_GOAL} -Dartifact=${coordinates} -DoutputDirectory=.`, 'ignore', SOURCES);
  }
  if (existsSync(file)) return readFileSync(file);
  onProgress(`Maven cannot resolve ${name}. To see the Java lines, name a checkout with --source`);
  return null;
}
