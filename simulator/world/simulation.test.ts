import { describe, expect, test } from 'vitest';
import { Simulation, SimulationError } from '#simulator/world/simulation.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';
import { runSampleSimulation, startTrafficGenerator } from '#tests/fixtures/sample-simulation.js';

describe('a run', () => {
  test('with the same seed has identical events and bytes', async () => {
    const first = await runSampleSimulation(7);
    expect(await runSampleSimulation(7)).toEqual(first);
    const kinds = new Set(first.map((line) => (JSON.parse(line) as SimulationEvent).kind));
    expect([...kinds].sort()).toEqual([
      'break',
      'close',
      'connect',
      'crash',
      'create',
      'data',
      'freeze',
      'heal',
      'kill',
      'listen',
      'log',
      'make-directory',
      'open',
      'partition',
      'refused',
      'remove',
      'rename',
      'restart',
      'send',
      'sync',
      'truncate',
      'wall-clock',
      'write',
    ]);
  });

  test('with a different seed differs', async () => {
    expect(await runSampleSimulation(8)).not.toEqual(await runSampleSimulation(7));
  });

  test('is not affected by event listeners', async () => {
    const ends: string[] = [];
    for (const hasListener of [true, false]) {
      const simulation = new Simulation({ seed: 3 });
      if (hasListener) simulation.onEvent(() => {});
      for (const name of ['a', 'b']) startTrafficGenerator(simulation.machine(name).world, ['a', 'b']);
      await simulation.runFor(100);
      ends.push(
        `${simulation.eventCount} ${simulation
          .machine('a')
          .logEntries.map(({ message }) => message)
          .join()}`,
      );
    }
    expect(ends[0]).toBe(ends[1]);
  });
});

describe('time', () => {
  test('advances only between events', async () => {
    const simulation = new Simulation({ seed: 1, startWallMs: 1_000_000 });
    const { clock } = simulation.machine('a').world;
    const seen: number[] = [];
    clock.schedule(5, () => {
      seen.push(clock.monotonicMs());
      for (let i = 0; i < 1000; i++) seen.fill(clock.monotonicMs());
    });
    await simulation.runFor(100);
    expect(seen).toEqual([5]);
    expect([simulation.nowMs, clock.monotonicMs()]).toEqual([100, 100]);
    expect(Math.abs(clock.wallMs() - 1_000_100)).toBeLessThanOrEqual(50);
  });

  test('orders events by time, then by scheduling order', async () => {
    const simulation = new Simulation({ seed: 1 });
    const { clock } = simulation.machine('a').world;
    const order: string[] = [];
    clock.schedule(2, () => order.push('2'));
    clock.schedule(1, () => {
      order.push('1');
      clock.schedule(1, () => order.push('2, later'));
      clock.schedule(0, () => order.push('1, later'));
    });
    clock.schedule(2, () => order.push('2, second'));
    const cancelled = clock.schedule(1.5, () => order.push('cancelled'));
    clock.schedule(1, () => cancelled.cancel());
    await simulation.runUntilIdle();
    expect(order).toEqual(['1', '1, later', '2', '2, second', '2, later']);
  });

  test('a timer never fires early, so re-arming for the remainder terminates', async () => {
    const simulation = new Simulation({ seed: 1 });
    const { clock } = simulation.machine('a').world;
    const dueMs = 0.1 + 0.2;
    let polls = 0;
    const poll = (): void => {
      polls++;
      if (clock.monotonicMs() < dueMs) clock.schedule(dueMs - clock.monotonicMs(), poll);
    };
    clock.schedule(0.1, poll);
    await simulation.runUntilIdle({ maxEvents: 10 });
    expect(clock.monotonicMs()).toBeGreaterThanOrEqual(dueMs);
    expect(polls).toBeLessThanOrEqual(3);
  });

  test('many timers fire in order, and canceled ones do not fire', async () => {
    const simulation = new Simulation({ seed: 1 });
    const { clock, random } = simulation.machine('a').world;
    const fired: number[] = [];
    const timers = Array.from({ length: 500 }, () => {
      const delayMs = random.integer(100);
      return { delayMs, timer: clock.schedule(delayMs, () => fired.push(delayMs)) };
    });
    const active = timers.filter(({ timer }, i) => {
      if (i % 3 === 0) timer.cancel();
      return i % 3 !== 0;
    });
    await simulation.runUntilIdle();
    expect(fired).toEqual(active.map(({ delayMs }) => delayMs).sort((left, right) => left - right));
  });

  test('all end-of-turn callbacks of a turn run together, after a short delay', async () => {
    const simulation = new Simulation({ seed: 1 });
    const { clock } = simulation.machine('a').world;
    const order: string[] = [];
    const times: number[] = [];
    const end = (name: string) => () => {
      order.push(name);
      times.push(clock.monotonicMs());
    };
    clock.schedule(1, () => {
      clock.atEndOfTurn(end('first'));
      clock.atEndOfTurn(end('second'));
      void Promise.resolve().then(() => order.push('promise'));
    });
    await simulation.runUntilIdle();
    expect(order).toEqual(['promise', 'first', 'second']);
    expect(times[0]).toBe(times[1]);
    expect(times[0]).toBeLessThanOrEqual(1.2);
  });
});

