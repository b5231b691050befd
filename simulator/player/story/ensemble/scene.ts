/** Draws an ensemble: each server with its role and the end of its log, and each client with its last result. */
import type { Zxid } from '#06-network-protocol/ids.js';
import type { EnsembleFrame, EnsembleRun, MemberFrame } from '#simulator/player/ensemble-run.js';
import { abbreviateProtectedNames } from '#simulator/player/short-names.js';
import { clientCard, znodeRows } from '#simulator/player/story/clients.js';
import {
  cellOf,
  clusterAt,
  epochAt,
  holdersOf,
  isLeader,
  isObserver,
  isSessionTxn,
  nameOf,
} from '#simulator/player/story/ensemble/members.js';
import { entriesOf, linkAt } from '#simulator/player/story/moment.js';
import type { Card, Link, Row, Scene } from '#simulator/player/story/story.js';
import type { LogCell } from '#simulator/player/views/log-view.js';

const MAX_LOG_ROWS = 4;

/** A single server has nothing to replicate, so it shows its znodes instead of its log. */
export function ensembleScene(run: EnsembleRun, index: number): Scene {
  const frame = run.frameAt(index);
  const servers = frame.servers.map((member): Card => {
    const card = {
      name: nameOf(member),
      label: nameOf(member),
      kind: 'server',
      ...roleOf(frame, member, isObserver(run, member)),
    } as const;
    if (frame.servers.length > 1) return { ...card, heading: 'log', rows: logRows(run, frame, member) };
    return { ...card, heading: 'znodes', rows: member.view === null ? [] : znodeRows(member.view) };
  });
  const clients = Object.keys(run.scenario.clients).map((name) => clientCard(run, name, index));
  return { cards: [...servers, ...clients], links: linksAt(run, index) };
}

export function roleOf(
  frame: Pick<EnsembleFrame, 'servers' | 'logs' | 'paused'>,
  member: MemberFrame,
  observes: boolean,
): Pick<Card, 'state' | 'status'> {
  if (member.state === 'down') return { state: 'down', status: 'down' };
  if (frame.paused.includes(nameOf(member))) return { state: 'paused', status: 'paused' };
  if (frame.servers.length === 1 && !member.isServing) return { state: 'waiting', status: 'starting' };
  if (member.leader === null) return { state: 'waiting', status: 'has no leader' };
  if (!member.isServing)
    return { state: 'waiting', status: isLeader(member) ? 'elected' : `joins zoo${member.leader}` };
  if (frame.servers.length === 1) return { state: 'normal', status: 'ZooKeeper' };
  if (isLeader(member)) return { state: 'leader', status: `leader, epoch ${epochAt(frame, member)}` };
  return { state: 'normal', status: `${observes ? 'observes' : 'follows'} zoo${member.leader}` };
}

/** The last transaction of the setup and those after it, except the ones that open and close sessions. */
function logRows(run: EnsembleRun, frame: EnsembleFrame, member: MemberFrame): Row[] {
  const first = run.frameAt(-1).logs.rows.at(-1)?.zxid ?? 0n;
  const isShown = (zxid: Zxid): boolean => zxid >= first && !isSessionTxn(run, zxid);
  const wasDurable = (zxid: Zxid): boolean =>
    run.frames.some((any) => cellOf(any, member, zxid)?.storage === 'durable');
  return frame.logs.rows
    .flatMap(({ zxid, cells }) => {
      const cell = cells[member.id - 1];
      return cell && isShown(zxid) ? [{ zxid, cell }] : [];
    })
    .slice(-MAX_LOG_ROWS)
    .map(({ zxid, cell }) => {
      const text = abbreviateProtectedNames(run.labelOf(zxid));
      const isSafe = clusterAt(run).isQuorum(holdersOf(run, frame, zxid));
      return {
        key: String(zxid),
        text,
        ...describeCell(cell, cell.storage === 'discarded' && wasDurable(zxid), isSafe),
      };
    });
}

/** @param isSafe whether a quorum has it on disk, in which case a server may commit it before its own fsync */
export function describeCell(
  { storage, isCommitted }: LogCell,
  wasDurable: boolean,
  isSafe: boolean,
): Pick<Row, 'note' | 'tone'> {
  if (storage === 'discarded') return { note: wasDurable ? 'discarded' : 'lost', tone: 'removed' };
  if (storage === 'pending' && !(isCommitted && isSafe)) return { note: 'in memory', tone: 'pending' };
  return isCommitted ? { note: 'committed', tone: 'good' } : { note: 'on disk', tone: 'plain' };
}

/** The links between the servers, and from each client to the server that it last used. */
export function linksAt(run: EnsembleRun, index: number): Link[] {
  const frame = run.frameAt(index);
  const connects = entriesOf(run, 'packet').filter(
    ({ entry, frame }) => frame <= index && entry.packet.kind === 'connectResponse',
  );
  return [
    ...clusterAt(run, frame).links,
    ...Object.entries(run.firstServers).map(([name, id]) => {
      const server = connects.findLast(({ entry }) => entry.to === name)?.entry.from ?? nameOf({ id });
      const isConnected = frame.servers.some(
        (member) => nameOf(member) === server && member.view?.clients.includes(name),
      );
      return linkAt(frame, name, server, isConnected);
    }),
  ];
}
