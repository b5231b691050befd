/** `npm run setup:peers`: installs the third-party programs that the tests, demos and benchmarks run against. */
import { Command } from 'commander';
import { formatTable } from '#runtime/table.js';
import { APPLICATIONS, isPomResolved } from '#tests/peers/jars.node.js';
import { isMavenInstalled, resolveJavaPeers } from '#tests/peers/maven.node.js';
import { missingPeers, type Peer, peers } from '#tests/peers/peers.node.js';
import { pinnedSources } from '../../traces/java-sources.node.js';
import { debianVersion, installDebianPackages } from './debian.node.js';

const { all: includesApplications } = new Command('npm run setup:peers --')
  .description(
    'Installs the programs that Zoowalk is compared with, and prints their versions.\n\n' +
      'Maven downloads Apache ZooKeeper and Curator into .peers/. That works on any system with Maven and JDK 25 or later. ' +
      'Run as root on Debian, this command also installs Maven and the other peers, such as kazoo and the C client.',
  )
  .option('--all', 'also download Kafka and Dubbo (90 MB), for the tests of chapter 24')
  .addHelpText(
    'after',
    `
Environment:
  JAVA_HOME            the JDK to use (default: the one on the PATH)
  ZOOWALK_APACHE_HOME  an unpacked Apache ZooKeeper distribution to use instead`,
  )
  .parse()
  .opts<{ all?: true }>();

const projects = [undefined, ...(includesApplications ? APPLICATIONS : [])];
const downloads = projects.map((application) => () => resolveJavaPeers(application));

// A failed step does not stop the later ones: the Java peers are useful even if a Debian package is unavailable.
const errors = new Set<string>();
for (const step of [installMissingPackages, ...downloads, downloadSources, printVersions]) {
  try {
    step();
  } catch (error) {
    errors.add(error instanceof Error ? error.message : String(error));
  }
}
for (const message of errors) console.error(`setup:peers: ${message}`);
process.exitCode = errors.size === 0 ? 0 : 1;

function installMissingPackages(): void {
  const packages = missingPeers().flatMap(({ debianPackage }) => debianPackage ?? []);
  const needsMaven = !projects.every((application) => isPomResolved(application)) && !isMavenInstalled();
  installDebianPackages(needsMaven ? [...packages, 'maven'] : packages);
}

/** The site shows them, and a test checks the tours' marks against them. */
function downloadSources(): void {
  if (pinnedSources(console.log).missing.length > 0) throw new Error('Maven could not download the sources jars.');
}

function printVersions(): void {
  const rows = Object.values<Peer>(peers).map((peer) => [peer.title, describeVersion(peer)]);
  console.log(['Peers:', ...formatTable(rows, { indent: '  ' })].join('\n'));
}

function describeVersion(peer: Peer): string {
  if (!peer.isInstalled()) return peer.isOptional ? 'not installed; --all adds it' : 'not installed';
  return peer.version?.() ?? (peer.debianPackage && debianVersion(peer.debianPackage)) ?? 'unknown version';
}
