/** Which servers can reach none of the others: what a reader is told of, in place of every single link. */
import type { MachineEntry } from '#simulator/cluster/server/transcript.js';

export class PartitionTracker {
  private readonly servers: readonly string[];
  /** Directions in which nothing passes: `zk1 zk2`. */
  private readonly blocked = new Set<string>();
  private readonly isolated = new Set<string>();

  /** @param servers the names of their machines */
  constructor(servers: readonly string[]) {
    this.servers = servers;
  }

  has(server: string): boolean {
    return this.isolated.has(server);
  }

  /**
   * Takes note of one direction that is cut or healed.
   * @returns what there is to tell: of each server that can reach none of the others from now on, or one again
   */
  record(event: Pick<MachineEntry, 'kind' | 'atMs' | 'machine' | 'to'>): MachineEntry[] {
    if (event.kind !== 'partition' && event.kind !== 'heal') return [];
    const link = `${event.machine} ${event.to}`;
    if (event.kind === 'partition') this.blocked.add(link);
    else this.blocked.delete(link);
    const changes: MachineEntry[] = [];
    // One alone has no others.
    for (const machine of this.servers.length > 1 ? this.servers : []) {
      const isIsolated = this.servers.every((other) => other === machine || this.blocked.has(`${machine} ${other}`));
      if (isIsolated === this.isolated.has(machine)) continue;
      if (isIsolated) this.isolated.add(machine);
      else this.isolated.delete(machine);
      const text = isIsolated ? 'cut off from all others' : 'can be reached again';
      changes.push({ kind: event.kind, atMs: event.atMs, machine, to: null, text });
    }
    return changes;
  }
}
