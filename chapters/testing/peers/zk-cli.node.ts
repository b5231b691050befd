/** Runs Apache's CLI, zkCli.sh, against any server, with a script on stdin or a single command. */

import { jvmOptions } from '#testing/peers/java.node.js';
import { assertInstalled, peers, zkCliScript } from '#testing/peers/peers.node.js';
import { type RunResult, runProgram } from '#testing/processes/child-process.node.js';
import { type InteractiveProcess, spawnInteractive } from '#testing/processes/interactive-process.node.js';

export interface ZkCliOptions {
  readonly host?: string;
  readonly port: number;
  /** Options before the command, such as `-r`. */
  readonly options?: readonly string[];
  /** System properties of the client, without `-D`. */
  readonly properties?: Readonly<Record<string, string>>;
}

export const isZkCliInstalled = (): boolean => peers.zkCli.isInstalled();

/**
 * Sends the commands, one per line, then `quit`, and waits for the exit. The exit code is that of the last command
 * before `quit`.
 * @throws {Error} (as a rejection) if zkCli is not installed or hangs
 */
export function runZkCli(options: ZkCliOptions, commands: readonly string[]): Promise<RunResult> {
  return run(options, [], [...commands, 'quit', ''].join('\n'));
}

/** Runs one command, given as separate arguments. The exit code indicates success. */
export function runZkCliCommand(options: ZkCliOptions, ...command: string[]): Promise<RunResult> {
  return run(options, command, '');
}

/**
 * Starts zkCli interactively.
 * @param servers a connect string
 */
export function spawnZkCli(servers: string): InteractiveProcess {
  assertInstalled(peers.zkCli);
  return spawnInteractive(zkCliScript, ['-server', servers, '-waitforconnection'], zkCliEnvironment());
}

async function run(options: ZkCliOptions, command: readonly string[], stdin: string): Promise<RunResult> {
  assertInstalled(peers.zkCli);
  const { host = '127.0.0.1', port, properties } = options;
  const args = ['-server', `${host}:${port}`, '-waitforconnection', ...(options.options ?? []), ...command];
  const result = await runProgram(zkCliScript, args, { stdin, env: zkCliEnvironment(properties) });
  // Debian's package has no logger binding, so SLF4J prints warnings.
  return { ...result, stderr: result.stderr.replaceAll(/^SLF4J: .*\n/gm, '') };
}

/** The environment for zkCli.sh. @param properties system properties, without `-D` */
export function zkCliEnvironment(properties: Readonly<Record<string, string>> = {}): {
  readonly CLIENT_JVMFLAGS: string;
} {
  const flags = [
    // The script splits its flags at spaces, so it cannot use a class archive whose path contains one.
    ...jvmOptions(['/etc/zookeeper/conf']).filter((option) => !/\s/.test(option)),
    ...Object.entries(properties).map(([key, value]) => `-D${key}=${value}`),
  ];
  return { CLIENT_JVMFLAGS: flags.join(' ') };
}
