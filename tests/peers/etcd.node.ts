/**
 * Runs Debian's etcd as child processes, either a single server or a cluster. Each member gets its own ports and data
 * directory, and default settings otherwise.
 */
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { assertInstalled, etcdBinary, etcdctlBinary, peers } from '#tests/peers/peers.node.js';
import { runProgram, spawnManaged } from '#tests/processes/child-process.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';

export interface EtcdMember {
  readonly name: string;
  readonly clientPort: number;
  readonly pid: number;
  /** Sends a signal and waits for the exit, except for SIGSTOP and SIGCONT. */
  kill(signal?: NodeJS.Signals): Promise<void>;
}

export class EtcdUnderTest implements AsyncDisposable {
  readonly members: readonly EtcdMember[];
  private readonly directory: string;

  private constructor(directory: string, members: readonly EtcdMember[]) {
    this.directory = directory;
    this.members = members;
  }

  /**
   * Starts the cluster and waits until every member is healthy.
   * @param directory for the data and the logs; `stop` removes it
   * @throws {Error} (as a rejection) if etcd is not installed or does not become healthy; the message includes the logs
   */
  static async start(count = 1, directory = mkdtempSync(join(tmpdir(), 'zoowalk-etcd-'))): Promise<EtcdUnderTest> {
    assertInstalled(peers.etcd);
    const planned: { name: string; clientPort: number; peerUrl: string }[] = [];
    for (let id = 1; id <= count; id++) {
      planned.push({ name: `zoo${id}`, clientPort: await freePort(), peerUrl: `http://127.0.0.1:${await freePort()}` });
    }
    const cluster = planned.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
    const members = planned.map(({ name, clientPort, peerUrl }) => {
      const clientUrl = `http://127.0.0.1:${clientPort}`;
      const options = {
        name,
        'data-dir': join(directory, name),
        'listen-client-urls': clientUrl,
        'advertise-client-urls': clientUrl,
        'listen-peer-urls': peerUrl,
        'initial-advertise-peer-urls': peerUrl,
        'initial-cluster': cluster,
      };
      const args = Object.entries(options).map(([key, value]) => `--${key}=${value}`);
      return { name, clientPort, ...startProcess(args, join(directory, `${name}.log`)) };
    });
    const etcd = new EtcdUnderTest(directory, members);
    try {
      const allAreHealthy = async (): Promise<boolean> =>
        (await Promise.all(members.map(({ clientPort }) => isHealthy(clientPort)))).every((healthy) => healthy);
      await eventually('etcd is healthy', allAreHealthy, () => etcd.logText());
    } catch (error) {
      await etcd.stop();
      throw error;
    }
    return etcd;
  }

  /** Returns the current leader. */
  async leader(): Promise<EtcdMember> {
    const [firstMember] = this.members as [EtcdMember, ...EtcdMember[]];
    const { leader } = await statusOf(firstMember.clientPort);
    for (const member of this.members) {
      const { header } = await statusOf(member.clientPort);
      if (header.member_id === leader) return member;
    }
    throw new Error(`no member has the id ${leader}`);
  }

  /** Runs an `etcdctl` command. @returns its stdout */
  async ctl(...command: readonly string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await runProgram(etcdctlBinary, [this.endpoints, ...command]);
    if (exitCode !== 0) throw new Error(`etcdctl ${command.join(' ')}: ${stderr}`);
    return stdout;
  }

  /** Starts a long-running `etcdctl` command. */
  spawnCtl(...command: readonly string[]): InteractiveProcess {
    return spawnInteractive(etcdctlBinary, [this.endpoints, ...command]);
  }

  private get endpoints(): string {
    return `--endpoints=${this.members.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join()}`;
  }

  /** Returns all members' logs so far. */
  logText(): string {
    const paths = this.members.map(({ name }) => join(this.directory, `${name}.log`));
    return paths.map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : '')).join('\n');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()));
    removeTree(this.directory, 10);
  }
}

function startProcess(args: readonly string[], logFile: string): Pick<EtcdMember, 'pid' | 'kill'> {
  const log = openSync(logFile, 'a');
  const child = spawnManaged(etcdBinary, args, { stdio: ['ignore', log, log] });
  closeSync(log);
  const exited = new Promise<void>((resolve) => {
    child.once('exit', () => resolve());
    child.once('error', () => resolve());
  });
  return {
    pid: child.pid as number,
    kill: async (signal = 'SIGKILL') => {
      child.kill(signal);
      if (signal !== 'SIGSTOP' && signal !== 'SIGCONT') await exited;
    },
  };
}

interface Status {
  readonly header: { readonly member_id: string };
  readonly leader: string;
}

async function statusOf(port: number): Promise<Status> {
  const response = await fetch(`http://127.0.0.1:${port}/v3/maintenance/status`, { method: 'POST', body: '{}' });
  return (await response.json()) as Status;
}

const isHealthy = (port: number): Promise<boolean> =>
  fetch(`http://127.0.0.1:${port}/health`).then(
    async (response) => response.ok && ((await response.json()) as { health: string }).health === 'true',
    () => false,
  );
