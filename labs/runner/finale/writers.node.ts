/**
 * Clients that write to the servers until they are told to stop, and say of each node when it was acknowledged: those of other
 * people, as far as they are installed, and the learner's.
 */

import { spawnCurator } from '#testing/peers/curator.node.js';
import { spawnKazoo } from '#testing/peers/kazoo.node.js';
import { peers } from '#testing/peers/peers.node.js';
import { spawnZkCli } from '#testing/peers/zk-cli.node.js';
import { type InteractiveProcess, spawnInteractive } from '#testing/processes/interactive-process.node.js';
import { findLearnerError } from './bisect.js';

export class Writer implements AsyncDisposable {
  readonly name: string;
  /** The nodes that were acknowledged, in their order. */
  readonly acknowledged: string[] = [];
  protected readonly program: InteractiveProcess;
  private reading: Promise<void> = Promise.resolve();
  private notify = (): void => {};

  /** @param program begins when it has read a line, and ends when it has read another one */
  constructor(name: string, program: InteractiveProcess) {
    this.name = name;
    this.program = program;
  }

  start(): void {
    this.send('begin');
    this.reading = this.readAcks();
    // A failure is told to who waits for writes, or for the end.
    this.reading.catch(() => {});
  }

  /**
   * Waits until so many more writes were acknowledged.
   * @throws {Error} (as a rejection) the program has failed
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

  /** @returns the next node that was acknowledged; null when there will be no more */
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

/** @param output the last words of a program: in Java the reason stands before the stack, in Python behind it */
function extractFailureReason(output: string): string {
  const error = findLearnerError(output);
  if (error !== null) return `${error.message}, at ${error.location}`;
  const lines = output.trim().split('\n');
  return lines.find((line) => /^\S*(?:Error|Exception)\b/.test(line)) ?? lines.at(-1) ?? '';
}

/** Somebody who types one line after the other into Apache's shell. */
class ZkCliWriter extends Writer {
  private commandCount = 0;
  private isStopped = false;

  /** A shell knows neither of these words. */
  protected override send(line: string): void {
    this.isStopped = line === 'end';
  }

  protected override async nextAck(): Promise<string | null> {
    while (!this.isStopped) {
      this.program.sendLine(`create /payout/zkCli-${this.commandCount++} paid`);
      // An answer that was lost may be that of a node that is there.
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
    // It may be there.
  }
}
System.out.println("The end");
`;

/** Whether any client of other people is on this machine. */
export const hasThirdPartyClients = (): boolean =>
  [peers.kazoo, peers.zkCli, peers.curator].some((client) => client.isInstalled());

/**
 * Starts the clients of other people that are on this machine. They wait until the servers are there.
 * @param servers a connect string
 */
export function startThirdPartyClients(servers: string): Writer[] {
  return [
    ...(peers.kazoo.isInstalled() ? [new Writer('kazoo', spawnKazoo(servers, KAZOO_PROGRAM))] : []),
    ...(peers.zkCli.isInstalled() ? [new ZkCliWriter('zkCli', spawnZkCli(servers))] : []),
    ...(peers.curator.isInstalled() ? [new Writer('Curator', spawnCurator(servers, CURATOR_PROGRAM))] : []),
  ];
}

/** @param program what Node.js is called with to run it */
export const startLearnerClient = (program: readonly string[], servers: string): Writer =>
  new Writer('your client', spawnInteractive(process.execPath, [...program, servers]));
