/** Tests where the trace player puts lanes and steps. */
import { expect, test } from 'vitest';
import type { ThreadName } from '../../traces/threads.js';
import type { Handoff } from '../../traces/tour.js';
import type { TraceStep } from '../../traces/trace.js';
import { lanesOf, laneY, layOut, ZOOWALK_LANE } from '../src/components/trace/layout';

function message(name: string, fromProcess: string, fromThread: ThreadName): Handoff {
  return { kind: 'message', name, fromProcess, fromThread };
}

/** @param thread null for a step that only Zoowalk takes */
function step(on: string, thread: ThreadName | null, via: Handoff | null = null, javaThread = `${thread}`): TraceStep {
  const frame = { className: 'A', method: 'b', line: 1, name: 'A.b', url: null };
  const apache = thread && { thread, javaThread, via, stack: [frame] as const, values: {} };
  return { number: '1', on, apache, caption: '', isDetail: false, ours: null, difference: null, question: null };
}

test('lanes are grouped by process, and include senders that take no step', () => {
  const steps = [
    step('zoo3', 'LearnerHandler', message('REQUEST', 'zoo1', 'FollowerRequestProcessor')),
    step('zoo1', 'commit', { kind: 'queue', name: 'committedRequests', fromProcess: null, fromThread: 'QuorumPeer' }),
    step('zoo3', null),
    step('zoo3', 'LearnerHandler'),
  ];
  expect(lanesOf(steps)).toEqual([
    { process: 'zoo1', threads: ['FollowerRequestProcessor', 'QuorumPeer', 'commit'] },
    { process: 'zoo3', threads: ['LearnerHandler', ZOOWALK_LANE] },
  ]);
});

test("a handoff starts in the sender's lane, one column earlier and inside the picture", () => {
  const steps = [step('zoo1', 'QuorumPeer', message('COMMIT', 'zoo3', 'Sender'))];
  const { marks } = layOut(steps);
  const { x = 0, y = 0, arrival } = marks[0] ?? {};
  expect(arrival).toMatchObject({ kind: 'message', from: { y: laneY(lanesOf(steps), 'zoo3', 'Sender') } });
  expect(arrival?.from.y).toBeGreaterThan(y);
  expect(arrival?.from.x).toBeLessThan(x);
  expect(arrival?.from.x).toBeGreaterThan(0);
});

test('a handoff can start at an earlier step, but not at a later one', () => {
  const sentAt = (number: number) =>
    [
      step('zoo1', 'main'),
      step('zoo2', 'main'),
      step('zoo3', 'main', { ...message('vote', 'zoo1', 'main'), sentAt: number }),
    ].map((each, index) => ({ ...each, number: String(index + 1) }));
  const [first, , third] = layOut(sentAt(1)).marks;
  expect(third?.arrival?.from).toEqual({ x: first?.x, y: first?.y });
  expect(() => layOut(sentAt(3))).toThrow('vote cannot be sent at step 3');
});

test("a step without a handoff continues only its own Java thread's previous step", () => {
  const handler = (on: string, javaThread: string): TraceStep => step(on, 'LearnerHandler', null, javaThread);
  const { marks } = layOut([handler('zoo3', 'a'), handler('zoo3', 'b'), handler('zoo2', 'a'), handler('zoo3', 'a')]);
  expect(marks.map(({ arrival }) => arrival?.from.x)).toEqual([undefined, undefined, undefined, marks[0]?.x]);
});

test('the names of consecutive messages do not overlap, and stay inside the picture', () => {
  const receive = (name: string): TraceStep => step('zoo1', 'main', message(name, 'zoo2', 'main'));
  const filler = Array.from({ length: 20 }, () => step('zoo1', 'main'));
  const { labels, width, height } = layOut([
    receive('FOLLOWERINFO'),
    receive('ACKEPOCH'),
    ...filler,
    receive('UPTODATE'),
  ]);
  const [first, second, last] = labels;
  expect(second?.y).toBeGreaterThan(first?.y ?? 0);
  expect(second?.y).toBeLessThan(height);
  expect(last?.y).toBe(first?.y);
  expect(Math.min(first?.x ?? 0, width - (last?.x ?? 0))).toBeGreaterThan(25);
});

test('25 steps stay apart, and inside the picture', () => {
  const { width, marks } = layOut(Array.from({ length: 25 }, () => step('zoo1', 'main')));
  expect((marks[1]?.x ?? 0) - (marks[0]?.x ?? 0)).toBeGreaterThanOrEqual(20);
  expect(marks.at(-1)?.x).toBeLessThan(width - 10);
});
