/** Runs Python programs that use the kazoo client against any server. */

import { assertInstalled, peers, systemPython } from '#tests/peers/peers.node.js';
import { type RunResult, runProgram } from '#tests/processes/child-process.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';

/**
 * Runs a program in which `client`, a started KazooClient, and `port` are defined. The client is stopped afterward.
 * @throws {Error} (as a rejection) if kazoo is not installed, or the program fails or hangs; the message includes its
 * output
 */
export async function runKazoo(port: number, program: string, host = '127.0.0.1'): Promise<RunResult> {
  assertInstalled(peers.kazoo);
  const result = await runProgram(systemPython, ['-'], { stdin: prelude(host, port) + program + epilogue });
  if (result.exitCode !== 0) throw new Error(`the kazoo program failed:\n${result.stdout}\n${result.stderr}`);
  return result;
}

/**
 * Starts such a program interactively. It reads from `sys.stdin` and replies with `say`.
 * @param servers a local port or a connect string
 */
export function spawnKazoo(servers: number | string, program: string): InteractiveProcess {
  assertInstalled(peers.kazoo);
  const start = typeof servers === 'number' ? prelude('127.0.0.1', servers) : clientSetup(servers);
  return spawnInteractive(systemPython, ['-c', start + program + epilogue]);
}

const prelude = (host: string, port: number): string => `port = ${port}\n${clientSetup(`${host}:${port}`)}`;

const clientSetup = (servers: string): string => `
import logging, sys
from kazoo.client import KazooClient
logging.basicConfig(level=logging.ERROR)
client = KazooClient(hosts='${servers}', timeout=10)
client.start(timeout=60)
def say(*words):
    print(*words, flush=True)
`;

const epilogue = `
client.stop()
client.close()
`;
