/** Has Maven resolve the Java peers. */
import { type StdioOptions, spawnSync } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { type Application, isPomResolved, mavenProject } from '#tests/peers/jars.node.js';
import { FAST_STARTUP_OPTIONS } from '#tests/peers/java.node.js';
import { assertJdkInstalled } from '#tests/peers/jdk.node.js';
import { peers } from '#tests/peers/peers.node.js';

/** By default, Maven remembers a missing artifact for a day, and keeps one with a wrong checksum, such as a proxy's login page. */
export const DOWNLOAD_OPTIONS = '--batch-mode --quiet --update-snapshots --strict-checksums';

export function isMavenInstalled(): boolean {
  return runMaven('--version', 'ignore');
}

/**
 * Replaces the jars, unless they are those of the current POM.
 * @param application default: Apache ZooKeeper and Curator
 * @throws {Error} if the JDK or Maven is missing, or Maven fails
 */
export function resolveJavaPeers(application?: Application): void {
  assertJdkInstalled();
  if (isPomResolved(application)) return;
  if (!isMavenInstalled())
    throw new Error('Install Apache Maven and add its bin directory to the PATH: the command mvn does not run.');
  const { pomFile, directory, resolvedPomFile } = mavenProject(application);
  const title = application === undefined ? 'the Java peers' : peers[application].title;
  console.log(`Downloading ${title} into ${directory}\nThis happens only once, and can take a minute.`);
  // The applications' directories are inside the main one, and must survive.
  for (const path of [resolvedPomFile, join(directory, 'lib'), join(directory, 'oldest')]) {
    removeTree(path);
  }
  if (!runMaven(`${DOWNLOAD_OPTIONS} validate`, 'inherit', dirname(pomFile))) {
    throw new Error("Maven failed; its output is above. Check the network and any proxy in Maven's settings.xml.");
  }
  copyFileSync(pomFile, resolvedPomFile);
}

/** Uses a shell, because on Windows `mvn` is the batch file mvn.cmd. @returns whether it succeeded */
export function runMaven(args: string, stdio: StdioOptions, cwd?: string): boolean {
  const env = { MAVEN_OPTS: FAST_STARTUP_OPTIONS.join(' '), ...process.env };
  return spawnSync(`mvn ${args}`, { shell: true, cwd, env, stdio }).status === 0;
}
