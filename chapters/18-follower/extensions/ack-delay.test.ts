import { Buffer } from 'node:buffer';
import { expect, test, vi } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { AckDelay } from '#18-follower/extensions/ack-delay.js';
import { Simulation } from '#simulator/world/simulation.js';

function startBehind() {
  const simulation = new Simulation({ seed: 1 });
  const { world } = simulation.machine('follower');
  const member = { world, quorumSettings: { syncLimitTicks: 5 }, serverConfig: { tickTimeMs: 2000 } };
  const events = { isBehind: true, onCaughtUp: null as (() => void) | null };
  const next = { onLogged: vi.fn(), onFailure: vi.fn() };
  const acks = new AckDelay(member as never, events as never, next);
  const log = (counter: bigint, lengthBytes = 0) =>
    acks.onLogged({ zxid: zxid(counter), bytes: Buffer.alloc(lengthBytes) });
  const acked = () => next.onLogged.mock.calls.map(([txn]) => txn.zxid);
  return { simulation, events, next, acks, log, acked };
}

test('holds at most 16 MiB of transactions, and keeps their order', () => {
  const { log, acked } = startBehind();
  log(1n, 0x80_0000);
  expect(acked()).toEqual([]);
  log(2n, 0x80_0000);
  log(3n);
  expect(acked()).toEqual([1n, 2n]);
});

test('acknowledges nothing once the role has ended', async () => {
  const { simulation, events, acks, log, acked } = startBehind();
  log(1n);
  acks.clear();
  events.onCaughtUp?.();
  await simulation.runFor(10_000);
  expect(acked()).toEqual([]);
});

test("a failure of a delayed ACK ends the role, and not the server's process", () => {
  const { events, next, log } = startBehind();
  next.onLogged.mockImplementation(() => {
    throw new Error('broken');
  });
  log(1n);
  events.onCaughtUp?.();
  expect(next.onFailure).toHaveBeenCalledOnce();
});
