import { on, once } from 'node:events';
import { expect, test } from 'vitest';
import { Emitter } from '#runtime/emitter.js';

function createEmitter(): { emitter: Emitter<{ value: [number] }>; logged: string[] } {
  const logged: string[] = [];
  const record = (message: string): void => void logged.push(message);
  return { emitter: new Emitter({ info: record, warn: record, error: record }), logged };
}

test('calls listeners in order until they are removed', () => {
  const { emitter } = createEmitter();
  const calls: string[] = [];
  const always = (value: number): void => void calls.push(`on ${value}`);
  emitter.on('value', always).once('value', (value) => calls.push(`once ${value}`));
  emitter.emit('value', 1);
  emitter.emit('value', 2);
  expect(emitter.off('value', always).emit('value', 3)).toBe(false);
  expect(calls).toEqual(['on 1', 'once 1', 'on 2']);
});

test("logs a listener's exception or rejection, and calls the other listeners", async () => {
  const { emitter, logged } = createEmitter();
  emitter.on('value', () => expect.unreachable()).on('value', () => Promise.reject(new Error('late')));
  const received = once(emitter, 'value');
  emitter.emit('value', 1);
  expect(await received).toEqual([1]);
  expect(logged).toEqual(Array(2).fill('a listener for "value" threw an error'));
});

test("works with Node's events.on, which leaves no listener behind", async () => {
  const { emitter } = createEmitter();
  const values = on(emitter, 'value');
  emitter.emit('value', 7);
  expect((await values.next()).value).toEqual([7]);
  await values.return?.();
  expect(emitter.eventNames()).toEqual([]);
});
