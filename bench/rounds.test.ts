import { expect, test, vi } from 'vitest';
import { repeatRounds, warmUp } from './rounds.node.js';

const cpu = vi.hoisted(() => ({ compiler: 0, total: 0 }));
vi.mock('#tests/processes/process-stat.node.js', () => ({
  compilerSecondsOf: () => cpu.compiler,
  cpuSecondsOf: () => cpu.total,
}));

test('the order alternates, but that of the results does not', async () => {
  let position = 0;
  expect(await repeatRounds(2, ['a', 'b', 'c'], async (name) => `${name}${++position}`)).toEqual([
    ['a1', 'b2', 'c3'],
    ['a6', 'b5', 'c4'],
  ]);
});

test.each([
  { limitMs: Number.POSITIVE_INFINITY, expected: ['get', 'set', 'ping', 'get', 'set', 'set'] },
  { limitMs: 0, expected: ['get', 'set', 'ping'] },
])('within $limitMs ms, a warm-up repeats the loads that keep the compiler busy', async ({ limitMs, expected }) => {
  const compilerShares: Record<string, number[]> = { get: [0.5, 0.01], set: [0.5, 0.2, 0.01], ping: [0] };
  const runs: string[] = [];
  const run = async (load: string): Promise<void> => {
    runs.push(load);
    cpu.total += 1;
    cpu.compiler += compilerShares[load]?.shift() ?? 0;
  };
  await warmUp([], Object.keys(compilerShares), run, limitMs);
  expect(runs).toEqual(expected);
});
