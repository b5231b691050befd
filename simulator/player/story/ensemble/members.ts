/** What the frames of an ensemble say about its members: who can form a quorum, and who has which transaction. */
import type { Zxid } from '#06-network-protocol/ids.js';
import { byCount, listNames } from '#simulator/player/captions/phrases.js';
import type { EnsembleFrame, EnsembleRun, MemberFrame } from '#simulator/player/ensemble-run.js';
import { abbreviateProtectedNames } from '#simulator/player/short-names.js';
import { ClusterView } from '#simulator/player/story/quorum.js';
import type { LogCell } from '#simulator/player/views/log-view.js';

export const nameOf = ({ id }: Pick<MemberFrame, 'id'>): string => `zoo${id}`;

export const memberAt = (frame: EnsembleFrame, name: string): MemberFrame | undefined =>
  frame.servers.find((member) => nameOf(member) === name);

const voterCount = ({ scenario }: EnsembleRun): number => scenario.servers ?? 3;

/** @param frame the size of a quorum is the same at every frame */
export const clusterAt = (run: EnsembleRun, frame: EnsembleFrame = run.frameAt(-1)): ClusterView<MemberFrame> =>
  new ClusterView<MemberFrame>(frame, frame.servers, {
    nameOf,
    isRunning: ({ state }) => state !== 'down',
    isLeading: (member) => isLeader(member) && member.isServing,
    voterCount: voterCount(run),
    quorumSize: run.scenario.quorumSize?.(run.choice),
  });

export const isObserver = (run: EnsembleRun, { id }: Pick<MemberFrame, 'id'>): boolean => id > voterCount(run);

export const isLeader = ({ id, leader }: MemberFrame): boolean => leader === id;

export const epochAt = ({ logs }: Pick<EnsembleFrame, 'logs'>, { id }: MemberFrame): number =>
  logs.servers[id - 1]?.currentEpoch ?? 0;

export const cellOf = ({ logs }: EnsembleFrame, { id }: Pick<MemberFrame, 'id'>, zxid: Zxid): LogCell | null =>
  logs.rows.find((row) => row.zxid === zxid)?.cells[id - 1] ?? null;

/** Whether a transaction opens or closes a session. The picture leaves those out. */
export const isSessionTxn = (run: EnsembleRun, zxid: Zxid): boolean => run.labelOf(zxid).endsWith('Session');

/** The transactions in a server's log, whether or not they are durable yet. */
export const logOf = ({ logs }: EnsembleFrame, { id }: Pick<MemberFrame, 'id'>): Zxid[] =>
  logs.rows.filter(({ cells }) => (cells[id - 1]?.storage ?? 'discarded') !== 'discarded').map(({ zxid }) => zxid);

/** Positive if the first server has the more recent history, by the rule of the election. */
export const compareHistories = (frame: EnsembleFrame, a: MemberFrame, b: MemberFrame): number =>
  epochAt(frame, a) - epochAt(frame, b) || Number((logOf(frame, a).at(-1) ?? 0n) - (logOf(frame, b).at(-1) ?? 0n));

export const isDurable = (frame: EnsembleFrame, member: Pick<MemberFrame, 'id'>, zxid: Zxid): boolean =>
  ['durable', 'snapshot'].includes(cellOf(frame, member, zxid)?.storage ?? '');

/** The voters that have the transaction on disk. */
export const holdersOf = (run: EnsembleRun, frame: EnsembleFrame, zxid: Zxid): MemberFrame[] =>
  clusterAt(run, frame).voters.filter((member) => isDurable(frame, member, zxid));

/** Whether any server has committed the transaction. */
export const isCommitted = ({ logs }: EnsembleFrame, zxid: Zxid): boolean =>
  logs.rows.some((row) => row.zxid === zxid && row.cells.some((cell) => cell?.isCommitted));

export const listMembers = (members: readonly MemberFrame[]): string => listNames(members.map(nameOf));

/** `batch=8 and batch=9`, or `5 transactions` */
export const listWrites = (run: EnsembleRun, zxids: readonly Zxid[]): string =>
  zxids.length > 2
    ? `${zxids.length} transactions`
    : zxids.map((zxid) => abbreviateProtectedNames(run.labelOf(zxid))).join(' and ');

/** The data of `/payout` that each serving server would return. */
export const valuesAt = ({ servers }: EnsembleFrame): Map<string, string> =>
  new Map(
    servers.flatMap((member) => {
      const data = member.view?.znodes.find(({ path }) => path === '/payout')?.data;
      return data === undefined ? [] : [[nameOf(member), data.replaceAll('"', '')] as const];
    }),
  );

/** `all three servers have batch=8`, or `zoo1 has batch=7, but zoo2 and zoo3 have batch=8` */
export function describeValues(frame: EnsembleFrame): string {
  const values = valuesAt(frame);
  const clauses = [...new Set(values.values())].map((value) => {
    const names = [...values.keys()].filter((name) => values.get(name) === value);
    const subject = names.length === frame.servers.length ? 'all servers' : listNames(names);
    return `${subject} ${byCount(names, 'has', 'have')} ${value}`;
  });
  return clauses.join(', but ') || 'no server is serving';
}
