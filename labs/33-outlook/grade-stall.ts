/** Finds the step of the protocol at which a server is stuck, so that a violation of `progress` names its cause. */
import type { Ensemble } from './grade-ensemble.js';
import { hasCompletedDiscovery } from './grade-leader-host.js';
import type { Connection, Server, Term } from './grade-state.js';
import { connectionOf, formatHistory, formatZxid, isPrefix, lastOf } from './grade-state.js';

/**
 * @param server the leader or a follower, which does not serve or has not delivered the leader's history
 * @param servers the quorum that is free of faults
 */
export function explainStall(ensemble: Ensemble, term: Term, server: Server, servers: readonly Server[]): string {
  const leader = term.server;
  if (leader.role !== term) return 'the leader has stepped down';
  const followers = servers.filter((each) => each !== leader);
  const firstCause = (explain: (follower: Server) => string | undefined): string | undefined =>
    [...followers.filter((each) => each === server), ...followers].map(explain).find(Boolean);
  if (!leader.isServing) {
    if (followers.length === 0) return 'the leader is a quorum by itself, but is still waiting for a follower';
    const step = hasCompletedDiscovery(term) ? 'acknowledged NEWLEADER' : 'sent ACKEPOCH';
    return (
      firstCause((each) => explainHandshake(term, each)) ?? `a quorum has ${step}, but the leader is still waiting`
    );
  }
  if (!server.isServing) return explainHandshake(term, server) ?? `server ${server.id} is still waiting`;
  const count = server.deliveredCount + 1;
  const name = formatZxid(lastOf(term.history.slice(0, count)));
  if (leader.deliveredCount >= count)
    return explainHandshake(term, server) ?? explainCommit(connectionOf(server) as Connection, count, name);
  const explain = (each: Server): string | undefined => explainHandshake(term, each) ?? explainAck(each, count, name);
  const holders = followers.filter((each) => explain(each) === undefined).map(({ id }) => id);
  const cause = ensemble.isQuorum([leader.id, ...holders]) ? undefined : firstCause(explain);
  if (cause !== undefined) return cause;
  const acks = holders.length === 0 ? '' : ` and acknowledged by server ${holders.join(' and ')}`;
  const ownVote = ensemble.isQuorum(holders) ? '' : '. That is a quorum if the leader counts itself';
  return `${name} is on the leader's disk${acks}${ownVote}, but the leader has not delivered it`;
}

/** @returns undefined if the follower serves, or has done all that it can until the leader has a quorum */
function explainHandshake(term: Term, follower: Server): string | undefined {
  const connection = connectionOf(follower);
  const name = `server ${follower.id}`;
  if (connection === null) return `${name} has left the leader, or was disconnected`;
  const { sent } = connection;
  const owes = (type: string, after: string): string => `the leader has not sent ${type} to ${name} after its ${after}`;
  if (!sent.has('FOLLOWERINFO')) return `${name} has not sent FOLLOWERINFO`;
  if (!sent.has('LEADERINFO')) return owes('LEADERINFO', 'FOLLOWERINFO');
  if (!sent.has('ACKEPOCH')) return `${name} has not answered LEADERINFO`;
  if (!hasCompletedDiscovery(term)) {
    const isFalseNull = connection.acceptedEpoch !== term.epoch && !term.promises.has(follower.id);
    return isFalseNull ? `${name} has sent a null current epoch, although the epoch was new to it` : undefined;
  }
  if (!['DIFF', 'TRUNC', 'SNAP'].some((type) => sent.has(type))) return owes('DIFF, TRUNC or SNAP', 'ACKEPOCH');
  if (!sent.has('NEWLEADER')) return owes('NEWLEADER', 'ACKEPOCH');
  // The other explanations take a position in the follower's history for the leader's transaction.
  if (!isPrefix(follower.history, term.history))
    return `${name} has ${formatHistory(follower.history)}, but its leader has ${formatHistory(term.history)}`;
  if (!sent.has('ACK NEWLEADER'))
    return follower.durableCount < term.initialCount
      ? `${name} has received NEWLEADER, but has not appended the initial history`
      : `${name} has the initial history on disk, but has not acknowledged NEWLEADER`;
  if (!term.server.isServing || follower.isServing) return undefined;
  if (!sent.has('UPTODATE')) return owes('UPTODATE', 'ACK of NEWLEADER');
  return `${name} has received UPTODATE, but does not serve`;
}

/**
 * @param count the length of the history that ends with the transaction
 * @returns undefined if the follower has acknowledged it
 */
function explainAck(follower: Server, count: number, name: string): string | undefined {
  const { id, history } = follower;
  const { proposedCount, wronglyKeptCount, ackedZxid } = connectionOf(follower) as Connection;
  if (wronglyKeptCount >= count) return `server ${id} has kept ${name}, so it owes no ACK on this connection`;
  if (history.length >= count && ackedZxid >= (history[count - 1] ?? 0n)) return undefined;
  if (proposedCount < count) return `the leader has not sent PROPOSAL(${name}) to server ${id}`;
  if (history.length < count) return `server ${id} has not appended ${name}`;
  return `server ${id} has ${name} on disk, but has not acknowledged it`;
}

function explainCommit({ follower, proposedCount, committedCount }: Connection, count: number, name: string): string {
  if (proposedCount >= count && follower.history.length < count)
    return `the leader has sent ${name} to server ${follower.id}, which has not stored it`;
  if (committedCount >= count) return `server ${follower.id} has received COMMIT(${name}), but has not delivered it`;
  const type = proposedCount < count ? 'PROPOSAL' : 'COMMIT';
  return `the leader has delivered ${name}, but has not sent its ${type} to server ${follower.id}`;
}
