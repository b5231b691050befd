/**
 * Selects what a run's sequence diagram shows: faults, changes of role, and how far each server has got in between. A
 * zxid is written as `epoch.counter`.
 *
 *         ms   zoo1                          zoo2
 *     2100.0     * leads in epoch 1, at 0.0    |
 *     4499.2     * logged 1.35, applied 1.34   |
 *     4500.0     |                 loses power *
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { epochOf } from '#29-zab/epochs.js';
import type { ZabEvent } from '#simulator/checkers/zab-event.js';
import type { EnsembleFaultRun } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import type { MachineEntry } from '#simulator/cluster/server/transcript.js';
import { type DiagramEntry, formatSequenceDiagram, plainTheme } from '#simulator/diagram/sequence-diagram.js';

/** Wide enough for a position. */
const LANE_WIDTH = 30;

/** A server's last logged and last applied zxids. */
interface Position {
  readonly logged: Zxid;
  readonly applied: Zxid;
}

/** Shorter than the transcript's wording, to fit a lane. */
const EVENT_LABELS: Partial<Record<MachineEntry['kind'], string>> = {
  crash: 'loses power',
  kill: 'is killed',
  restart: 'restarts',
  'disk-fault': 'disk error',
  partition: 'link down',
  heal: 'link up',
  break: 'disconnected',
};

export function formatEnsembleDiagram({ zoo, events, transcript }: EnsembleFaultRun): string {
  const servers = zoo.members.map(({ machine }) => machine.name);
  const diagram = new Diagram();
  const machineEvents = transcript.entries.filter(
    (entry): entry is MachineEntry => entry.kind !== 'packet' && entry.kind !== 'log' && entry.kind !== 'refused',
  );
  const all = [...events, ...machineEvents].sort((one, other) => one.atMs - other.atMs);
  for (const event of all) {
    if ('server' in event) diagram.addEvent(event.atMs, `zoo${event.server}`, event);
    else if (servers.includes(event.machine))
      diagram.write(event.atMs, event.machine, EVENT_LABELS[event.kind] ?? event.text, event.to);
  }
  return `${formatSequenceDiagram(diagram.finish(), plainTheme(servers.length, LANE_WIDTH)).join('\n')}\n`;
}

class Diagram {
  private readonly entries: DiagramEntry[] = [];
  private readonly positions = new Map<string, Position>();
  /** For each server whose position has changed since it was last shown, the entry that will show it. */
  private readonly advances = new Map<string, DiagramEntry>();

  finish(): DiagramEntry[] {
    this.flushPositions();
    return this.entries;
  }

  addEvent(atMs: number, server: string, event: ZabEvent): void {
    const { logged, applied } = this.positions.get(server) ?? { logged: 0n as Zxid, applied: 0n as Zxid };
    if (event.kind === 'proposes' || event.kind === 'logs')
      this.advance(atMs, server, { logged: event.txn.zxid, applied });
    else if (event.kind === 'delivers') this.advance(atMs, server, { logged, applied: event.zxid });
    else if (event.kind === 'leads' || event.kind === 'follows') {
      this.write(atMs, server, `${event.kind} in epoch ${event.epoch}, at ${formatEpochCounter(event.last)}`);
      this.positions.set(server, { logged: event.last, applied: event.last });
    } else this.write(atMs, server, event.kind, formatEpochCounter(event.kind === 'truncates' ? event.to : event.last));
  }

  /** @param target joins the targets of the server's last entry, if that has the same time and label */
  write(atMs: number, server: string, label: string, target: string | null = null): void {
    this.flushPositions();
    const index = this.entries.findLastIndex(({ from }) => from === server);
    const last = this.entries[index];
    if (target === null || last?.atMs !== atMs || !last.text.startsWith(`${label}: `))
      this.entries.push(eventEntry(atMs, server, target === null ? label : `${label}: ${target}`));
    else if (!last.text.includes(target)) this.entries[index] = { ...last, text: `${last.text}, ${target}` };
  }

  private advance(atMs: number, server: string, position: Position): void {
    this.positions.set(server, position);
    const text = `logged ${formatEpochCounter(position.logged)}, applied ${formatEpochCounter(position.applied)}`;
    this.advances.set(server, eventEntry(atMs, server, text));
  }

  private flushPositions(): void {
    this.entries.push(...[...this.advances.values()].sort((one, other) => one.atMs - other.atMs));
    this.advances.clear();
  }
}

function eventEntry(atMs: number, from: string, text: string): DiagramEntry {
  return { atMs, kind: 'event', from, to: '', text, isLost: false };
}

const formatEpochCounter = (zxid: Zxid): string => `${epochOf(zxid)}.${zxid & 0xffff_ffffn}`;
