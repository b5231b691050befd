import { expect, test } from 'vitest';
import type { ApacheProbe, Step } from '../tour.js';
import { type Hit, StepMatcher } from './step-matcher.js';

const step = (at: string, probe: Partial<ApacheProbe> = {}): Step => ({
  on: 'zoo1',
  caption: '',
  apache: { at, thread: 'sync', ...probe },
  ours: null,
});

function start(...steps: Step[]) {
  const resumed: number[] = [];
  const matcher = new StepMatcher(steps, ({ id }) => resumed.push(id));
  let id = 0;
  /** Hits the breakpoint of the probes at the first method. */
  const hit = (methods: string[], fields: Partial<Hit> = {}, values: Hit['readings'][0]['values'] = []) => {
    const readings = steps.flatMap(({ apache }, probe) =>
      apache && (apache.calls ?? apache.at) === methods[0] ? { probe, depth: methods.indexOf(apache.at), values } : [],
    );
    const stack = [...methods.map((method) => `org.${method}:1`), 'java.lang.Thread.run:2'];
    matcher.onHit({ id: ++id, on: 'zoo1', thread: 'SyncThread:1', stack, readings, ...fields });
  };
  return { matcher, resumed, hit };
}

test('a step that happens before the previous one does not count, and the failure says so', () => {
  const { matcher, resumed, hit } = start(step('A.first'), step('B.second'));
  hit(['B.second']);
  hit(['A.first']);
  expect([matcher.isComplete, resumed]).toEqual([false, [1, 2]]);
  expect(matcher.describeFailure()).toContain('did not reach step 2: B.second on zoo1, thread sync.');
  expect(matcher.describeFailure()).toContain('zoo1, thread sync: too early, before step 1');
});

test('a waiting step holds its thread until its turn, and then releases the other threads that waited for it', () => {
  const { matcher, resumed, hit } = start(step('A.first'), step('B.second', { waits: true }));
  hit(['B.second']);
  hit(['B.second']);
  expect(resumed).toEqual([]);
  hit(['A.first']);
  expect([matcher.isComplete, resumed]).toEqual([true, [3, 1, 2]]);
});

test('a call on another thread or process, or with other or unreadable values, is not the step', () => {
  const { matcher, hit } = start(step('A.first', { show: { zxid: 'z' }, when: { zxid: '0xa' } }));
  hit(['A.first'], { thread: 'CommitProcessor:1' }, ['10']);
  hit(['A.first'], { on: 'zoo2' }, ['10']);
  hit(['A.first'], {}, ['11']);
  hit(['A.first'], {}, [{ error: 'no such field' }]);
  expect(matcher.describeFailure().split('\n').slice(2)).toEqual([
    '  zoo1, thread commit, zxid = 0xa',
    '  zoo2, thread sync, zxid = 0xa',
    '  zoo1, thread sync, zxid = 0xb',
    '  zoo1, thread sync, zxid = unreadable (no such field)',
  ]);
  hit(['A.first'], {}, ['10']);
  expect(matcher.observations).toEqual([{ thread: 'SyncThread:1', stack: ['org.A.first:1'], values: { zxid: '0xa' } }]);
});

test('one hit can be a call site and then the called method, but not the same place twice', () => {
  const { matcher, hit } = start(step('A.run', { calls: 'B.send' }), step('B.send'), step('B.send'));
  hit(['B.send', 'A.run']);
  expect(matcher.observations.map((each) => each?.stack)).toEqual([['org.A.run:1'], ['org.B.send:1', 'org.A.run:1']]);
});
