/**
 * Finds the functions that handled a step of a run. The rules read only the recorded entries, so that the servers need
 * no instrumentation. step-handlers.node.test.ts compares the answers with the calls that really happen.
 */

import type { ElectionEntry } from '#simulator/cluster/election/election-transcript.js';
import type { ProtocolEntry } from '#simulator/cluster/protocols/simulated-nodes.js';
import type { EnsembleEntry } from '#simulator/player/ensemble-run.js';
import { clientStep } from '#simulator/player/handlers/client-steps.js';
import { stateChangeStep, voteStep } from '#simulator/player/handlers/election-steps.js';
import { allHandlers, type Handler, type HandlerSymbol } from '#simulator/player/handlers/handler-table.js';
import { protocolStep } from '#simulator/player/handlers/protocol-steps.js';
import { memberDiskStep, quorumStep, roleStep } from '#simulator/player/handlers/quorum-steps.js';
import { handledBy, type NoHandlerReason, type Step } from '#simulator/player/handlers/step.js';
import type { NoteEntry } from '#simulator/player/scenario-run.js';

export interface RecordedRun {
  readonly kind: 'server' | 'election' | 'ensemble' | 'parties';
  readonly scenario: string;
  /** The selected options. The entries alone do not always tell two-phase from three-phase commit. */
  readonly choices?: Readonly<Record<string, string>>;
  /** All entries of the run, because later ones show how a message was handled. */
  readonly entries: readonly unknown[];
}

export interface StepHandler extends Handler {
  readonly relation: 'handler' | 'sender' | 'cause';
}

export interface StepHandlers {
  /** The handlers first, then the sender, then the cause. */
  readonly functions: readonly StepHandler[];
  /** Why no function handled the step; null if one did. */
  readonly reason: NoHandlerReason | null;
}

/** @returns null if the run has no entry at this index */
export function stepHandlers(run: RecordedRun, index: number): StepHandlers | null {
  const entry = run.entries[index] as { readonly arrivedMs?: number | null } | undefined;
  if (entry === undefined) return null;
  const step = stepAt(run, index);
  if (typeof step === 'string') return { functions: [], reason: step };
  const isUndelivered = entry.arrivedMs === null;
  return {
    functions: [
      ...lookUp('handler', isUndelivered ? [] : step.handlers),
      ...lookUp('sender', [step.sender]),
      ...lookUp('cause', [step.cause]),
    ],
    reason: isUndelivered ? 'undelivered' : null,
  };
}

const lookUp = (relation: StepHandler['relation'], symbols: readonly (HandlerSymbol | undefined)[]): StepHandler[] =>
  symbols.flatMap((wanted) =>
    allHandlers.filter(({ symbol }) => symbol === wanted).map((row) => ({ ...row, relation })),
  );

function stepAt({ kind, scenario, choices = {}, entries }: RecordedRun, index: number): Step {
  if (kind === 'election') return electionStep(entries[index] as ElectionEntry, entries as readonly ElectionEntry[]);
  if (kind === 'parties') {
    const run = { scenario, choices, entries: entries as readonly ProtocolEntry[] };
    return protocolStep(entries[index] as ProtocolEntry, run);
  }
  // The entries of a standalone server are a subset of an ensemble's.
  return serverStep(entries as readonly EnsembleEntry[], index, kind === 'ensemble');
}

function electionStep(entry: ElectionEntry, entries: readonly ElectionEntry[]): Step {
  if (entry.kind === 'message') return voteStep(entry, entries);
  return entry.kind === 'server' ? stateChangeStep(entry, entries) : 'fault';
}

function serverStep(entries: readonly EnsembleEntry[], index: number, isEnsemble: boolean): Step {
  const entry = entries[index] as EnsembleEntry;
  const earlier = entries.slice(0, index);
  switch (entry.kind) {
    case 'packet':
      return clientStep(entry, entries, isEnsemble);
    case 'quorum':
      return quorumStep(entry, earlier);
    case 'role':
      return roleStep(entry, earlier);
    case 'disk':
      return isEnsemble ? memberDiskStep(entry, earlier) : standaloneDiskStep(entry, earlier);
    case 'restart':
      if (entry.machine === 'server') return handledBy('recover', 'StandaloneServer.start');
      return /^zoo\d+$/.test(entry.machine) ? handledBy('QuorumPeer.start', 'recover') : 'fault';
    case 'refused':
      return handledBy('ClientCnxn.onConnectionLost');
    case 'log':
      return entry.text.includes(' has expired: ') ? handledBy('ClientCnxn.expire') : 'narration';
    case 'program':
      return 'narration';
    default:
      return 'fault';
  }
}

function standaloneDiskStep({ machine, text, atMs }: NoteEntry, earlier: readonly EnsembleEntry[]): Step {
  if (text.endsWith(' fails')) return 'fault';
  // Recovery truncates a torn write before any simulated time passes.
  const restart = earlier.findLast((other) => other.kind === 'restart' && other.machine === machine);
  if (restart?.atMs === atMs) return handledBy('recover');
  if (!text.startsWith('fsync'))
    return handledBy(text.startsWith('preallocates') ? 'FilePadding.nextPadding' : 'TxnLog.writePending');
  // Before it serves, a restarted server fsyncs the log that it has read.
  const isStarting = restart && !earlier.some((other) => other.kind === 'disk' && other.atMs > restart.atMs);
  return isStarting ? 'narration' : handledBy('SyncRequestProcessor.forwardBatch');
}
