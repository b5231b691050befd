/**
 * Client processes that write until they are stopped and report each acknowledged node: the installed third-party
 * clients, and the learner's.
 */

import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { spawnZkCli } from '#tests/peers/zk-cli.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';
import { findLearnerError } from './bisect.js';

export class Writer implements AsyncDisposable {
  readonly name: string;
  /** The paths of the acknowledged nodes, in order. */
  readonly acknowledged: string[] = [];
  protected readonly program: InteractiveProcess;
  private reading: Promise<void> = Promise.resolve();
  private notify = (): void => {};

  /** @param program starts writing after one line of input, and stops after a second */
  constructor(name: string, program: InteractiveProcess) {
    this.name = name;
    this.program = program;
  }

  start(): void {
    this.send('begin');
    this.reading = this.readAcks();
    // `waitForWrites` and `stop` report the failure.
    this.reading.catch(() => {});
  }

  /**
   * Waits until `count` more writes are acknowledged.
   * @throws {Error} (as a rejection) if the program fails
   */
  async waitForWrites(count: number): Promise<void> {
    const target = this.acknowledged.length + count;
    const written = new Promise<void>((resolve) => {
      this.notify = () => {
        if (this.acknowledged.length >= target) resolve();
      };
    });
    await Promise.race([written, this.reading]);
  }

  async stop(): Promise<readonly string[]> {
    this.send('end');
    await this.reading;
    return this.acknowledged;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.program[Symbol.asyncDispose]() as Promise<void>;
  }

  protected send(line: string): void {
    this.program.sendLine(line);
  }

  /** @returns the next acknowledged path; null once the program has finished */
  protected async nextAck(): Promise<string | null> {
    const output = await this.program.waitFor(/Created \S+\s|The end\s/);
    return /Created (\S+)/.exec(output)?.[1] ?? null;
  }

  private async readAcks(): Promise<void> {
    try {
      for (let path = await this.nextAck(); path !== null; path = await this.nextAck()) {
        this.acknowledged.push(path);
        this.notify();
      }
    } catch (error) {
      throw new Error(`${this.name}: ${extractFailureReason((error as Error).message)}`, { cause: error });
    }
  }
}

/** @param output a program's final output. Java prints the reason before the stack trace, and Python after it. */
function extractFailureReason(output: string): string {
  const error = findLearnerError(output);
  if (error !== null) return `${error.message}, at ${error.location}`;
  const lines = output.trim().split('\n');
  return lines.find((line) => /^\S*(?:Error|Exception)\b/.test(line)) ?? lines.at(-1) ?? '';
}

/** Sends one create command at a time to Apache's shell. */
class ZkCliWriter extends Writer {
  private commandCount = 0;
  private isStopped = false;

  /** The shell understands neither `begin` nor `end`. */
  protected override send(line: string): void {
    this.isStopped = line === 'end';
  }

  protected override async nextAck(): Promise<string | null> {
    while (!this.isStopped) {
      this.program.sendLine(`create /payout/zkCli-${this.commandCount++} paid`);
      // Use a new path each time: a create whose reply was lost may have succeeded.
      const output = await this.program.waitFor(/Created \S+\s|KeeperErrorCode/);
      const path = /Created (\S+)/.exec(output)?.[1];
      if (path !== undefined) return path;
    }
    return null;
  }
}

const KAZOO_PROGRAM = `
import select
from kazoo.exceptions import ConnectionLoss, OperationTimeoutError
sys.stdin.readline()
count = 0
while not select.select([sys.stdin], [], [], 0)[0]:
    path = f'/payout/kazoo-{count}'
    count += 1
    try:
        client.create(path, b'paid')
        say('Created', path)
    except (ConnectionLoss, OperationTimeoutError):
        pass
say('The end')
`;

const CURATOR_PROGRAM = `
in.readLine();
for (int count = 0; !in.ready(); count++) {
  String path = "/payout/curator-" + count;
  try {
    client.create().forPath(path, "paid".getBytes());
    System.out.println("Created " + path);
  } catch (KeeperException.ConnectionLossException | KeeperException.NodeExistsException e) {
    // The node may or may not exist.
  }
}
System.out.println("The end");
`;

export const hasThirdPartyClients = (): boolean =>
  [peers.kazoo, peers.zkCli, peers.curator].some((client) => client.isInstalled());

/**
 * Starts the installed third-party clients. They wait for the servers to come up.
 * @param servers a connect string
 */
export function startThirdPartyClients(servers: string): Writer[] {
  return [
    ...(peers.kazoo.isInstalled() ? [new Writer('kazoo', spawnKazoo(servers, KAZOO_PROGRAM))] : []),
    ...(peers.zkCli.isInstalled()
      ? [new ZkCliWriter('zkCli', spawnZkCli(servers, { options: ['-waitforconnection'] }))]
      : []),
    ...(peers.curator.isInstalled() ? [new Writer('Curator', spawnCurator(servers, CURATOR_PROGRAM))] : []),
  ];
}

/** @param program the Node.js arguments that run it */
export const startLearnerClient = (program: readonly string[], servers: string): Writer =>
  new Writer('your client', spawnInteractive(process.execPath, [...program, servers]));
