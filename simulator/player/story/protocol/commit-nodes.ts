/** What the coordinator and the participants of an atomic commit know, and their cards. */
import type { Decision } from '#28-two-and-three-phase-commit/commit-messages.js';
import { COORDINATOR } from '#simulator/cluster/protocols/commit-cluster.js';
import type { NodeFrame, ProtocolRun } from '#simulator/player/protocol-run.js';
import type { ProtocolPlan } from '#simulator/player/story/protocol/narrator.js';
import type { Card, Row } from '#simulator/player/story/story.js';

export type State = Decision | 'ready' | 'promise' | 'none';

const STATES = ['commit', 'abort', 'ready', 'promise'] as const;

const LOOKS: Readonly<Record<State, Pick<Card, 'state' | 'status'>>> = {
  none: { state: 'normal', status: 'participant' },
  promise: { state: 'waiting', status: 'in doubt' },
  ready: { state: 'waiting', status: 'pre-committed' },
  commit: { state: 'succeeded', status: 'committed' },
  abort: { state: 'failed', status: 'aborted' },
};

const RECORDS: Readonly<Record<string, Pick<Row, 'text' | 'tone'>>> = {
  promise: { text: 'voted yes', tone: 'plain' },
  ready: { text: 'pre-commit', tone: 'plain' },
  commit: { text: 'commit', tone: 'good' },
  abort: { text: 'abort', tone: 'bad' },
};

export const isThreePhase = (run: ProtocolRun): boolean => run.choice('protocol') === 'three phases';

export const isParticipant = ({ name }: NodeFrame): boolean => name !== COORDINATOR;

export const participantsAt = (run: ProtocolRun, frame: number): NodeFrame[] =>
  run.frameAt(frame).nodes.filter(isParticipant);

/** A running node reports its state. For one that is down or has just restarted, the log counts. */
export function stateOf({ status, records }: NodeFrame): State {
  const reported = status.startsWith('in doubt') ? 'promise' : STATES.find((state) => status.endsWith(`: ${state}`));
  return reported ?? STATES.find((state) => records.some(({ kind }) => kind === state)) ?? 'none';
}

export const isDecided = (node: NodeFrame): boolean => ['commit', 'abort'].includes(stateOf(node));

export const isInDoubt = (node: NodeFrame): boolean => ['promise', 'ready'].includes(stateOf(node));

export const commitCard: ProtocolPlan['card'] = (node) => {
  const rows = node.records.flatMap(({ kind }, index): Row[] => {
    const record = RECORDS[kind];
    return record ? [{ key: String(index), note: '', ...record }] : [];
  });
  const status = isDecided(node) ? `decided: ${stateOf(node)}` : 'coordinator';
  const look = isParticipant(node) ? LOOKS[stateOf(node)] : ({ state: 'leader', status } as const);
  return { ...look, heading: 'log', rows: rows.slice(-2) };
};
