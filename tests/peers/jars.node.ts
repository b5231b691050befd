/** Locates the jars of the Java peers: those that Maven resolved from a POM, or those of an Apache distribution. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { projectPath } from '#tests/harness/project-files.node.js';

export const POM_FILE: string = fileURLToPath(new URL('./pom.xml', import.meta.url));
export const PEERS_DIRECTORY: string = projectPath('.peers');

/** The peers of chapter 24. Each has its own POM and class path, and is downloaded only on request. */
export const APPLICATIONS = ['kafka', 'dubbo'] as const;
export type Application = (typeof APPLICATIONS)[number];

export interface MavenProject {
  readonly pomFile: string;
  /** Where Maven copies the jars, into subfolders. */
  readonly directory: string;
  /** A copy of the POM, made after Maven has resolved it. */
  readonly resolvedPomFile: string;
}

/** @param application default: Apache ZooKeeper and Curator */
export function mavenProject(application?: Application): MavenProject {
  const directory = join(PEERS_DIRECTORY, application ?? '');
  const pomFile = join(dirname(POM_FILE), application ?? '', 'pom.xml');
  return { pomFile, directory, resolvedPomFile: join(directory, 'resolved-pom.xml') };
}

/** Jars from another POM count as missing, so that no test runs against the wrong version. */
export function isPomResolved(application?: Application): boolean {
  const { pomFile, resolvedPomFile } = mavenProject(application);
  return existsSync(resolvedPomFile) && readFileSync(resolvedPomFile).equals(readFileSync(pomFile));
}

/**
 * The jars of Apache ZooKeeper, Curator and JUnit, as far as they are installed.
 * @throws {Error} if ZOOWALK_APACHE_HOME is set to something other than a binary distribution
 */
export function mainJars(apacheHome: string = process.env.ZOOWALK_APACHE_HOME ?? ''): string[] {
  const resolved = resolvedJars('lib');
  if (apacheHome === '') return resolved;
  return [...distributionJars(apacheHome), ...resolved.filter((jar) => NOT_IN_DISTRIBUTION.test(basename(jar)))];
}

/** The jars of the oldest release of Apache ZooKeeper that is tested. */
export function oldestJars(): string[] {
  return [...resolvedJars('oldest'), ...resolvedJars('lib').filter((jar) => !basename(jar).startsWith('zookeeper-'))];
}

export function applicationJars(application: Application): string[] {
  return resolvedJars('lib', application);
}

/** @returns the version in the name of the artifact's jar, or null if there is no such jar */
export function artifactVersion(artifact: string, jars: readonly string[] = mainJars()): string | null {
  const pattern = new RegExp(String.raw`^${artifact}-(\d+\.\d+\.\d+)`);
  return jars.map((jar) => pattern.exec(basename(jar))?.[1]).find((version) => version !== undefined) ?? null;
}

const NOT_IN_DISTRIBUTION = /^(?:curator|guava|failureaccess|junit)-/;

function distributionJars(home: string): string[] {
  const jars = isAbsolute(home) ? listJars(join(home, 'lib')) : [];
  if (artifactVersion('zookeeper', jars) === null) {
    throw new Error(
      `ZOOWALK_APACHE_HOME=${home} is not the absolute path of a directory with lib/zookeeper-VERSION.jar. ` +
        'Set it to an unpacked apache-zookeeper-VERSION-bin.tar.gz, or unset it to use the release from npm run setup:peers.',
    );
  }
  // With JLine, the shell would mix prompts and echoed commands into its output.
  return jars.filter((jar) => !basename(jar).startsWith('jline-'));
}

function resolvedJars(folder: string, application?: Application): string[] {
  return isPomResolved(application) ? listJars(join(mavenProject(application).directory, folder)) : [];
}

/** Returns sorted real paths, because a class archive applies only to the class path that it was created with. */
function listJars(directory: string): string[] {
  if (!existsSync(directory)) return [];
  const realDirectory = realpathSync(directory);
  const names = readdirSync(realDirectory).filter((name) => name.endsWith('.jar'));
  return names.sort().map((name) => join(realDirectory, name));
}
