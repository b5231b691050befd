import { describe, expect, test } from 'vitest';
import { InvariantViolation, invariant } from '#00-introduction/invariant.js';
import { DiskError, NetworkError } from '#00-introduction/world.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { type PeerStateDependencies, PeerStateMachine } from '#08-cluster-startup/peer-state-machine.js';
import type { Election, Role } from '#08-cluster-startup/role.js';
import type { PeerRole } from '#14-leader-election/quorum-server.js';
import { serverId } from '#14-leader-election/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#testing/harness/proves.js';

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
interface Open<T> {
  readonly promise: Promise<T>;
  resolve(value: T): void;
  reject(error: unknown): void;
}

function open<T>(): Open<T> {
  let resolve!: (value: T) => void;
  let reject!: (error: unknown) => void;
  const promise = new Promise<T>((onResolve, onReject) => {
    resolve = onResolve;
    reject = onReject;
  });
  return { promise, resolve, reject };
}

/** A state machine whose elections and roles end when the test says so. It records each event. */
class Scripted {
  readonly simulation = new Simulation({ seed: 1 });
  readonly happened: string[] = [];
  search: Open<Vote | null> | null = null;
  act: Open<void> | null = null;
  readonly machine: PeerStateMachine;
  readonly life: Promise<void>;

  constructor({ id = 1n, role = 'participant' as PeerRole, parts = {} as Partial<PeerStateDependencies> } = {}) {
    this.machine = new PeerStateMachine({
      world: this.simulation.machine('server').world,
      id: serverId(id),
      role: () => role,
      createElection: () => this.makeElection(),
      roles: {
        leading: (vote) => this.begin(vote),
        following: (vote) => this.begin(vote),
        observing: (vote) => this.begin(vote),
      },
      tickTimeMs: TICK_MS,
      observerElectionDelayMs: 0,
      ...parts,
    });
    this.life = this.machine.run();
    this.life.catch((error: Error) => this.happened.push(`ended: ${error.message}`));
  }

  /**
   * Advances the simulation.
   * @returns the events in that period
   */
  async runFor(forMs = 0): Promise<string[]> {
    this.happened.length = 0;
    await this.simulation.runFor(forMs);
    return [...this.happened];
  }

  /** Ends the election. Like Fast Leader Election, it calls `elected` before it returns the vote. */
  async elect(leader: bigint): Promise<string[]> {
    this.machine.elected(voteFor(leader));
    this.search?.resolve(this.machine.vote);
    return this.runFor();
  }

  private makeElection(): Election {
    this.happened.push('election created');
    let isShut = false;
    return {
      lookForLeader: () => {
        this.happened.push('looking');
        this.search = open();
        if (isShut) this.search.resolve(null);
        return this.search.promise;
      },
      shutdown: () => {
        if (!isShut) this.happened.push('election shut down');
        isShut = true;
        this.search?.resolve(null);
      },
    };
  }

  private begin(vote: Vote): Role {
    expect(this.act).toBeNull();
    this.act = open();
    const { promise } = this.act;
    return {
      run: async () => {
        this.happened.push(`${vote.state} under ${vote.leader}`);
        try {
          await promise;
        } finally {
          this.act = null;
          this.happened.push(`stopped ${vote.state}`);
        }
      },
      stop: () => this.act?.resolve(),
    };
  }
}

describe('a peer', () => {
  test('starts by looking for a leader', async () => {
    const peer = new Scripted();
    expect(peer.happened).toEqual(['election created', 'looking']);
    expect(peer.machine).toMatchObject({ state: 'looking', vote: null });
  });

  test.each<[bigint, PeerRole, bigint, PeerState]>([
    [1n, 'participant', 1n, 'leading'],
    [1n, 'participant', 2n, 'following'],
    [1n, 'observer', 2n, 'observing'],
  ])('server %s, a %s, under %s: %s', async (id, role, leader, state) => {
    const peer = new Scripted({ id, role });
    await peer.runFor();
    peer.machine.elected(voteFor(leader));
    // The state changes synchronously.
    expect(peer.machine).toMatchObject({ state, vote: { leader, state } });
    peer.search?.resolve(peer.machine.vote);
    expect(await peer.runFor()).toEqual([`${state} under ${leader}`]);
    proves('EL-07', 'PE-07');
  });

  test('accepts the result of an election that does not call elected', async () => {
    const peer = new Scripted();
    await peer.runFor();
    peer.search?.resolve(voteFor(3n));
    expect(await peer.runFor()).toEqual(['following under 3']);
    expect(peer.machine.state).toBe('following');
  });

  test('reuses its election when its role ends', async () => {
    const peer = new Scripted();
    await peer.runFor();
    await peer.elect(3n);
    await peer.runFor(5 * TICK_MS);
    peer.act?.resolve();
    expect(await peer.runFor()).toEqual(['stopped following', 'looking']);
    expect(peer.machine).toMatchObject({ state: 'looking', vote: null });
    expect(await peer.elect(1n)).toEqual(['leading under 1']);
    proves('PE-08', 'ZB-15');
  });

  test('returns to LOOKING when its role fails', async () => {
    const peer = new Scripted();
    await peer.runFor();
    await peer.elect(1n);
    await peer.runFor(5 * TICK_MS);
    peer.act?.reject(new Error('no quorum of followers'));
    expect(await peer.runFor()).toEqual(['stopped leading', 'looking']);
    proves('PE-08', 'ZB-15');
  });

  test('keeps its state until the role has ended', async () => {
    const peer = new Scripted();
    await peer.runFor();
    await peer.elect(3n);
    expect(await peer.runFor(60_000)).toEqual([]);
    expect(peer.machine.state).toBe('following');
  });

  test('rejects an election result unless it is looking', async () => {
    const peer = new Scripted();
    await peer.runFor();
    await peer.elect(3n);
    expect(() => peer.machine.elected(voteFor(1n))).toThrow(InvariantViolation);
    expect(peer.machine.vote?.leader).toBe(3n);
  });
});

