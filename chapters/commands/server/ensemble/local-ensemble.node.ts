/** Members that run on this machine, and what can be said of all of them together. */
import type { MemberFolder } from '#commands/server/ensemble/ensemble-layout.node.js';
import { LocalMember } from '#commands/server/ensemble/local-member.node.js';

export class LocalEnsemble {
  readonly members: readonly LocalMember[];
  private readonly onChange = new Set<() => void>();

  constructor(folders: readonly MemberFolder[]) {
    this.members = folders.map((folder) => new LocalMember(folder, () => this.changed()));
  }

  /** @throws {Error} (as a rejection) a member has not started */
  async start(): Promise<void> {
    await Promise.all(this.members.map((member) => member.start()));
  }

  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill(signal)));
  }

  /** @returns ends it */
  watch(changed: () => void): () => void {
    this.onChange.add(changed);
    return () => this.onChange.delete(changed);
  }

  /**
   * Waits until one leads, and all that run and are not cut off follow it.
   * @returns the leader
   * @throws {Error} (as a rejection) they are no majority
   */
  async leader(): Promise<LocalMember> {
    return new Promise((resolve, reject) => {
      const look = (): void => {
        const error = this.lackOfMajority();
        const leader = error === null ? this.commonLeader() : null;
        if (error === null && leader === null) return;
        unwatch();
        if (leader === null) reject(error);
        else resolve(leader);
      };
      const unwatch = this.watch(look);
      look();
    });
  }

  private lackOfMajority(): Error | null {
    const count = this.present.length;
    const needed = Math.floor(this.members.length / 2) + 1;
    if (count >= needed) return null;
    return new Error(
      `of ${this.members.length} members ${needed} are needed to have a leader, and ${count} ${count === 1 ? 'is' : 'are'} there`,
    );
  }

  private commonLeader(): LocalMember | null {
    const { present } = this;
    const leader = present.find(({ status }) => status?.state === 'leading');
    const epoch = leader?.status?.epoch;
    const isCommon = present.every(({ status }) => status?.isServing && status.epoch === epoch);
    return isCommon ? (leader ?? null) : null;
  }

  /** Those that run, and that others can reach. */
  private get present(): readonly LocalMember[] {
    return this.members.filter(({ pid, status }) => pid !== null && !status?.isCutOff);
  }

  private changed(): void {
    for (const changed of [...this.onChange]) changed();
  }
}
