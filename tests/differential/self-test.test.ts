/**
 * Tests of the differential tester itself: every field is compared, injected faults are detected, and transcripts are
 * short.
 */
import { describe, expect, test } from 'vitest';
import { startServer } from '#commands/server/start-server.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { ObservationComparator } from '#tests/differential/compare.js';
import {
  DifferentialRunner,
  differentialConfig,
  differentialProperties,
} from '#tests/differential/differential-runner.node.js';
import { generateSequence } from '#tests/differential/generate.js';
import { knownDifferences } from '#tests/differential/known-differences.js';
import { type NormalizationRule, Normalizer, normalizationRules, TxnTimes } from '#tests/differential/normalize.js';
import type { Fields, Observation, Value } from '#tests/differential/observation.js';
import { SequenceExecutor } from '#tests/differential/sequence-executor.node.js';
import { requestSpec, type Step } from '#tests/differential/step.js';
import { explainFailure } from '#tests/differential/transcript.js';
import { readFacts } from '#tests/harness/facts.node.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

const start = (config: Readonly<Record<string, string>> = {}) =>
  startServer({ quiet: true, config: { ...differentialConfig, ...differentialProperties, ...config } });

describe('the comparison', () => {
  test('detects a change to any single field of any observation', async () => {
    const steps = [...everyOperation, ...generateSequence('fields', { steps: 150, sessions: 3, expirations: 1 })];
    const { recorded, baseZxid } = await record(steps);
    const names = new Set<string>();
    const missed: string[] = [];
    for (const [step, observations] of recorded.entries()) {
      const isIgnored = observations.some(({ kind }) => kind === 'guarded');
      for (const [i, observation] of observations.entries()) {
        for (const [name, changed] of fieldMutationsOf(observation)) {
          // Observations that a known difference ignores are counted but not compared.
          if (names.has(name) || (isIgnored && observation.kind === 'event')) continue;
          names.add(name);
          const altered = recorded.with(step, observations.with(i, changed));
          if (!differ(steps, baseZxid, recorded, altered)) missed.push(name);
        }
      }
    }
    expect(missed).toEqual([]);
    expect(names.size).toBeGreaterThan(150);
  });

  test('detects missing, duplicated and reordered events', async () => {
    const steps = generateSequence('order', { steps: 150, sessions: 3, expirations: 0 });
    const { recorded, baseZxid } = await record(steps);
    let events = 0;
    for (const [step, observations] of recorded.entries()) {
      for (const [i, { kind, slot }] of observations.entries()) {
        if (kind !== 'event' || observations.some((other) => other.kind === 'guarded')) continue;
        events++;
        const next = observations[i + 1];
        const variants = [observations.toSpliced(i, 1), observations.toSpliced(i, 0, observations[i] as Observation)];
        if (next?.slot === slot && next.kind === 'reply') {
          variants.push(observations.with(i, next).with(i + 1, observations[i] as Observation));
        }
        for (const variant of variants)
          expect(differ(steps, baseZxid, recorded, recorded.with(step, variant))).toBe(true);
      }
    }
    expect(events).toBeGreaterThan(10);
  });

  test('finds no difference between two Zoowalk servers, and applies every normalization rule', async () => {
    await using one = await start();
    await using two = await start();
    await using runner = await DifferentialRunner.start(one, two);
    for (let seed = 0; seed < (isExhaustive ? 20 : 6); seed++) {
      const sequence = generateSequence(`alike ${seed}`, { steps: 100, sessions: 3, expirations: 0 });
      const failure = await runner.run(sequence);
      if (failure) expect.fail(await explainFailure(runner, sequence, failure));
    }
    for (const rule of Object.keys(normalizationRules) as NormalizationRule[]) {
      expect(runner.normalizationCounts.get(rule), rule).toBeGreaterThan(0);
    }
  });

  test('uses a sequence that is determined by the seed', () => {
    const shape = { steps: 100, sessions: 3, expirations: 2 };
    expect(generateSequence(7, shape)).toEqual(generateSequence(7, shape));
    expect(generateSequence(7, shape)).not.toEqual(generateSequence(8, shape));
  });

  test('has a documented fact for each known difference', () => {
    const facts = readFacts();
    for (const { factId } of knownDifferences) expect(facts.has(factId), factId).toBe(true);
  });
});

describe('a misbehaving server', () => {
  const faults = [
    // It either allows a request, or sends an event about a node that the client cannot read.
    { description: 'skips ACL checks', config: { skipACL: 'yes' }, expected: /NoAuth|-102|Zoowalk +"event"/ },
    { description: 'does not enforce quotas', config: { enforceQuota: 'false' }, expected: /QuotaExceeded|-125/ },
    { description: 'does not support TTL nodes', config: { extendedTypesEnabled: 'false' }, expected: /createTTL/ },
    {
      description: 'has a lower maximum session timeout',
      config: { maxSessionTimeout: '60000' },
      expected: /timeout 60000/,
    },
  ];
  for (const { description, config, expected } of faults) {
    test(`is detected when it ${description}, with a short transcript`, async () => {
      await using right = await start();
      await using wrong = await startServer({
        quiet: true,
        config: { ...differentialConfig, ...withoutPrefix(differentialProperties), ...config },
      });
      await using runner = await DifferentialRunner.start(right, wrong);
      for (let seed = 0; seed < 100; seed++) {
        const sequence = generateSequence(`faults ${seed}`, { steps: 150, sessions: 3, expirations: 0 });
        const failure = await runner.run(sequence);
        if (!failure) continue;
        const transcript = await explainFailure(runner, sequence, failure);
        expect(transcript).toMatch(expected);
        expect(transcript).toContain('the servers differ');
        expect(transcript.split('\n').length, transcript).toBeLessThan(30);
        return;
      }
      expect.fail('the difference was not detected');
    });
  }
});

