/** The servers that a benchmark compares: the built-in kinds, and Zoowalk at another revision or on another Node.js. */
import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { hasSourceNewerThan } from '#runtime/node/stale-bundle.node.js';
import { repositoryRoot } from '../repository.node.js';
import type { ServerKind, Variant } from '../results.js';
import { createScratchDir } from '../scratch-dir.node.js';

export type Competitor = ServerKind | VariantBuild;

/** How to run Zoowalk. */
export interface Program {
  readonly nodePath: string;
  /** The path of a built `zoowalk.js`. */
  readonly bundle: string;
}

export interface VariantBuild extends Program {
  readonly variant: Variant;
}

export const BUNDLE = 'dist/zoowalk.js';
/** The package.json tells Node.js the module format of the bundle. */
export const BUILD_FILES: readonly string[] = ['dist', 'package.json'];

export const OUR_PROGRAM: Program = { nodePath: process.execPath, bundle: join(repositoryRoot, BUNDLE) };

const VERSION_TIMEOUT_MS = 30_000;

export const nameOf = (server: Competitor): string => (typeof server === 'string' ? server : server.variant.name);

export const isApache = (server: Competitor | string): server is 'apache' | 'netty' =>
  server === 'apache' || server === 'netty';

export const NETTY_FACTORY = 'org.apache.zookeeper.server.NettyServerCnxnFactory';

/** The system properties that select the transport of Apache's server. */
export const transportOf = (server: 'apache' | 'netty'): Record<string, string> =>
  server === 'netty' ? { 'zookeeper.serverCnxnFactory': NETTY_FACTORY } : {};

/** Whether the server only sends canned replies. */
export const isCanned = (server: Competitor): server is 'echo' | 'ceiling' => server === 'echo' || server === 'ceiling';

/** A stale bundle loads the sources through tsx, which distorts startup times and comparisons with revisions. */
export const isOurBuildStale = (): boolean =>
  hasSourceNewerThan(join(repositoryRoot, 'chapters'), statSync(OUR_PROGRAM.bundle).mtimeMs);

let ourBundle: string | undefined;

/**
 * This checkout's build runs from a copy, like an installed package or a revision. Next to its sources, it would scan
 * them for changes at every start, which costs time and memory. A stale build stays there, because it needs them.
 */
export function programOf(server: Competitor): Program {
  const program = typeof server === 'string' ? OUR_PROGRAM : server;
  if (isApache(server) || isCanned(server) || program.bundle !== OUR_PROGRAM.bundle) return program;
  ourBundle ??= isOurBuildStale() ? program.bundle : copyOurBuild();
  return { nodePath: program.nodePath, bundle: ourBundle };
}

/**
 * Returns this checkout's build on another Node.js.
 * @param path a path, or a command on the PATH
 * @throws {Error} if that is not a Node.js executable
 */
export function onOtherNode(path: string): VariantBuild {
  // Servers run in other directories, and `npm run` has left the one in which the user typed the path.
  const nodePath = basename(path) === path ? path : resolve(process.env.INIT_CWD ?? '', path);
  const { stdout, error } = spawnSync(nodePath, ['--version'], { encoding: 'utf8', timeout: VERSION_TIMEOUT_MS });
  const [node, major] = /^v(\d+)\.\d+\.\d+\S*/.exec(stdout ?? '') ?? [];
  if (node === undefined) {
    const reason = error?.message ?? 'it does not print a Node.js version';
    throw new Error(`cannot use ${nodePath}: ${reason}\nGive --node an executable, such as /opt/node/bin/node.`);
  }
  return { ...OUR_PROGRAM, nodePath, variant: { name: `node${major}`, commit: null, node } };
}

function copyOurBuild(): string {
  const dir = createScratchDir('build');
  for (const name of BUILD_FILES) copyTree(join(repositoryRoot, name), join(dir, name));
  return join(dir, BUNDLE);
}
