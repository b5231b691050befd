/** Unit tests of `FastLeaderElection`, with fake connections through which the test plays the other servers. */
import type { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import { ExtendedElection } from '#15-fast-leader-election/extensions/extended-election.js';
import type { FastLeaderElection } from '#15-fast-leader-election/fast-leader-election.js';
import { decodeNotification, encodeNotification } from '#15-fast-leader-election/notification.js';
import type { ElectingPeer } from '#15-fast-leader-election/peer/electing-peer.js';
import type { ElectionConnections } from '#15-fast-leader-election/quorum-cnx-manager.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

const sid = (id: number): ServerId => serverId(BigInt(id));

function ensemble(voters: number, observers = 0, version = 0n): QuorumMaj {
  const servers = Array.from({ length: voters + observers }, (_, index) => ({
    id: sid(index + 1),
    addresses: [{ quorum: { host: `s${index + 1}`, port: 2888 }, election: { host: `s${index + 1}`, port: 3888 } }],
    clientAddress: null,
    role: index < voters ? ('participant' as const) : ('observer' as const),
  }));
  return new QuorumMaj(servers, version);
}

interface PeerOptions {
  readonly id?: number;
  readonly role?: PeerRole;
  readonly verifier?: QuorumVerifier;
  readonly lastSeenVerifier?: QuorumVerifier;
  readonly lastZxid?: Zxid;
  readonly lastRound?: bigint;
}

/** An election with a fake peer and fake connections. */
class Fixture implements ElectingPeer, ElectionConnections {
  readonly simulation = new Simulation({ seed: 1 });
  readonly id: ServerId;
  readonly role: PeerRole;
  readonly membership: ElectingPeer['membership'];
  readonly election: FastLeaderElection;
  readonly sent: {
    readonly to: ServerId;
    readonly atMs: number;
    readonly vote: Vote;
    readonly config: string | null;
  }[] = [];
  readonly looking: ServerId[] = [];
  readonly configs: string[] = [];
  currentVote: Vote | null = null;
  readonly stepDown = { hasLostQuorum: false };
  readonly disconnected = new Set<ServerId>();
  connectAlls = 0;
  hasDelivered = true;
  isHalted = false;
  lastZxid: Zxid;

  constructor(options: PeerOptions = {}) {
    this.id = sid(options.id ?? 2);
    this.role = options.role ?? 'participant';
    this.membership = { committed: options.verifier ?? ensemble(3), proposed: options.lastSeenVerifier ?? null };
    this.lastZxid = options.lastZxid ?? zxid(0x1_0000_000an);
    const { world } = this.simulation.machine('me');
    this.election = new ExtendedElection(world, this, () => this, { lastRound: options.lastRound ?? 0n });
  }

  // ElectingPeer
  initialVoteZxid = (): Zxid => this.lastZxid;
  currentEpoch = (): bigint => 1n;
  elected(vote: Vote): void {
    this.currentVote = vote;
  }
  onVoterLooking(id: ServerId): void {
    this.looking.push(id);
  }
  processNewerConfig(config: string): void {
    this.configs.push(config);
  }

  // ElectionConnections
  listen = (): Promise<void> => Promise.resolve();
  send(to: ServerId, message: Buffer): void {
    const { vote, config } = decodeNotification(message);
    this.sent.push({ to, atMs: this.simulation.nowMs, vote, config });
  }
  connectAll(): void {
    this.connectAlls++;
  }
  disconnect = (): void => {};
  isConnectedTo = (id: ServerId): boolean => !this.disconnected.has(id);
  haveDelivered = (): boolean => this.hasDelivered;
  halt(): void {
    this.isHalted = true;
  }

  // Test controls
  lookForLeader(): Promise<Vote | null> {
    this.currentVote = null;
    return this.election.lookForLeader();
  }

  /** Delivers a notification from another server. */
  receive(from: number, vote: Partial<Vote> & { readonly leader: ServerId }, config = ''): void {
    const defaults = { zxid: this.lastZxid, peerEpoch: 1n, electionEpoch: 1n, state: 'looking' as const, version: 2 };
    this.election.received(sid(from), encodeNotification({ vote: { ...defaults, ...vote }, config }));
  }

  /** Returns the notifications sent since the last call, as `recipient:leader`. */
  takeSent(): string[] {
    return this.sent.splice(0).map(({ to, vote }) => `${to}:${vote.leader}`);
  }
}

describe('lookForLeader', () => {
  test('starts a round and sends a vote for this server to all other voters', () => {
    proves('EL-02', 'EL-03', 'QC-10');
    const peer = new Fixture({ verifier: ensemble(3, 1) });
    void peer.lookForLeader();
    expect(peer.election.logicalClock).toBe(1n);
    const vote = { leader: 2n, zxid: 0x1_0000_000an, peerEpoch: 1n, electionEpoch: 1n, state: 'looking', version: 2 };
    const config = peer.membership.committed.toText();
    expect(peer.sent).toEqual([1, 3].map((to) => ({ to: sid(to), atMs: 0, vote, config })));
  });

  test('also notifies the voters of a newer proposed configuration', () => {
    proves('EL-03');
    const peer = new Fixture({ verifier: ensemble(3), lastSeenVerifier: ensemble(5, 0, 7n) });
    void peer.lookForLeader();
    expect(peer.takeSent()).toEqual(['1:2', '3:2', '4:2', '5:2']);
    const older = new Fixture({ verifier: ensemble(3, 0, 8n), lastSeenVerifier: ensemble(5, 0, 7n) });
    void older.lookForLeader();
    expect(older.takeSent()).toEqual(['1:2', '3:2']);
  });

  test('on a joining server votes for no candidate, unless that server is the most up to date', async () => {
    const newcomer = { id: 4, verifier: ensemble(3), lastSeenVerifier: ensemble(5, 0, 7n) };
    const peer = new Fixture(newcomer);
    void peer.lookForLeader();
    expect(new Set(peer.sent.splice(0).map(({ vote }) => vote.leader))).toEqual(new Set([-(2n ** 63n)]));
    await peer.simulation.runFor(1000);
    expect(peer.takeSent().every((said) => !said.endsWith(':4'))).toBe(true);
    peer.receive(1, { leader: sid(3), zxid: zxid(0x1_0000_0009n) });
    await peer.simulation.runFor(2000);
    expect(peer.takeSent()).toEqual(expect.arrayContaining(['1:4', '2:4', '3:4', '5:4']));
    expect(peer.election.logicalClock).toBe(2n);

    const other = new Fixture(newcomer);
    void other.lookForLeader();
    other.receive(1, { leader: sid(3) });
    await other.simulation.runFor(2000);
    expect(other.takeSent().at(-1)).toMatch(/:3$/);
  });

  test('on an observer votes for no candidate', () => {
    proves('EL-02', 'EL-16');
    const peer = new Fixture({ id: 4, role: 'observer', verifier: ensemble(3, 1) });
    void peer.lookForLeader();
    expect(peer.takeSent()).toEqual([1, 2, 3].map((to) => `${to}:${-(2n ** 63n)}`));
  });

  test('sets the state and vote, and resolves its promise', async () => {
    proves('EL-06', 'EL-07');
    const peer = new Fixture({ id: 3 });
    const end = peer.lookForLeader();
    peer.receive(1, { leader: sid(3) });
    await peer.simulation.runFor(199);
    expect(peer.currentVote).toBeNull();
    await peer.simulation.runFor(2);
    expect(peer.currentVote).toMatchObject({ leader: 3n, state: 'leading', electionEpoch: 1n });
    expect(await end).toBe(peer.currentVote);
    expect(peer.election.round).toBeNull();
  });

  test.each<[PeerRole, number, PeerState]>([
    ['participant', 2, 'following'],
    ['observer', 4, 'observing'],
  ])('puts the %s with ID %i into the state %s', async (role, id, state) => {
    proves('EL-07');
    const peer = new Fixture({ id, role, verifier: ensemble(3, 1) });
    void peer.lookForLeader();
    for (const from of [1, 3]) peer.receive(from, { leader: sid(3), state: from === 3 ? 'leading' : 'following' });
    expect(peer.currentVote).toMatchObject({ leader: 3n, state });
  });

  test('replies in the current format even if it learned the leader from an older one', async () => {
    proves('NF-6');
    const peer = new Fixture();
    void peer.lookForLeader();
    for (const from of [1, 3]) {
      peer.receive(from, { leader: sid(3), state: from === 3 ? 'leading' : 'following', version: 0 });
    }
    peer.sent.splice(0);
    peer.receive(1, { leader: sid(1) });
    expect(peer.sent).toMatchObject([
      { to: 1n, vote: { leader: 3n, version: 2 }, config: peer.membership.committed.toText() },
    ]);
  });

  test('starts one round after the previous election', async () => {
    proves('EL-03');
    const peer = new Fixture();
    void peer.lookForLeader();
    for (const from of [1, 3]) {
      peer.receive(from, { leader: sid(3), electionEpoch: 7n, state: from === 3 ? 'leading' : 'following' });
    }
    expect(peer.election.logicalClock).toBe(7n);
    void peer.lookForLeader();
    expect(peer.election.logicalClock).toBe(8n);
  });

  test('wraps around after the maximum round number', () => {
    const peer = new Fixture({ lastRound: 2n ** 63n - 1n });
    void peer.lookForLeader();
    expect(peer.sent[0]?.vote.electionEpoch).toBe(-(2n ** 63n));
  });

  test('resolves to null when the election is shut down', async () => {
    const peer = new Fixture();
    const end = peer.lookForLeader();
    peer.election.shutdown();
    expect([await end, peer.isHalted, peer.currentVote]).toEqual([null, true, null]);
    peer.takeSent();
    peer.receive(1, { leader: sid(3), electionEpoch: 5n });
    await peer.simulation.runFor(1000);
    expect(peer.takeSent()).toEqual([]);
    expect(await peer.lookForLeader()).toBeNull();
  });
});

describe('the notification timeout', () => {
  test('resends the vote after 200, 400, 800 … ms, up to 60 s', async () => {
    proves('EL-04');
    const peer = new Fixture({ verifier: ensemble(5) });
    void peer.lookForLeader();
    await peer.simulation.runFor(300_000);
    const times = [...new Set(peer.sent.map(({ atMs }) => atMs))];
    const intervalsMs = times.slice(1).map((timeMs, index) => timeMs - (times[index] as number));
    expect(intervalsMs.slice(0, 11)).toEqual([200, 400, 800, 1600, 3200, 6400, 12_800, 25_600, 51_200, 60_000, 60_000]);
    expect(peer.sent).toHaveLength(4 * times.length);
  });

  test('only reconnects if no notification could be delivered', async () => {
    proves('EL-04');
    const peer = new Fixture();
    void peer.lookForLeader();
    peer.takeSent();
    peer.hasDelivered = false;
    await peer.simulation.runFor(650);
    expect([peer.takeSent(), peer.connectAlls]).toEqual([[], 2]);
  });

  test('restarts on a notification from a voter, but not from an observer', async () => {
    proves('EL-04');
    const peer = new Fixture({ verifier: ensemble(5, 1) });
    void peer.lookForLeader();
    peer.takeSent();
    for (const _ of [1, 2, 3, 4]) {
      await peer.simulation.runFor(150);
      peer.receive(1, { leader: sid(1), zxid: zxid(1n) });
    }
    expect(peer.takeSent()).toEqual([]);
    for (const _ of [1, 2]) {
      await peer.simulation.runFor(150);
      peer.receive(6, { leader: sid(1), zxid: zxid(1n), electionEpoch: 9n });
    }
    expect(peer.takeSent()).toHaveLength(4);
  });

  test('resets to the minimum when a new voter appears', async () => {
    proves('EL-04', 'ED-01');
    const peer = new Fixture({ verifier: ensemble(5) });
    void peer.lookForLeader();
    await peer.simulation.runFor(20_000);
    peer.takeSent();
    peer.receive(1, { leader: sid(1) });
    await peer.simulation.runFor(201);
    expect(peer.takeSent()).toHaveLength(4);
    await peer.simulation.runFor(401);
    peer.takeSent();
    // A duplicate does not reset it.
    peer.receive(1, { leader: sid(1) });
    await peer.simulation.runFor(700);
    expect(peer.takeSent()).toHaveLength(0);
  });
});

describe('a vote', () => {
  test('is adopted and broadcast if it is better', () => {
    proves('EL-05');
    const peer = new Fixture();
    void peer.lookForLeader();
    peer.takeSent();
    peer.receive(1, { leader: sid(1) });
    expect(peer.takeSent()).toEqual([]);
    peer.receive(3, { leader: sid(3) });
    expect(peer.takeSent()).toEqual(['1:3', '3:3']);
  });

  test('is ignored if the zxid of either side is unknown', () => {
    proves('EL-05');
    const peer = new Fixture();
    void peer.lookForLeader();
    peer.takeSent();
    peer.receive(3, { leader: sid(3), zxid: zxid(-1n), peerEpoch: 9n });
    expect(peer.takeSent()).toEqual([]);
    peer.lastZxid = zxid(-1n);
    peer.receive(3, { leader: sid(3), zxid: zxid(0x1_0000_00ffn) });
    expect(peer.takeSent()).toEqual([]);
  });

  test('is resent to a server that was still following when it first received it', () => {
    const peer = new Fixture();
    void peer.lookForLeader();
    peer.receive(1, { leader: sid(3), electionEpoch: 0n, state: 'following' });
    peer.takeSent();
    peer.receive(1, { leader: sid(1) });
    expect(peer.takeSent()).toEqual(['1:2']);
    peer.receive(1, { leader: sid(1) });
    expect(peer.takeSent()).toEqual([]);
  });

  test('from an observer gets a reply but is not counted', () => {
    proves('EL-12', 'ED-04');
    const peer = new Fixture({ verifier: ensemble(3, 1) });
    void peer.lookForLeader();
    peer.takeSent();
    peer.receive(4, { leader: sid(3), peerEpoch: 9n });
    expect(peer.takeSent()).toEqual(['4:2']);
    expect(peer.election.round?.votes.has(sid(4))).toBe(false);
  });

  test('in the OBSERVING state is ignored', () => {
    const peer = new Fixture();
    void peer.lookForLeader();
    peer.takeSent();
    for (const from of [1, 3]) peer.receive(from, { leader: sid(3), state: 'observing' });
    expect([peer.takeSent(), peer.currentVote, peer.election.round?.votes.size]).toEqual([[], null, 1]);
  });

  test('that is malformed is dropped', () => {
    proves('NF-8');
    const peer = new Fixture();
    void peer.lookForLeader();
    peer.takeSent();
    const message = encodeNotification({ vote: { ...peer.election.round?.vote } as Vote, config: 'x' });
    for (let sizeBytes = 0; sizeBytes < message.length; sizeBytes++) {
      if (sizeBytes !== 28 && sizeBytes !== 40) peer.election.received(sid(1), message.subarray(0, sizeBytes));
    }
    expect([peer.takeSent(), peer.election.round?.votes.size]).toEqual([[], 1]);
    const { logEntries } = peer.simulation.machine('me');
    expect(logEntries.at(-1)?.message).toBe('dropping a malformed notification from server 1');
  });
});

describe('the finalize wait', () => {
  const FOR_4 = { leader: sid(4), electionEpoch: 2n };

  /** Server 2 of five, which followed server 5 and is now looking in round 2. */
  function formerFollower(): Fixture {
    const peer = new Fixture({ verifier: ensemble(5) });
    void peer.lookForLeader();
    for (const from of [3, 4, 5]) peer.receive(from, { leader: sid(5), state: from === 5 ? 'leading' : 'following' });
    void peer.lookForLeader();
    return peer;
  }

  test('ends when the former leader is disconnected and all other voters agree', () => {
    proves('ED-16');
    const peer = formerFollower();
    peer.disconnected.add(sid(5));
    for (const from of [3, 4]) peer.receive(from, FOR_4);
    peer.receive(1, { ...FOR_4, leader: sid(1) });
    expect(peer.currentVote).toBeNull();
    peer.receive(1, FOR_4);
    expect(peer.currentVote).toMatchObject({ leader: 4n, state: 'following' });
  });

  test.each([
    { reason: 'the former leader is connected', disconnected: [], voters: [1, 3, 4], leader: 4 },
    { reason: 'another voter is down too', disconnected: [1, 5], voters: [3, 4], leader: 4 },
    { reason: 'the candidate is the former leader', disconnected: [5], voters: [1, 3, 4], leader: 5 },
  ])('runs in full if $reason', async ({ disconnected, voters, leader }) => {
    proves('ED-16');
    const peer = formerFollower();
    for (const id of disconnected) peer.disconnected.add(sid(id));
    for (const from of voters) peer.receive(from, { ...FOR_4, leader: sid(leader) });
    await peer.simulation.runFor(199);
    expect(peer.currentVote).toBeNull();
    await peer.simulation.runFor(2);
    expect(peer.currentVote?.leader).toBe(sid(leader));
  });

  test('runs in full at startup', () => {
    const peer = new Fixture();
    peer.disconnected.add(sid(3));
    void peer.lookForLeader();
    peer.receive(1, { leader: sid(2) });
    expect(peer.currentVote).toBeNull();
  });

  test('is no substitute for a quorum', () => {
    const peer = new Fixture({ id: 1, verifier: ensemble(2) });
    void peer.lookForLeader();
    peer.receive(2, { leader: sid(2) });
    peer.receive(2, { leader: sid(2), state: 'leading' });
    expect(peer.currentVote?.state).toBe('following');
    peer.disconnected.add(sid(2));
    void peer.lookForLeader();
    expect(peer.currentVote).toBeNull();
  });
});

describe('a leader that lost its quorum', () => {
  function probingPeer() {
    const peer = new Fixture({ id: 3, verifier: ensemble(3, 1), lastRound: 1n });
    peer.stepDown.hasLostQuorum = true;
    void peer.lookForLeader();
    return { peer, takeRounds: () => peer.sent.splice(0).map(({ vote }) => vote.electionEpoch) };
  }

  test('sends only probes until it hears from a looking voter', async () => {
    proves('ED-15');
    const { peer, takeRounds } = probingPeer();
    peer.receive(4, { leader: sid(1), electionEpoch: 9n });
    peer.receive(2, { leader: sid(3), state: 'following' });
    await peer.simulation.runFor(100_000);
    expect(new Set(takeRounds())).toEqual(new Set([0n]));
    peer.receive(1, { leader: sid(1), electionEpoch: 2n });
    expect(takeRounds()).toEqual([2n, 2n]);
    peer.receive(1, { leader: sid(3), electionEpoch: 2n });
    await peer.simulation.runFor(201);
    expect(peer.currentVote?.state).toBe('leading');
  });

  test('gets a reply to its probe, which is not counted', () => {
    proves('ED-15');
    const probe = probingPeer().peer.sent[0]?.vote as Vote;
    const other = new Fixture();
    void other.lookForLeader();
    other.takeSent();
    other.receive(3, probe);
    expect([other.takeSent(), other.election.round?.votes.has(sid(3))]).toEqual([['3:2'], false]);
  });

  test('joins its successor without having voted', () => {
    const { peer, takeRounds } = probingPeer();
    peer.receive(1, { leader: sid(2), electionEpoch: 2n, state: 'following' });
    peer.receive(2, { leader: sid(2), electionEpoch: 2n, state: 'leading' });
    expect([takeRounds(), peer.currentVote?.state]).toEqual([[0n, 0n], 'following']);
  });
});

describe('a reply', () => {
  test('tells a looking server the leader and the round in which it was elected', async () => {
    proves('EL-11');
    const peer = new Fixture({ id: 3 });
    void peer.lookForLeader();
    peer.receive(1, { leader: sid(3) });
    await peer.simulation.runFor(300);
    peer.takeSent();
    peer.currentVote = { ...(peer.currentVote as Vote), peerEpoch: 2n };
    peer.receive(2, { leader: sid(2), electionEpoch: 9n });
    expect(peer.sent).toMatchObject([
      { to: 2n, vote: { leader: 3n, state: 'leading', electionEpoch: 1n, peerEpoch: 2n } },
    ]);
    peer.receive(1, { leader: sid(1), electionEpoch: 9n });
    expect(peer.looking).toEqual([sid(1)]);
    peer.takeSent();
    peer.receive(2, { leader: sid(3), electionEpoch: 9n, state: 'following' });
    expect([peer.takeSent(), peer.looking]).toEqual([[], [sid(1)]]);
  });

  test('tells a server in an earlier round the current round', () => {
    proves('EL-05');
    const peer = new Fixture({ lastRound: 4n });
    void peer.lookForLeader();
    peer.takeSent();
    peer.receive(1, { leader: sid(1), electionEpoch: 4n });
    expect(peer.sent).toMatchObject([{ to: 1n, vote: { leader: 2n, electionEpoch: 5n, state: 'looking' } }]);
  });

  test('is not sent by an observer', () => {
    const peer = new Fixture({ id: 4, role: 'observer', verifier: ensemble(3, 1), lastRound: 4n });
    void peer.lookForLeader();
    peer.takeSent();
    peer.receive(1, { leader: sid(1), electionEpoch: 4n });
    expect(peer.takeSent()).toEqual([]);
    for (const from of [1, 3]) peer.receive(from, { leader: sid(3), state: from === 3 ? 'leading' : 'following' });
    expect(peer.currentVote?.state).toBe('observing');
    peer.receive(1, { leader: sid(1), electionEpoch: 4n });
    expect(peer.takeSent()).toEqual([]);
  });
});

describe('a newer configuration', () => {
  test('is passed to the peer only while it is looking', async () => {
    proves('EL-13');
    const peer = new Fixture({ verifier: ensemble(3, 0, 0x10n) });
    void peer.lookForLeader();
    for (const version of ['f', '10', '11']) peer.receive(1, { leader: sid(1) }, `server.1=a:1:2\nversion=${version}`);
    expect(peer.configs).toEqual(['server.1=a:1:2\nversion=11']);
    await peer.simulation.runFor(400);
    expect(peer.currentVote).toBeNull();
    peer.receive(3, { leader: sid(2), state: 'following' });
    peer.receive(1, { leader: sid(2), state: 'following' });
    await peer.simulation.runFor(400);
    expect(peer.currentVote?.state).toBe('leading');
    peer.receive(1, { leader: sid(1) }, 'version=12');
    expect(peer.configs).toHaveLength(1);
  });

  test('can shut down the election immediately', async () => {
    proves('EL-13');
    const peer = new Fixture();
    const end = peer.lookForLeader();
    peer.takeSent();
    peer.processNewerConfig = () => peer.election.shutdown();
    peer.receive(3, { leader: sid(3) }, 'version=1');
    expect([await end, peer.takeSent()]).toEqual([null, []]);
  });
});
