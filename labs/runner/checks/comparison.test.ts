import { expect, test } from 'vitest';
import { Attempt, Mismatch } from './attempt.js';
import { Comparison, type ComparisonSpec } from './comparison.js';

interface CounterModule {
  readonly Counter: new () => { add(by: number): number; clear(): void };
}

/** The reference. */
class Counter {
  protected sum = 0;

  add(by: number): number {
    this.sum += by;
    return this.sum;
  }

  clear(): void {
    this.sum = 0;
  }
}

type Step = { readonly call: 'add'; readonly by: number } | { readonly call: 'clear' };

const SPEC: ComparisonSpec<CounterModule, InstanceType<CounterModule['Counter']>, Step> = {
  setup: (module, attempt) => attempt.construct('counter', module.Counter),
  generate: (random) => (random.integer(3) === 0 ? { call: 'clear' } : { call: 'add', by: random.integer(10) }),
  gapOf: ({ call }) => (call === 'add' ? '1.1' : '1.2'),
  apply: (counter, step) => (step.call === 'add' ? counter.add(step.by) : counter.clear()),
};

async function compare(learnerClass: CounterModule['Counter'], referenceClass: CounterModule['Counter'] = Counter) {
  const attempt = new Attempt();
  const comparison = new Comparison({ Counter: learnerClass }, { Counter: referenceClass }, SPEC);
  const error: unknown = await comparison.run(attempt).catch((thrown: unknown) => thrown);
  return { error, gap: comparison.gap, sent: attempt.trace().sent };
}

test('an equivalent implementation passes', async () => {
  class Other extends Counter {}
  expect(await compare(Other)).toEqual({ error: undefined, gap: null, sent: [] });
});

test('a divergence is shrunk to the shortest sequence', async () => {
  class NeverClears extends Counter {
    override clear(): void {}
  }
  const { error, sent } = await compare(NeverClears);
  expect(error).toBeInstanceOf(Mismatch);
  expect(sent).toHaveLength(4);
  expect(sent[2]).toBe('counter.clear()');
});

test('the earlier of two diverging gaps is blamed', async () => {
  class Late extends Counter {
    override add(by: number): number {
      return super.add(by + 1);
    }
    override clear(): void {
      throw new TypeError('oh');
    }
  }
  expect((await compare(Late)).gap).toBe('1.1');
});

test("an error from the learner's code is rethrown unchanged", async () => {
  class Broken extends Counter {
    override clear(): void {
      throw new TypeError('oh');
    }
  }
  const { error, gap } = await compare(Broken);
  expect(error).toEqual(new TypeError('oh'));
  expect(gap).toBe('1.2');
});

test('an unwritten gap is not mistaken for an expected error', async () => {
  const refuses = class extends Counter {
    override add(): number {
      throw new Error('that is refused');
    }
  };
  const unwritten = class extends Counter {
    override add(): number {
      throw new Error('lab 11.1 is not written yet: Counter.add');
    }
  };
  expect((await compare(unwritten, refuses)).error).toHaveProperty('message', expect.stringContaining('not written'));
});
