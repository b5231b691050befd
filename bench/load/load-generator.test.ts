/** Tests of the load generator against the echo server. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type BenchServer, startServer } from '../servers/bench-server.node.js';
import { runLoad } from './load-generator.node.js';
import { isSustained, type LoadPlan } from './load-plan.js';
import { LoadTally } from './load-tally.node.js';

let server: BenchServer;
let plan: LoadPlan;

beforeAll(async () => {
  server = await startServer('echo');
  plan = {
    workload: 'create',
    sessions: 3,
    outstanding: 4,
    ports: server.members.map(({ port }) => port),
    warmUpMs: 10,
    measuredMs: 100,
  };
});

afterAll(() => server.stop());

describe('the load generator', () => {
  test('runs every phase and reports throughput and latency', async () => {
    const result = await runLoad(plan);
    expect(result.errors).toEqual({});
    expect(result.operations).toBeGreaterThan(0);
    expect(result.opsPerSecond).toBeCloseTo(result.operations / result.seconds);
    expect(result.p50Us).toBeGreaterThan(0);
    expect(result.p99Us).toBeGreaterThanOrEqual(result.p50Us);
    expect(result.p999Us).toBeGreaterThanOrEqual(result.p99Us);
    expect(result.maxUs).toBeGreaterThanOrEqual(result.p999Us);
  });

  test('adds up the runs that share a tally', async () => {
    const tally = new LoadTally();
    const [first, both] = [await runLoad(plan, tally), await runLoad(plan, tally)];
    expect(both.seconds).toBeGreaterThan(first.seconds);
    expect(both.operations).toBeGreaterThan(first.operations);
    expect(tally.latencies.count).toBe(both.operations);
  });

  test('an open loop that the server cannot sustain ends, and counts the backlog as latency', async () => {
    const rate = 10_000_000;
    const result = await runLoad({ ...plan, workload: 'get', outstanding: 1, rate });
    expect(result.errors).toEqual({});
    expect(isSustained(result, rate)).toBe(false);
    // Most requests are never sent, and so wait at least until the generator stops sending.
    expect(result.p50Us).toBeGreaterThan(2e6);
  });

  test('fails on an unknown workload', async () => {
    await expect(runLoad({ ...plan, workload: 'nonsense' })).rejects.toThrow('unknown workload "nonsense"');
  });

  test('fails if the connection is refused', async () => {
    await expect(runLoad({ ...plan, ports: [1] })).rejects.toThrow('ECONNREFUSED');
  });
});
