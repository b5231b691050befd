/** Runs Apache's CLI, the class behind zkCli.sh, against any server, with a script on stdin or a single command. */

import { jvmOptions, propertyOptions } from '#tests/peers/java.node.js';
import { assertInstalled, javaBinary, peers } from '#tests/peers/peers.node.js';
import { type RunResult, runProgram } from '#tests/processes/child-process.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';

export interface ZkCliOptions {
  readonly host?: string;
  readonly port: number;
  /** Options before the command, such as `-r`. */
  readonly options?: readonly string[];
  /** System properties of the client, without `-D`. */
  readonly properties?: Readonly<Record<string, string>>;
}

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
export function spawnZkCli(
  servers: string,
  { options = [], properties }: Pick<ZkCliOptions, 'options' | 'properties'> = {},
): InteractiveProcess {
  return spawnInteractive(javaBinary, [...javaArguments(servers, properties), ...options]);
}

async function run(options: ZkCliOptions, command: readonly string[], stdin: string): Promise<RunResult> {
  const { host = '127.0.0.1', port, properties } = options;
  const args = ['-waitforconnection', ...(options.options ?? []), ...command];
  return runProgram(javaBinary, [...javaArguments(`${host}:${port}`, properties), ...args], { stdin });
}

function javaArguments(servers: string, properties: ZkCliOptions['properties']): string[] {
  assertInstalled(peers.zkCli);
  return [...jvmOptions(), ...propertyOptions(properties), 'org.apache.zookeeper.ZooKeeperMain', '-server', servers];
}
