import { describe, expect, test } from 'vitest';
import { InvariantViolation, invariant } from '#00-introduction/invariant.js';
import { DiskError, NetworkError } from '#00-introduction/world.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { type PeerStateDependencies, PeerStateMachine } from '#08-cluster-startup/peer-state-machine.js';
import type { Election } from '#08-cluster-startup/role.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import type { Role } from '#29-zab/member/ensemble-member.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

const TICK_MS = 1000;

const voteFor = (leader: bigint): Vote => ({
  leader: serverId(leader),
  zxid: NO_ZXID,
  peerEpoch: 0n,
  electionEpoch: 1n,
  state: 'looking',
  version: 2,
});

/** A promise with its resolve and reject functions. */
interface Deferred<T> {
  readonly promise: Promise<T>;
  resolve(value: T): void;
  reject(error: unknown): void;
}

function deferred<T>(): Deferred<T> {
  let resolve!: (value: T) => void;
  let reject!: (error: unknown) => void;
  const promise = new Promise<T>((onResolve, onReject) => {
    resolve = onResolve;
    reject = onReject;
  });
  return { promise, resolve, reject };
}

/** A state machine whose elections and roles end when the test says so. It records each event. */
class ScriptedPeer {
  readonly simulation = new Simulation({ seed: 1 });
  readonly events: string[] = [];
  pendingElection: Deferred<Vote | null> | null = null;
  pendingRole: Deferred<void> | null = null;
  readonly machine: PeerStateMachine;
  readonly mainLoop: Promise<void>;

  constructor({ id = 1n, role = 'participant' as PeerRole, parts = {} as Partial<PeerStateDependencies> } = {}) {
    this.machine = new PeerStateMachine({
      world: this.simulation.machine('server').world,
      id: serverId(id),
      role: () => role,
      createElection: () => this.createElection(),
      roles: {
        leading: (vote) => this.createRole(vote),
        following: (vote) => this.createRole(vote),
        observing: (vote) => this.createRole(vote),
      },
      tickTimeMs: TICK_MS,
      observerElectionDelayMs: 0,
      ...parts,
    });
    this.mainLoop = this.machine.run();
    this.mainLoop.catch((error: Error) => this.events.push(`ended: ${error.message}`));
  }

  /**
   * Advances the simulation.
   * @returns the events in that period
   */
  async runFor(durationMs = 0): Promise<string[]> {
    this.events.length = 0;
    await this.simulation.runFor(durationMs);
    return [...this.events];
  }

  /** Ends the election. Like Fast Leader Election, it calls `elected` before it returns the vote. */
  async elect(leader: bigint): Promise<string[]> {
    this.machine.elected(voteFor(leader));
    this.pendingElection?.resolve(this.machine.vote);
    return this.runFor();
  }

  private createElection(): Election {
    this.events.push('election created');
    let isShutDown = false;
    return {
      lookForLeader: () => {
        this.events.push('looking');
        this.pendingElection = deferred();
        if (isShutDown) this.pendingElection.resolve(null);
        return this.pendingElection.promise;
      },
      shutdown: () => {
        if (!isShutDown) this.events.push('election shut down');
        isShutDown = true;
        this.pendingElection?.resolve(null);
      },
    };
  }

  private createRole(vote: Vote): Role {
    expect(this.pendingRole).toBeNull();
    this.pendingRole = deferred();
    const { promise } = this.pendingRole;
    return {
      run: async () => {
        this.events.push(`${vote.state} under ${vote.leader}`);
        try {
          await promise;
        } finally {
          this.pendingRole = null;
          this.events.push(`stopped ${vote.state}`);
        }
      },
      stop: () => this.pendingRole?.resolve(),
    };
  }
}

describe('a peer', () => {
  test('starts by looking for a leader', async () => {
    const peer = new ScriptedPeer();
    expect(peer.events).toEqual(['election created', 'looking']);
    expect(peer.machine).toMatchObject({ state: 'looking', vote: null });
  });

  test.each<[bigint, PeerRole, bigint, PeerState]>([
    [1n, 'participant', 1n, 'leading'],
    [1n, 'participant', 2n, 'following'],
    [1n, 'observer', 2n, 'observing'],
  ])('server %s, a %s, under %s: %s', async (id, role, leader, state) => {
    const peer = new ScriptedPeer({ id, role });
    await peer.runFor();
    peer.machine.elected(voteFor(leader));
    // The state changes synchronously.
    expect(peer.machine).toMatchObject({ state, vote: { leader, state } });
    peer.pendingElection?.resolve(peer.machine.vote);
    expect(await peer.runFor()).toEqual([`${state} under ${leader}`]);
    proves('EL-07', 'PE-07');
  });

  test('returns to LOOKING when its role fails', async () => {
    const peer = new ScriptedPeer();
    await peer.runFor();
    await peer.elect(1n);
    await peer.runFor(5 * TICK_MS);
    peer.pendingRole?.reject(new Error('no quorum of followers'));
    expect(await peer.runFor()).toEqual(['stopped leading', 'looking']);
    proves('PE-08', 'ZB-15');
  });

  test('rejects an election result unless it is looking', async () => {
    const peer = new ScriptedPeer();
    await peer.runFor();
    await peer.elect(3n);
    expect(() => peer.machine.elected(voteFor(1n))).toThrow(InvariantViolation);
    expect(peer.machine.vote?.leader).toBe(3n);
  });
});

