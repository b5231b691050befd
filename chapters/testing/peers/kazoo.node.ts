/** kazoo, the Python client, run against any server: a program's text on the standard input of the system's Python. */

import { assertInstalled, peers, systemPython } from '#testing/peers/peers.node.js';
import { type RunResult, runProgram } from '#testing/processes/child-process.node.js';
import { type InteractiveProcess, spawnInteractive } from '#testing/processes/interactive-process.node.js';

export const isKazooInstalled = (): boolean => peers.kazoo.isInstalled();

/**
 * Runs a program that finds `client`, a started KazooClient, and `port`; what it prints is the result. The client is
 * stopped at its end.
 * @throws {Error} (as a rejection) when kazoo is not installed, or the program fails or does not end: the message has
 *                 what it printed
 */
export async function runKazoo(port: number, program: string, host = '127.0.0.1'): Promise<RunResult> {
  assertInstalled(peers.kazoo);
  const result = await runProgram(systemPython, ['-'], { stdin: prelude(host, port) + program + epilogue });
  if (result.exitCode !== 0) throw new Error(`the program with kazoo failed:\n${result.stdout}\n${result.stderr}`);
  return result;
}

/**
 * The same program, to talk with while it runs: it finds what is typed on `sys.stdin`, and answers with `say`.
 * @param servers a port of this machine, or a connect string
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
