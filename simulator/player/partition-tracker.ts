/** Tracks which servers are isolated from all others, so that a diagram can show that instead of every blocked link. */
import type { MachineEntry } from '#simulator/cluster/server/transcript.js';

export class PartitionTracker {
  private readonly servers: readonly string[];
  /** The blocked directed links: `zk1 zk2`. */
  private readonly blocked = new Set<string>();
  private readonly isolated = new Set<string>();

  /** @param servers the servers' machine names */
  constructor(servers: readonly string[]) {
    this.servers = servers;
  }

  has(server: string): boolean {
    return this.isolated.has(server);
  }

  /**
   * Records that one direction of a link was blocked or healed.
   * @returns an entry for each server that has become isolated or reachable as a result
   */
  record(event: Pick<MachineEntry, 'kind' | 'atMs' | 'machine' | 'to'>): MachineEntry[] {
    if (event.kind !== 'partition' && event.kind !== 'heal') return [];
    const link = `${event.machine} ${event.to}`;
    if (event.kind === 'partition') this.blocked.add(link);
    else this.blocked.delete(link);
    const changes: MachineEntry[] = [];
    // A single server has no peers to be isolated from.
    for (const machine of this.servers.length > 1 ? this.servers : []) {
      const isIsolated = this.servers.every((other) => other === machine || this.blocked.has(`${machine} ${other}`));
      if (isIsolated === this.isolated.has(machine)) continue;
      if (isIsolated) this.isolated.add(machine);
      else this.isolated.delete(machine);
      const text = isIsolated ? 'isolated from all other servers' : 'reachable again';
      changes.push({ kind: event.kind, atMs: event.atMs, machine, to: null, text });
    }
    return changes;
  }
}
