/**
 * Runs ZooKeeper's C client, cli_mt, against any server, with one command or interactively. The program does not wait
 * for replies, so send each line only after the previous reply.
 */

import { assertInstalled, cClientBinary, peers } from '#tests/peers/peers.node.js';
import { type RunResult, runProgram } from '#tests/processes/child-process.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';

/**
 * Runs one command, such as `get /a`. All output goes to `stderr`, and the exit code is always 0, so look for `rc = `.
 * @throws {Error} (as a rejection) if the client is not installed or hangs
 */
export function runCClient(port: number, command: string, host = '127.0.0.1'): Promise<RunResult> {
  assertInstalled(peers.cClient);
  return runProgram(cClientBinary, ['-h', `${host}:${port}`, '-c', command]);
}

/** Starts the client and waits until it has a session. */
export async function openCClient(port: number, host = '127.0.0.1'): Promise<InteractiveProcess> {
  assertInstalled(peers.cClient);
  const client = spawnInteractive(cClientBinary, ['-h', `${host}:${port}`]);
  await client.waitFor(/CONNECTED_STATE\n/);
  return client;
}
