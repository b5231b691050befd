/**
 * Fuzz tests for every parser of untrusted bytes: no crash, no hang, no memory exhaustion, and a log line for each
 * dropped connection. Each target gets hundreds of inputs here. `npm run fuzz` runs any number.
 */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { FuzzInput } from '#tests/fuzz/fuzz-target.js';
import { chunksOf, formatInput, parseInput } from '#tests/fuzz/input-bytes.js';
import { mutate } from '#tests/fuzz/mutate.js';
import { formatFuzzReport } from '#tests/fuzz/report.js';
import { runWithWatchdog } from '#tests/fuzz/watchdog.node.js';
import { isExhaustive, testSeed } from '#tests/harness/test-seed.node.js';

const thread = new URL('./thread.node.ts', import.meta.url);
const faultyTargets = new URL('./faulty-targets.node.ts', import.meta.url);

describe('mutated inputs', () => {
  const scale = isExhaustive ? 4 : 1;
  const targets = [
    { target: 'server', inputs: isExhaustive ? 4000 : 250 },
    { target: 'client', inputs: 250 * scale },
    { target: 'decoder', inputs: 250 * scale },
    { target: 'log', inputs: 250 * scale },
    { target: 'snapshot', inputs: 250 * scale },
    { target: 'packed', inputs: 500 * scale },
  ];
  for (const { target, inputs } of targets) {
    test(`the ${target} target survives ${inputs} inputs`, async (context) => {
      const result = await runWithWatchdog(thread, { target, inputs, seed: testSeed, input: null });
      if (result.kind === 'failure') expect.fail(result.message);
      expect(result.report.inputs).toBe(inputs);
      expect(result.report.outcomes.size, 'distinct outcomes').toBeGreaterThan(3);
      context.annotate(formatFuzzReport(target, testSeed, result.report, 1000));
    });
  }
});

describe('a failing target', () => {
  const faults = [
    { target: 'throws', message: 'RangeError: injected failure', hangTimeoutMs: 20_000 },
    { target: 'hangs', message: 'no progress for 2 s', hangTimeoutMs: 2000 },
    { target: 'floods', message: 'reaching memory limit', hangTimeoutMs: 60_000 },
    { target: 'leaks', message: 'uncaught outside the promise', hangTimeoutMs: 20_000 },
  ];
  // The others take seconds to provoke.
  for (const { target, message, hangTimeoutMs } of isExhaustive ? faults : faults.slice(0, 1)) {
    test(`is reported with the input when it ${target}`, async () => {
      const options = { target, inputs: 1000, seed: 1, input: null, hangTimeoutMs };
      const result = await runWithWatchdog(faultyTargets, options);
      if (result.kind === 'report') expect.fail('the failure was not detected');
      expect(result.message).toContain(message);
      const line = /^\d+ \S*:[\da-f]*.*$/m.exec(result.message)?.[0] ?? '';
      expect(parseInput(line).frames[0]?.body[0], 'the failing input').not.toBe(0x40);
    });
  }

  test('fails again when the input is replayed', async () => {
    const result = await runWithWatchdog(faultyTargets, { target: 'throws', inputs: 1, seed: 9, input: '0 none:41' });
    expect(result).toMatchObject({ kind: 'failure', message: expect.stringContaining('injected failure') });
    const passed = await runWithWatchdog(faultyTargets, { target: 'throws', inputs: 1, seed: 9, input: '0 none:40' });
    expect(passed).toMatchObject({ kind: 'report' });
  });
});

describe('inputs', () => {
  const input: FuzzInput = {
    chunkSeed: 7,
    frames: [
      { body: Buffer.from('0001', 'hex'), length: null },
      { body: Buffer.alloc(0), length: 'none' },
      { body: Buffer.from('ff', 'hex'), length: -5 },
    ],
  };

  test('round-trip through a single line of text', () => {
    expect(formatInput(input)).toBe('7 :0001 none: -5:ff');
    expect(parseInput(formatInput(input))).toEqual(input);
    expect(() => parseInput('7 zz')).toThrow('"zz" is not a valid frame');
  });

  test('are split into chunks deterministically, without losing bytes', () => {
    const long = { ...input, frames: Array.from({ length: 40 }, () => input.frames[0] as FuzzInput['frames'][0]) };
    const chunks = chunksOf(long);
    expect(chunks.length).toBeGreaterThan(3);
    expect(chunksOf(long)).toEqual(chunks);
    expect(Buffer.concat(chunks)).toEqual(Buffer.concat(chunksOf({ ...long, chunkSeed: 0 })));
  });

  test('mutate deterministically for one seed, and differently across seeds', () => {
    const mutateWithSeed = (seed: number): string => {
      const options = { random: new SeededRandom(seed), corpus: [input], isFramed: true };
      return formatInput(mutate(input, options));
    };
    const variants = new Set(Array.from({ length: 500 }, (_, seed) => mutateWithSeed(seed)));
    expect(variants.size).toBeGreaterThan(300);
    expect(mutateWithSeed(1)).toBe(mutateWithSeed(1));
  });
});
