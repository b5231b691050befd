/** The ways to back up and restore an ensemble. A restore also rolls back what the writer expects of the tree. */
import { Buffer } from 'node:buffer';
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { zxid } from '#06-network-protocol/ids.js';
import { formatSnapshotName } from '#20-data-files/file-names.js';
import { UNFINISHED_PREFIX } from '#32-storage/snapshot-task.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { Violation } from '#tests/faults/violation.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import type { Deployment } from '#tests/operations/deployment.node.js';
import { ExpectedTree } from '#tests/operations/expected-tree.js';
import { SequenceError } from '#tests/operations/steps.js';
import { copyFiles, newestSnapshot, postSnapshot, requestSnapshot } from '#tests/operations/tools.node.js';
import type { Writer } from '#tests/operations/writer.node.js';

interface Backup {
  readonly directory: string;
  readonly expected: ExpectedTree;
}

export class Backups implements Disposable {
  readonly directory: string = createTempDirectory();
  refusedRestores = 0;
  private readonly deployment: Deployment;
  private readonly writer: Writer;
  private readonly taken: Backup[] = [];

  constructor(deployment: Deployment, writer: Writer) {
    this.deployment = deployment;
    this.writer = writer;
  }

  download(id: number): Promise<void> {
    return this.take(id, async (directory) => {
      const response = await requestSnapshot(this.deployment, id, true);
      const name = formatSnapshotName(zxid(BigInt(response.headers.get('last_zxid') as string)));
      writeFileSync(join(directory, name), Buffer.from(await response.arrayBuffer()));
    });
  }

  copyLiveFiles(id: number): Promise<void> {
    return this.take(id, async (directory) => {
      await copyFiles('snapshot', this.deployment.snapshotDirectory(id), directory);
      await copyFiles('log', this.deployment.logDirectory(id), directory);
    });
  }

  copyNewestSnapshot(id: number): Promise<void> {
    return this.take(id, async (directory) => {
      const source = this.deployment.snapshotDirectory(id);
      const isWritten = (): boolean => !readdirSync(source).some((name) => name.startsWith(UNFINISHED_PREFIX));
      await eventually(`member ${id} has finished its snapshot`, isWritten);
      const { name } = newestSnapshot(source);
      copyFileSync(join(source, name), join(directory, name));
    });
  }

  async reset(): Promise<void> {
    await this.deployment.stop(this.deployment.members, 'SIGKILL');
    this.deployment.wipe(this.deployment.members);
    this.writer.expected = new ExpectedTree();
  }

  async restoreFiles(ids: readonly number[]): Promise<void> {
    await this.reset();
    for (const id of ids) {
      await copyFiles('snapshot', this.last.directory, this.deployment.snapshotDirectory(id));
      await copyFiles('log', this.last.directory, this.deployment.logDirectory(id));
    }
    this.rollBack();
  }

  async restoreAsSnapshotZero(ids: readonly number[]): Promise<void> {
    await this.reset();
    for (const id of ids) writeFileSync(join(this.deployment.snapshotDirectory(id), 'snapshot.0'), this.readSnapshot());
    this.rollBack();
  }

  async restoreByCommand(target: 'leader' | 'each'): Promise<void> {
    const leader = await this.deployment.waitForLeader();
    const isLeaderEnough = target === 'leader' && this.deployment.programOf(leader) !== 'apache';
    if (isLeaderEnough) await this.postToLeader(leader);
    else if (await this.isRefusedUnder(leader)) {
      this.refusedRestores++;
      return;
    } else await this.postToEach(leader);
    this.rollBack();
    await this.reconnectOldClient();
  }

  [Symbol.dispose](): void {
    removeTempDirectory(this.directory);
  }

  /** Asks a Zoowalk learner of an Apache leader first, so that its refusal leaves all members unchanged. */
  private async isRefusedUnder(leader: number): Promise<boolean> {
    const { deployment } = this;
    const learner = deployment.running.find((id) => deployment.programOf(id) !== 'apache');
    if (deployment.programOf(leader) !== 'apache' || learner === undefined) return false;
    return !(await postSnapshot(deployment, learner, this.readSnapshot()));
  }

  /** Apache's documented procedure. It restores only the memory, so a snapshot and a restart follow. */
  private async postToEach(leader: number): Promise<void> {
    const { deployment } = this;
    for (const id of deployment.running.filter((other) => other !== leader)) {
      deployment.removeFiles(id);
      // A learner that refuses gets the data from its leader.
      await postSnapshot(deployment, id, this.readSnapshot());
      await deployment.waitForLeader();
    }
    deployment.removeFiles(leader);
    await this.postToLeader(leader);
    for (const id of deployment.running) await requestSnapshot(deployment, id, false);
    await deployment.restart(deployment.running);
  }

  private async postToLeader(leader: number): Promise<void> {
    const isAccepted = await postSnapshot(this.deployment, leader, this.readSnapshot());
    if (!isAccepted) throw new Violation('restore', `the leader, member ${leader}, refused the snapshot`);
    await this.deployment.waitForLeader();
  }

  private async reconnectOldClient(): Promise<void> {
    const { name, zxid: lastZxidSeen } = newestSnapshot(this.last.directory);
    using session = await this.deployment
      .connect(await this.deployment.waitForLeader(), { lastZxidSeen })
      .catch(() => null);
    if (!session) throw new Violation('restore', `the leader refuses a client that has seen the zxid of ${name}`);
    await session.close();
  }

  private async take(id: number, copyInto: (directory: string) => Promise<void>): Promise<void> {
    if (!this.deployment.serving.has(id)) throw new SequenceError(`member ${id} is not serving; start it first`);
    const directory = mkdtempSync(join(this.directory, `${this.taken.length + 1}-`));
    const expected = await this.writer.expectedOf(async () => {
      // A learner may lag behind the acknowledged writes.
      using session = await this.deployment.connect(id);
      await session.ok('sync', { path: '/' });
      await session.close();
      await copyInto(directory);
    });
    this.taken.push({ directory, expected });
  }

  private get last(): Backup {
    const backup = this.taken.at(-1);
    if (!backup) throw new SequenceError('there is nothing to restore; take a backup first');
    return backup;
  }

  private readSnapshot(): Buffer {
    const [name = '', ...others] = readdirSync(this.last.directory);
    if (others.length > 0) throw new SequenceError('the last backup has several files; use restore-files');
    return readFileSync(join(this.last.directory, name));
  }

  private rollBack(): void {
    this.writer.expected = new ExpectedTree(this.last.expected);
  }
}
