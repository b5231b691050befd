import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { PeerRole, QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import {
  type Candidate,
  ElectionRound,
  NOTIFICATION_VERSION,
  shouldReply,
  totalOrderPredicate,
} from '#15-fast-leader-election/election-round.js';
import { proves } from '#tests/harness/proves.js';

const sid = (id: number): ServerId => serverId(BigInt(id));

/** Takes (epoch, zxid, ID), the order in which candidates are compared. */
const candidate = (peerEpoch: number, lastZxid: number, id: number): Candidate => ({
  leader: sid(id),
  zxid: zxid(BigInt(lastZxid)),
  peerEpoch: BigInt(peerEpoch),
});

const server = (id: number, role: PeerRole = 'participant'): QuorumServer => ({
  id: sid(id),
  addresses: [{ quorum: { host: `s${id}`, port: 2888 }, election: { host: `s${id}`, port: 3888 } }],
  clientAddress: null,
  role,
});

const ensemble = (voters: number, observers = 0, version = 0n): QuorumMaj =>
  new QuorumMaj(
    Array.from({ length: voters + observers }, (_, i) => server(i + 1, i < voters ? 'participant' : 'observer')),
    version,
  );

/** A majority verifier with the given weights, which may be zero. */
const weighted = (weights: Record<number, number>): QuorumVerifier => {
  const majority = ensemble(Object.keys(weights).length);
  return Object.assign(Object.create(majority) as QuorumVerifier, {
    weightOf: (id: ServerId) => weights[Number(id)] ?? 0,
  });
};

function voteFor(from: Candidate, electionEpoch: number, state: PeerState = 'looking'): Vote {
  return { ...from, electionEpoch: BigInt(electionEpoch), state, version: NOTIFICATION_VERSION };
}

/** The round 1 of server `id`. By default, the ensemble has three voters and the server has epoch 1 and zxid 10. */
function roundOf(id: number, verifiers: QuorumVerifier[] = [ensemble(3)], own = candidate(1, 10, id)): ElectionRound {
  return new ElectionRound({ id: sid(id), initialVote: own, verifiers }, 1n);
}

describe('the total order', () => {
  const three = [ensemble(3)];

  test('never prefers a server with zero weight', () => {
    proves('EL-01');
    const verifiers = [weighted({ 1: 1, 2: 1, 3: 0 })];
    expect(totalOrderPredicate(candidate(9, 99, 3), candidate(1, 1, 1), verifiers)).toBe(false);
    expect(totalOrderPredicate(candidate(1, 2, 2), candidate(9, 99, 3), verifiers)).toBe(false);
    expect(totalOrderPredicate(candidate(1, 2, 2), candidate(1, 1, 3), verifiers)).toBe(true);
  });

  test('accepts a server that has weight only in the proposed configuration', () => {
    const verifiers = [weighted({ 1: 1, 2: 1, 3: 1 }), ensemble(4, 0, 5n)];
    expect(totalOrderPredicate(candidate(1, 2, 4), candidate(1, 1, 1), verifiers)).toBe(true);
    proves('ED-06');
  });

  test('is strict, total and transitive', async () => {
    const any = fc.tuple(
      fc.integer({ min: 0, max: 2 }),
      fc.integer({ min: 0, max: 2 }),
      fc.integer({ min: 1, max: 3 }),
    );
    await fc.assert(
      fc.property(any, any, any, (one, two, three_) => {
        const [a, b, c] = [candidate(...one), candidate(...two), candidate(...three_)];
        const isBetter = (x: Candidate, y: Candidate) => totalOrderPredicate(x, y, three);
        const isSame = `${one}` === `${two}`;
        expect(isBetter(a, b) !== isBetter(b, a)).toBe(!isSame);
        if (isBetter(a, b) && isBetter(b, c)) expect(isBetter(a, c)).toBe(true);
      }),
    );
  });

  test('ranks the placeholder candidate of an observer below every server', () => {
    const placeholder = { leader: serverId(-(2n ** 63n)), zxid: zxid(-(2n ** 63n)), peerEpoch: -(2n ** 63n) };
    expect(totalOrderPredicate(candidate(0, 0, 1), placeholder, three)).toBe(true);
    expect(totalOrderPredicate(placeholder, candidate(0, 0, 1), three)).toBe(false);
  });
});

describe('a vote from a looking server', () => {
  test('initially names the server itself', () => {
    const round = roundOf(2);
    expect(round.vote).toEqual(voteFor(candidate(1, 10, 2), 1));
    expect([...round.votes]).toEqual([[sid(2), voteFor(candidate(1, 10, 2), 1)]]);
    proves('ED-05');
  });

  test('is adopted and broadcast if it is better', () => {
    proves('EL-05');
    const round = roundOf(2);
    expect(round.onLookingNotification(sid(1), voteFor(candidate(1, 10, 1), 1))).toBe(false);
    expect(round.proposal).toEqual(candidate(1, 10, 2));
    expect(round.onLookingNotification(sid(3), voteFor(candidate(1, 10, 3), 1))).toBe(true);
    expect(round.vote).toEqual(voteFor(candidate(1, 10, 3), 1));
    expect([...round.votes.keys()]).toEqual([sid(2), sid(1), sid(3)]);
    expect(round.votes.get(sid(2))).toEqual(round.vote);
    // A duplicate changes nothing.
    expect(round.onLookingNotification(sid(3), voteFor(candidate(1, 10, 3), 1))).toBe(false);
  });

  test('counts only if both sender and candidate are voters', () => {
    proves('EL-12');
    const round = roundOf(2, [ensemble(3, 1)]);
    for (const sender of [4, 9, -1]) {
      expect(round.onLookingNotification(sid(sender), voteFor(candidate(1, 99, 3), 7))).toBe(false);
      expect(round.onEstablishedNotification(sid(sender), voteFor(candidate(1, 99, 3), 1, 'following'))).toBeNull();
    }
    for (const leader of [4, 9, -1]) {
      expect(round.onLookingNotification(sid(1), voteFor(candidate(1, 99, leader), 7))).toBe(false);
      expect(round.onEstablishedNotification(sid(1), voteFor(candidate(1, 99, leader), 1, 'following'))).toBeNull();
    }
    expect([...round.votes.keys()]).toEqual([sid(2)]);
    expect(round.outOfElection.size).toBe(0);
    expect(round.electionEpoch).toBe(1n);
  });

  test('counts if its sender is a voter only in the proposed configuration', () => {
    const round = roundOf(2, [ensemble(3), ensemble(4, 0, 9n)]);
    expect(round.onLookingNotification(sid(4), voteFor(candidate(1, 11, 4), 1))).toBe(true);
  });

  test('is adopted by an observer, whose own vote is not counted', () => {
    const round = roundOf(4, [ensemble(3, 1)], candidate(-1, -1, -9));
    expect(round.votes.size).toBe(0);
    expect(round.onLookingNotification(sid(1), voteFor(candidate(0, 0, 1), 1))).toBe(true);
    expect(round.vote).toEqual(voteFor(candidate(0, 0, 1), 1));
    expect([...round.votes.keys()]).toEqual([sid(1)]);
  });
});

describe('the finalize wait', () => {
  test('is not extended by votes that change nothing', () => {
    const round = roundOf(3, [ensemble(5)]);
    for (const id of [1, 2]) round.onLookingNotification(sid(id), voteFor(candidate(1, 10, 3), 1));
    expect(round.remainingWaitMs(0)).toBe(200);
    round.onLookingNotification(sid(4), voteFor(candidate(1, 9, 4), 1));
    round.onLookingNotification(sid(1), voteFor(candidate(1, 10, 3), 1));
    expect(round.remainingWaitMs(150)).toBe(50);
    proves('ED-02');
  });

  test('restarts after a better vote', () => {
    proves('EL-06');
    const round = roundOf(1, [ensemble(5)]);
    for (const id of [2, 3]) round.onLookingNotification(sid(id), voteFor(candidate(1, 10, 3), 1));
    expect(round.remainingWaitMs(0)).toBe(200);
    round.onLookingNotification(sid(5), voteFor(candidate(1, 10, 5), 1));
    expect(round.remainingWaitMs(100)).toBeNull();
    for (const id of [2, 3]) round.onLookingNotification(sid(id), voteFor(candidate(1, 10, 5), 1));
    expect(round.remainingWaitMs(190)).toBe(200);
    expect(round.remainingWaitMs(389)).toBe(1);
    expect(round.remainingWaitMs(390)).toBe(0);
  });

  test('restarts for the same candidate in a later round', () => {
    const round = roundOf(3);
    round.onLookingNotification(sid(1), voteFor(candidate(1, 10, 3), 1));
    expect(round.remainingWaitMs(0)).toBe(200);
    round.onLookingNotification(sid(2), voteFor(candidate(1, 10, 3), 2));
    expect(round.remainingWaitMs(100)).toBe(200);
    expect(round.remainingWaitMs(250)).toBe(50);
  });

  test('restarts if the quorum was lost in between', () => {
    const round = roundOf(3);
    round.onLookingNotification(sid(1), voteFor(candidate(1, 10, 3), 1));
    expect(round.remainingWaitMs(0)).toBe(200);
    // Server 1 follows another leader, which replaces its earlier vote.
    round.onEstablishedNotification(sid(1), voteFor(candidate(2, 0, 2), 1, 'following'));
    expect(round.remainingWaitMs(100)).toBeNull();
    round.onLookingNotification(sid(1), voteFor(candidate(1, 10, 3), 1));
    expect(round.remainingWaitMs(150)).toBe(200);
  });

  test('also applies in an ensemble of one', () => {
    const round = roundOf(1, [ensemble(1)]);
    expect(round.remainingWaitMs(0)).toBe(200);
    expect(round.remainingWaitMs(200)).toBe(0);
  });
});

describe('a vote from a following or leading server', () => {
  const leader = candidate(1, 10, 3);

  test('is accepted if a quorum agrees and the leader confirms it', () => {
    proves('EL-08', 'EL-09');
    const round = roundOf(1, [ensemble(5)], candidate(1, 12, 1));
    expect(round.onEstablishedNotification(sid(2), voteFor(leader, 7, 'following'))).toBeNull();
    expect(round.onEstablishedNotification(sid(4), voteFor(leader, 7, 'following'))).toBeNull();
    expect(round.electionEpoch).toBe(1n);
    const leaderVote = voteFor(leader, 7, 'leading');
    expect(round.onEstablishedNotification(sid(3), leaderVote)).toEqual(leaderVote);
    expect(round.electionEpoch).toBe(7n);
  });

  test('is not accepted without the leader, however many followers agree', () => {
    proves('EL-09');
    const round = roundOf(1, [ensemble(5)]);
    for (const id of [2, 4, 5, 3]) {
      expect(round.onEstablishedNotification(sid(id), voteFor(leader, 7, 'following'))).toBeNull();
    }
  });

  test('is counted with votes for the same leader from other rounds', () => {
    proves('EL-08', 'EL-10');
    const round = roundOf(1, [ensemble(3)]);
    round.onEstablishedNotification(sid(2), voteFor({ ...leader, zxid: zxid(4n) }, 6, 'following'));
    expect(round.onEstablishedNotification(sid(3), voteFor(leader, 7, 'leading'))).not.toBeNull();
  });

  test('is not counted with votes from another epoch', () => {
    proves('EL-10');
    const round = roundOf(1);
    round.onEstablishedNotification(sid(2), voteFor({ ...leader, peerEpoch: 2n }, 6, 'following'));
    expect(round.onEstablishedNotification(sid(3), voteFor(leader, 7, 'leading'))).toBeNull();
  });

  test('is replaced by the next vote from the same server', () => {
    const round = roundOf(1, [ensemble(5)]);
    round.onEstablishedNotification(sid(2), voteFor(leader, 7, 'following'));
    round.onEstablishedNotification(sid(3), voteFor(leader, 7, 'leading'));
    round.onEstablishedNotification(sid(2), voteFor(candidate(1, 10, 4), 8, 'following'));
    expect(round.onEstablishedNotification(sid(5), voteFor(leader, 7, 'following'))).toBeNull();
    expect(round.onEstablishedNotification(sid(4), voteFor(leader, 7, 'following'))).not.toBeNull();
  });
});

describe('a reply', () => {
  const ownState = (state: PeerState, round: number) => ({ state, electionEpoch: BigInt(round) });
  const received = (state: PeerState, round: number) => voteFor(candidate(1, 10, 2), round, state);

  test('is sent to every looking server by a server that is not looking', () => {
    proves('EL-11');
    for (const state of ['following', 'leading', 'observing'] as const) {
      for (const round of [1, 5, 9])
        expect(shouldReply(ownState(state, 5), received('looking', round), true)).toBe(true);
    }
  });

  test('is sent to a voter in an earlier round', () => {
    proves('EL-05');
    expect(shouldReply(ownState('looking', 5), received('looking', 4), true)).toBe(true);
    expect(shouldReply(ownState('looking', 5), received('looking', 5), true)).toBe(false);
    expect(shouldReply(ownState('looking', 5), received('looking', 6), true)).toBe(false);
  });

  test('is sent to a non-voter, unless both are looking and its round is later', () => {
    proves('EL-12');
    expect(shouldReply(ownState('looking', 5), received('looking', 5), false)).toBe(true);
    expect(shouldReply(ownState('looking', 5), received('looking', 4), false)).toBe(true);
    expect(shouldReply(ownState('looking', 5), received('looking', 6), false)).toBe(false);
    expect(shouldReply(ownState('leading', 5), received('looking', 6), false)).toBe(true);
  });

  test('is never sent to a server that is not looking, which prevents an endless exchange', () => {
    for (const state of ['following', 'leading', 'observing'] as const) {
      expect(shouldReply(ownState('looking', 5), received(state, 4), true)).toBe(false);
      expect(shouldReply(ownState('following', 5), received(state, 4), false)).toBe(false);
    }
  });
});