describe('a peer with short-lived roles', () => {
  /** Runs roles of the given durations and returns the backoff after each. */
  async function backoffsAfter(
    roleDurationsMs: readonly number[],
    parts: Partial<PeerStateDependencies> = {},
    role?: PeerRole,
  ) {
    const peer = new ScriptedPeer({ parts, ...(role ? { role } : {}) });
    await peer.runFor();
    const backoffsMs: number[] = [];
    for (const durationMs of roleDurationsMs) {
      await peer.elect(3n);
      await peer.runFor(durationMs);
      peer.events.length = 0;
      peer.pendingRole?.resolve();
      const endedMs = peer.simulation.nowMs;
      await peer.simulation.run({ until: () => peer.events.includes('looking'), untilMs: endedMs + 10 * TICK_MS });
      expect(peer.events).toContain('looking');
      backoffsMs.push(peer.simulation.nowMs - endedMs);
    }
    return backoffsMs;
  }

  test('backs off exponentially up to one tick, and resets after a long-lived role', async () => {
    const backoffs = await backoffsAfter([0, 0, 0, 0, 0, 0, TICK_MS, 0]);
    expect(backoffs[6]).toBe(0);
    for (const [index, limitMs] of [100, 200, 400, 800, 1000, 1000].entries())
      expect(backoffs[index]).toBeLessThan(limitMs);
    expect(backoffs[7]).toBeLessThan(100);
    expect(Math.max(...backoffs)).toBeGreaterThan(200);
  });

  test('always adds a random delay if it is an observer', async () => {
    const backoffs = await backoffsAfter(
      [5 * TICK_MS, 5 * TICK_MS, 5 * TICK_MS],
      { observerElectionDelayMs: 200 },
      'observer',
    );
    expect(Math.max(...backoffs)).toBeLessThan(200);
    expect(new Set(backoffs).size).toBe(3);
    expect(await backoffsAfter([5 * TICK_MS], { observerElectionDelayMs: 200 })).toEqual([0]);
    proves('EL-16', 'PE-09');
  });
});

describe('an election', () => {
  test('that was shut down is replaced', async () => {
    const peer = new ScriptedPeer();
    await peer.runFor();
    peer.machine.restartElection();
    expect(await peer.runFor()).toEqual(['election created', 'looking']);
    expect(await peer.elect(1n)).toEqual(['leading under 1']);
  });

  test('that fails is fatal, because no peer could reach this server', async () => {
    const peer = new ScriptedPeer();
    await peer.runFor();
    peer.pendingElection?.reject(new NetworkError('EADDRINUSE', 'the port is in use'));
    expect(await peer.runFor()).toEqual(['ended: the port is in use']);
    await peer.machine.stop();
  });
});

describe('a peer that is stopped', () => {
  test('during a role ends the role first', async () => {
    const peer = new ScriptedPeer();
    await peer.runFor();
    await peer.elect(1n);
    const stopped = peer.machine.stop().then(() => peer.events.push('stopped'));
    expect(await peer.runFor()).toEqual(['stopped leading', 'stopped']);
    await stopped;
  });

  test('during a backoff does not wait for it to elapse', async () => {
    const peer = new ScriptedPeer({ parts: { observerElectionDelayMs: 1_000_000_000 }, role: 'observer' });
    await peer.runFor();
    await peer.elect(3n);
    peer.pendingRole?.resolve();
    expect(await peer.runFor()).toEqual(['stopped observing']);
    const stopped = peer.machine.stop().then(() => peer.events.push('stopped'));
    expect(await peer.runFor()).toEqual(['stopped']);
    await stopped;
  });

  test('before it has started returns immediately', async () => {
    const parts = new ScriptedPeer();
    const idle = new PeerStateMachine({
      world: parts.simulation.machine('other').world,
      id: serverId(1n),
      role: () => 'participant',
      createElection: () => expect.unreachable(),
      roles: { leading: unexpectedRole, following: unexpectedRole, observing: unexpectedRole },
      tickTimeMs: TICK_MS,
      observerElectionDelayMs: 0,
    });
    await idle.stop();
    await idle.run();
  });
});

test.each([
  ['an invariant violation', () => invariant('leader-counts-each-ack-once', false)],
  [
    'a disk error',
    () => {
      throw new DiskError('EIO', '/data/version-2/log.1');
    },
  ],
])('%s in a role is fatal', async (_, fail) => {
  const peer = new ScriptedPeer();
  await peer.runFor();
  await peer.elect(1n);
  try {
    fail();
  } catch (error) {
    peer.pendingRole?.reject(error);
  }
  const [last, ended] = await peer.runFor();
  expect(last).toBe('stopped leading');
  expect(ended).toMatch(/^ended: (invariant violated: leader-counts-each-ack-once|EIO)/);
});

function unexpectedRole(): Role {
  throw new Error('no role was expected');
}
