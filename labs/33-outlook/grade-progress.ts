/** The `progress` invariant: once faults stop, a quorum under the right leader completes every phase. */
import { hasCompletedDiscovery } from './grade-leader-host.js';
import type { Model, Step } from './grade-model.js';
import { formatHistory, isMoreRecent, type Server, type Term } from './grade-state.js';

const MAX_STEPS = 2000;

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
 * Ends the faults, and requires the servers to complete the model's stage. A leader that serves stays, unless a later epoch
 * has begun.
 * @param ids a quorum. The other servers are paused, and keep their connections
 */
export function requireProgress(model: Model, ids: readonly number[]): void {
  const { ensemble } = model;
  const servers = ids.map((id) => ensemble.server(id));
  ensemble.record(() => `from here on, no faults affect server ${ids.join(', ')}`);
  settle(model, ids);
  const isLatest = ({ acceptedEpoch }: Server): boolean =>
    servers.every((other) => other.acceptedEpoch <= acceptedEpoch);
  const term = servers.find((each) => each.role?.kind === 'leader' && each.isServing && isLatest(each))?.role;
  const leader = term?.kind === 'leader' ? joinTerm(model, term, servers) : startTerm(model, servers);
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
  ensemble.require('progress', term?.kind === 'leader' && hasCompletedDiscovery(term), () => [
    `server ${leader.id} completes discovery, and sets its current epoch`,
    term === null ? 'it has stepped down' : `its current epoch is still ${leader.currentEpoch}`,
  ]);
  for (const { id, role, isServing, history, deliveredCount } of servers) {
    const connection = role?.kind === 'follower' ? role.connection : null;
    ensemble.require('progress', id === leader.id || connection?.sent.has('ACKEPOCH') === true, () => [
      `server ${id} promises the new epoch`,
      role === null ? 'it has left the leader' : 'it has not sent ACKEPOCH',
    ]);
    if (stage === 'discovery') continue;
    ensemble.require('progress', isServing, () => [`server ${id} serves clients`, 'it is still waiting']);
    ensemble.require('progress', deliveredCount === leader.history.length, () => [
      `server ${id} delivers ${formatHistory(leader.history)}`,
      `it has delivered ${formatHistory(history.slice(0, deliveredCount))}`,
    ]);
  }
}
