/** The `progress` invariant: once faults stop, a quorum under the right leader completes every phase. */
import { hasCompletedDiscovery } from './grade-leader-host.js';
import type { Model, Step } from './grade-model.js';
import { explainStall } from './grade-stall.js';
import { connectionOf, formatZxid, isMoreRecent, lastOf, type Server, type Term } from './grade-state.js';

const MAX_STEPS = 2000;
/** A leader may turn a follower away until it has a quorum, and expect it to return. */
const MAX_RECONNECTS = 3;

/** The steps that the network and the disks take on their own. */
export const isSpontaneous = ({ kind }: Step): boolean => kind.startsWith('receive') || kind.startsWith('fsync');

/** Delivers messages and completes disk writes on these servers until nothing is left. The others are paused. */
export function settle(model: Model, ids: readonly number[]): void {
  for (let count = 0; count < MAX_STEPS; count++) {
    const steps = model.enabledSteps().filter((step) => isSpontaneous(step) && ids.includes(step.server));
    const step = steps.find(({ kind }) => kind.startsWith('receive')) ?? steps[0];
    if (step === undefined) return;
    model.apply(step);
  }
  model.ensemble.require('progress', false, () => [
    'the servers go quiet',
    `they are still busy after ${MAX_STEPS} steps`,
  ]);
}

/** Makes a server the leader, and connects the others in the given order. */
export function elect(model: Model, leader: number, followers: readonly number[]): void {
  model.apply({ kind: 'lead', server: leader });
  for (const server of followers) {
    model.apply({ kind: 'follow', server, peer: leader });
    const step = model.enabledSteps().find((each) => each.kind === 'receive from' && each.peer === server);
    if (step !== undefined) model.apply(step);
  }
}

/**
 * Ends the faults, and requires the servers to complete the model's stage. A leader stays unless a later epoch has begun,
 * or it needs a new election to complete discovery.
 * @param ids a quorum. The other servers are paused, and keep their connections
 * @param allows nothing is required if it lets none of the servers lead all others
 */
export function requireProgress(model: Model, ids: readonly number[], allows = (_step: Step): boolean => true): void {
  const { ensemble } = model;
  const servers = ids.map((id) => ensemble.server(id));
  ensemble.record(() => `faults stop for server ${ids.join(', ')}`);
  settle(model, ids);
  if (!ids.some((peer) => ids.every((server) => allows({ kind: 'follow', server, peer })))) return;
  const isLatest = ({ acceptedEpoch }: Server): boolean =>
    servers.every((other) => other.acceptedEpoch <= acceptedEpoch);
  const term = servers.find((each) => each.role?.kind === 'leader' && each.isServing && isLatest(each))?.role;
  const leader =
    term?.kind === 'leader'
      ? joinTerm(model, term, servers)
      : (resumeTerm(model, servers) ?? startTerm(model, servers));
  settle(model, ids);
  requireStageComplete(model, leader, servers);
  if (model.stage !== 'broadcast') return;
  model.apply({ kind: 'write', server: leader.id });
  settle(model, ids);
  requireStageComplete(model, leader, servers);
}

function joinTerm(model: Model, term: Term, servers: readonly Server[]): Server {
  for (const { id: server, role } of servers) {
    if (role === term || (role?.kind === 'follower' && role.connection.term === term)) continue;
    if (role !== null) model.apply({ kind: 'leave', server });
    model.apply({ kind: 'follow', server, peer: term.server.id });
  }
  return term.server;
}

/** Reconnects the servers to a leader that does not serve yet. @returns that leader, if nothing excuses it from serving */
function resumeTerm(model: Model, servers: readonly Server[]): Server | null {
  const term = servers.find(({ role }) => role?.kind === 'leader')?.role;
  if (term?.kind !== 'leader') return null;
  const ids = servers.map(({ id }) => id);
  for (let count = 0; count < MAX_RECONNECTS && term.server.role === term; count++) {
    joinTerm(model, term, servers);
    settle(model, ids);
  }
  const { server: leader, epoch, promises } = term;
  if (leader.role !== term) return null;
  if (epoch === null) return leader;
  const isAhead = (each: Server): boolean =>
    each.acceptedEpoch > epoch || promises.get(each.id) === 'ahead' || isMoreRecent(each, leader);
  if (servers.some(isAhead)) return null;
  // A promise cannot be repeated, and the leader may forget one whose connection has ended.
  const canPromise = (each: Server): boolean => each === leader || (connectionOf(each) ?? each).acceptedEpoch < epoch;
  const hasQuorum = model.ensemble.isQuorum(servers.filter(canPromise).map(({ id }) => id));
  return hasQuorum || hasCompletedDiscovery(term) ? leader : null;
}

function startTerm(model: Model, servers: readonly Server[]): Server {
  for (const { id: server, role } of servers) if (role !== null) model.apply({ kind: 'leave', server });
  const leader = servers.reduce((best, each) => (isMoreRecent(each, best) ? each : best));
  // The highest accepted epoch must arrive in time, or its server rightly rejects the new one.
  const followers = servers.filter((each) => each !== leader).sort((a, b) => Number(b.acceptedEpoch - a.acceptedEpoch));
  elect(
    model,
    leader.id,
    followers.map(({ id }) => id),
  );
  return leader;
}

export function requireStageComplete(model: Model, leader: Server, servers: readonly Server[]): void {
  const { ensemble, stage } = model;
  const { role: term } = leader;
  const requireOf = (server: Server, holds: boolean, goal: () => string): void =>
    ensemble.require('progress', holds, () => [
      `server ${server.id} ${goal()}`,
      term?.kind === 'leader' ? explainStall(ensemble, term, server, servers) : 'it has stepped down',
    ]);
  const isDiscovered = term?.kind === 'leader' && hasCompletedDiscovery(term);
  requireOf(leader, isDiscovered, () => 'completes discovery, and sets its current epoch');
  for (const server of servers) {
    const hasPromised = server === leader || connectionOf(server)?.sent.has('ACKEPOCH') === true;
    requireOf(server, hasPromised, () => 'promises the new epoch');
    if (stage === 'discovery') continue;
    requireOf(server, server.isServing, () => 'serves clients');
    requireOf(
      server,
      server.deliveredCount === leader.history.length,
      () => `delivers everything up to ${formatZxid(lastOf(leader.history))}`,
    );
  }
}