describe('running', () => {
  test('runs all promise callbacks of an event before the next event', async () => {
    const simulation = new Simulation({ seed: 1 });
    const { clock } = simulation.machine('a').world;
    const order: string[] = [];
    clock.schedule(1, async () => {
      order.push('one');
      for (let i = 0; i < 50; i++) await null;
      order.push('the end of one');
    });
    clock.schedule(1, () => order.push('two'));
    await simulation.runUntilIdle();
    expect(order).toEqual(['one', 'the end of one', 'two']);
  });

  test('can single-step, run to a time, run until a condition holds, or run until idle', async () => {
    const simulation = new Simulation({ seed: 1 });
    const { clock } = simulation.machine('a').world;
    const fired: number[] = [];
    for (const atMs of [1, 2, 3, 4, 5]) clock.schedule(atMs, () => fired.push(atMs));
    expect(await simulation.step()).toBe(true);
    expect(fired).toEqual([1]);
    await simulation.run({ untilMs: 2 });
    expect([simulation.nowMs, fired]).toEqual([2, [1, 2]]);
    await simulation.runUntil(() => fired.length === 3);
    expect([simulation.nowMs, simulation.isIdle]).toEqual([3, false]);
    await simulation.runUntilIdle();
    expect([simulation.nowMs, simulation.isIdle, fired]).toEqual([5, true, [1, 2, 3, 4, 5]]);
    expect(await simulation.step()).toBe(false);
    await simulation.runFor(10);
    expect(simulation.nowMs).toBe(15);
  });

  test('rejects if an event throws, and can be resumed afterward', async () => {
    const simulation = new Simulation({ seed: 1 });
    const { clock } = simulation.machine('a').world;
    let didRun = false;
    clock.schedule(1, () => {
      throw new Error('broken');
    });
    clock.schedule(2, () => {
      didRun = true;
    });
    await expect(simulation.runUntilIdle()).rejects.toThrow('broken');
    expect(didRun).toBe(false);
    await simulation.runUntilIdle();
    expect(didRun).toBe(true);
  });

  test("settle returns a promise's value or error, and fails if the simulation goes idle first", async () => {
    const simulation = new Simulation({ seed: 1 });
    const { clock } = simulation.machine('a').world;
    const later = (): Promise<void> => new Promise((resolve) => clock.schedule(10, resolve));
    expect(await simulation.settle(later().then(() => 42))).toBe(42);
    const failing = later().then(() => {
      throw new Error('no luck');
    });
    await expect(simulation.settle(failing)).rejects.toThrow('no luck');
    await expect(simulation.settle(new Promise(() => {}))).rejects.toThrow(/went idle before the condition was met/);
  });

  test('fails at the event limit and shows the last events', async () => {
    const simulation = new Simulation({ seed: 9 });
    const { clock } = simulation.machine('a').world;
    const reschedule = (): void => void clock.schedule(0, reschedule);
    reschedule();
    const error: unknown = await simulation.runFor(10, { maxEvents: 1000 }).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(SimulationError);
    const lines = String(error).split('\n');
    expect(lines[0]).toBe(
      'SimulationError: still running after 1000 events (seed 9, 0 ms of simulated time). The last events:',
    );
    expect(lines).toHaveLength(21);
    expect(lines[20]).toBe('  0.000 ms  a: timer');
    expect(simulation.eventCount).toBe(1000);
  });

  test('times out if the condition is never met', async () => {
    const simulation = new Simulation({ seed: 9 });
    const { clock } = simulation.machine('a').world;
    const tick = (): void => void clock.schedule(100, tick);
    tick();
    await expect(simulation.runUntil(() => false, { withinMs: 1000 })).rejects.toThrow(
      /^timed out after 1000 ms \(seed 9, 1000 ms of simulated time\)/,
    );
  });

  test('rejects a second concurrent run', async () => {
    const simulation = new Simulation({ seed: 1 });
    const run = simulation.runFor(10);
    await expect(simulation.runFor(10)).rejects.toThrow(/already running/);
    await run;
    await simulation.runFor(10);
    expect(simulation.nowMs).toBe(20);
  });

  test('delivers events to a listener until it unsubscribes', async () => {
    const simulation = new Simulation({ seed: 1 });
    const { log } = simulation.machine('a').world;
    const events: SimulationEvent[] = [];
    const stop = simulation.onEvent((event) => events.push(event));
    log.warn('odd', new TypeError('why'));
    stop();
    log.info('unheard');
    expect(events).toEqual([
      { atMs: 0, kind: 'log', machine: 'a', level: 'warn', message: 'odd', cause: 'TypeError: why' },
    ]);
    expect(simulation.machine('a').logEntries.map(({ message }) => message)).toEqual(['odd', 'unheard']);
  });
});
