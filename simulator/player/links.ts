/** The reader's actions on a single network link, which every kind of run with several servers supports. */
import type { MachineEntry } from '#simulator/cluster/server/transcript.js';
import type { Simulation } from '#simulator/world/simulation.js';

/** Blocks or restores the traffic between two machines, in both directions. */
export interface LinkAction {
  readonly kind: 'cut link' | 'heal link';
  readonly from: string;
  readonly to: string;
}

/** A server detects a cut link only through a timeout, so a run continues this long: `syncLimit` and one more tick. */
export const LINK_TIMEOUT_MS = 12_000;

export const isLinkAction = (action: { readonly kind: string }): action is LinkAction =>
  action.kind === 'cut link' || action.kind === 'heal link';

/** @returns the entry that records it */
export function applyLinkAction(
  { network, nowMs }: Simulation,
  { kind, from, to }: LinkAction,
): MachineEntry & { readonly kind: 'partition' | 'heal' } {
  const entry = { atMs: nowMs, machine: from, to };
  if (kind === 'cut link') {
    network.partition(from, to);
    return { ...entry, kind: 'partition', text: `is partitioned from ${to}` };
  }
  network.heal(from, to);
  return { ...entry, kind: 'heal', text: `is reachable from ${to} again` };
}