/** Covers the operations needed to observe every reply type and its fields. */
const everyOperation: readonly Step[] = [
  { kind: 'open', slot: 0, timeoutMs: 600_000 },
  ...[
    requestSpec('create', { path: '~/one', data: null, acl: openAcl(), flags: 0 }),
    requestSpec('create2', { path: '~/two', data: Buffer.from('2'), acl: openAcl(), flags: 1 }),
    requestSpec('multiRead', [
      { type: 4, record: { path: '~/two', watch: false } },
      { type: 8, record: { path: '~', watch: false } },
      { type: 4, record: { path: '~/none', watch: false } },
    ]),
    requestSpec('multi', [
      { type: 1, record: { path: '~/m', data: null, acl: openAcl(), flags: 0 } },
      { type: 15, record: { path: '~/n', data: null, acl: openAcl(), flags: 0 } },
      { type: 5, record: { path: '~/n', data: Buffer.from('n'), version: 0 } },
      { type: 13, record: { path: '~/n', version: 1 } },
      { type: 2, record: { path: '~/n', version: 1 } },
    ]),
    requestSpec('multi', [{ type: 2, record: { path: '~/none', version: 1 } }]),
    requestSpec('getChildren2', { path: '~', watch: false }),
    requestSpec('getEphemerals', { prefixPath: '/' }),
    requestSpec('getACL', { path: '~' }),
    requestSpec('sync', { path: '/x' }),
    requestSpec('setACL', { path: '~/one', acl: openAcl(), version: 0 }),
    requestSpec('whoAmI', null),
    requestSpec('checkWatches', { path: '~/none', type: 3 }),
  ].map((request): Step => ({ kind: 'requests', slot: 0, requests: [request] })),
];

function openAcl() {
  return [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];
}

/** Runs a sequence on a Zoowalk server and records the observations. */
async function record(steps: readonly Step[]): Promise<{ recorded: Observation[][]; baseZxid: bigint }> {
  await using server = await start();
  using admin = await openSession(server.port, { timeoutMs: 2_000_000 });
  await admin.ok('auth', { type: 0, scheme: 'digest', auth: Buffer.from('super:super') }).catch(() => {});
  await admin.ok('create', { path: '/root', data: null, acl: openAcl(), flags: 0 });
  await using executor = await SequenceExecutor.start(server.port, '/root', admin);
  const recorded: Observation[][] = [];
  for (const step of steps) recorded.push(await executor.execute(step));
  recorded.push(await executor.finish());
  return { recorded, baseZxid: executor.baseZxid };
}

/** Whether the comparator finds a difference between two recordings. */
function differ(
  steps: readonly Step[],
  baseZxid: bigint,
  one: readonly (readonly Observation[])[],
  two: readonly (readonly Observation[])[],
): boolean {
  const comparator = new ObservationComparator();
  const [first, second] = [normalizer(baseZxid), normalizer(baseZxid)];
  return [...steps, null].some((step, i) => {
    const [ours, theirs] = [first.normalizeStep(step, one[i] ?? []), second.normalizeStep(step, two[i] ?? [])];
    return comparator.compare(ours, theirs) !== null;
  });
}

function normalizer(baseZxid: bigint): Normalizer {
  // Treats the current time as the start of the run.
  const times = new TxnTimes(Date.now);
  return new Normalizer({ counts: new Map(), baseZxid, times });
}

/** Yields each field's name with a copy of the observation in which only that field is changed. */
function* fieldMutationsOf(observation: Observation): Iterable<[name: string, changed: Observation]> {
  const { kind, about, fields } = observation;
  if (kind === 'guarded') return;
  for (const [name, changed] of mutationsIn(fields, '')) {
    yield [`${kind} ${about} ${name}`, { ...observation, fields: changed as Fields }];
  }
}

function* mutationsIn(value: Value, fieldPath: string): Iterable<[name: string, changed: Value]> {
  if (Array.isArray(value)) {
    yield [`${fieldPath}[]`, [...value, 'one more']];
    for (const [i, element] of value.entries()) {
      for (const [name, changed] of mutationsIn(element, `${fieldPath}[]`)) yield [name, value.with(i, changed)];
    }
  } else if (typeof value === 'object' && value !== null) {
    const fields = value as Fields;
    for (const [name, field] of Object.entries(fields)) {
      // In a tree image, the keys are paths.
      const label = name.startsWith('/') ? 'path' : name;
      for (const [inner, changed] of mutationsIn(field, `${fieldPath}.${label}`))
        yield [inner, { ...fields, [name]: changed }];
    }
  } else {
    yield [fieldPath, mutateLeaf(value, fieldPath)];
  }
}

const HOUR_MS = 3_600_000;

function mutateLeaf(value: Value, fieldPath: string): Value {
  // The normalizer accepts any timestamp within the run, so move it well outside.
  if (fieldPath.endsWith('time')) return typeof value === 'bigint' ? value + BigInt(HOUR_MS) : Number(value) + HOUR_MS;
  if (typeof value === 'bigint') return value + 1n;
  if (typeof value === 'number') return value + 1;
  if (typeof value === 'string') return `${value}x`;
  return value === null ? '' : !value;
}

const withoutPrefix = (properties: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(properties).map(([name, value]) => [name.replace(/^zookeeper\./, ''), value]));