describe('a peer with short-lived roles', () => {
  /** Runs roles of the given durations and returns the backoff after each. */
  async function pausesAfter(lastedMs: readonly number[], parts: Partial<PeerStateDependencies> = {}, role?: PeerRole) {
    const peer = new Scripted({ parts, ...(role ? { role } : {}) });
    await peer.runFor();
    const pausesMs: number[] = [];
    for (const forMs of lastedMs) {
      await peer.elect(3n);
      await peer.runFor(forMs);
      peer.happened.length = 0;
      peer.act?.resolve();
      const endedMs = peer.simulation.nowMs;
      await peer.simulation.run({ until: () => peer.happened.includes('looking'), untilMs: endedMs + 10 * TICK_MS });
      expect(peer.happened).toContain('looking');
      pausesMs.push(peer.simulation.nowMs - endedMs);
    }
    return pausesMs;
  }

  test('backs off exponentially up to one tick, and resets after a long-lived role', async () => {
    const pauses = await pausesAfter([0, 0, 0, 0, 0, 0, TICK_MS, 0]);
    expect(pauses[6]).toBe(0);
    for (const [index, limitMs] of [100, 200, 400, 800, 1000, 1000].entries())
      expect(pauses[index]).toBeLessThan(limitMs);
    expect(pauses[7]).toBeLessThan(100);
    expect(Math.max(...pauses)).toBeGreaterThan(200);
  });

  test('always adds a random delay if it is an observer', async () => {
    const pauses = await pausesAfter(
      [5 * TICK_MS, 5 * TICK_MS, 5 * TICK_MS],
      { observerElectionDelayMs: 200 },
      'observer',
    );
    expect(Math.max(...pauses)).toBeLessThan(200);
    expect(new Set(pauses).size).toBe(3);
    expect(await pausesAfter([5 * TICK_MS], { observerElectionDelayMs: 200 })).toEqual([0]);
    proves('EL-16', 'PE-09');
  });
});

describe('an election', () => {
  test('that was shut down is replaced', async () => {
    const peer = new Scripted();
    await peer.runFor();
    peer.machine.restartElection();
    expect(await peer.runFor()).toEqual(['election created', 'looking']);
    expect(await peer.elect(1n)).toEqual(['leading under 1']);
  });

  test('that fails is fatal, because no peer could reach this server', async () => {
    const peer = new Scripted();
    await peer.runFor();
    peer.search?.reject(new NetworkError('EADDRINUSE', 'the port is in use'));
    expect(await peer.runFor()).toEqual(['ended: the port is in use']);
    await peer.machine.stop();
  });
});

describe('a peer that is stopped', () => {
  test('while looking aborts the election', async () => {
    const peer = new Scripted();
    await peer.runFor();
    const stopped = peer.machine.stop();
    expect(await peer.runFor()).toEqual([]);
    await stopped;
    await peer.life;
  });

  test('during a role ends the role first', async () => {
    const peer = new Scripted();
    await peer.runFor();
    await peer.elect(1n);
    const stopped = peer.machine.stop().then(() => peer.happened.push('stopped'));
    expect(await peer.runFor()).toEqual(['stopped leading', 'stopped']);
    await stopped;
  });

  test('during a backoff does not wait for it to elapse', async () => {
    const peer = new Scripted({ parts: { observerElectionDelayMs: 1_000_000_000 }, role: 'observer' });
    await peer.runFor();
    await peer.elect(3n);
    peer.act?.resolve();
    expect(await peer.runFor()).toEqual(['stopped observing']);
    const stopped = peer.machine.stop().then(() => peer.happened.push('stopped'));
    expect(await peer.runFor()).toEqual(['stopped']);
    await stopped;
  });

  test('before it has started returns immediately', async () => {
    const parts = new Scripted();
    const idle = new PeerStateMachine({
      world: parts.simulation.machine('other').world,
      id: serverId(1n),
      role: () => 'participant',
      createElection: () => expect.unreachable(),
      roles: { leading: never, following: never, observing: never },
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
  const peer = new Scripted();
  await peer.runFor();
  await peer.elect(1n);
  try {
    fail();
  } catch (error) {
    peer.act?.reject(error);
  }
  const [last, ended] = await peer.runFor();
  expect(last).toBe('stopped leading');
  expect(ended).toMatch(/^ended: (invariant violated: leader-counts-each-ack-once|EIO)/);
});

function never(): Role {
  throw new Error('no role was expected');
}
