import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { NO_SESSION, NO_ZXID } from '#06-network-protocol/ids.js';
import { FORWARDED_BUDGET_BYTES, LearnerThrottle, type ThrottledLearner } from '#17-leader/health/learner-throttle.js';
import { type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';
import { Simulation } from '#simulator/world/simulation.js';

const body = Buffer.alloc(0x10_0000);
const PACKETS = {
  request: { type: PacketType.request, sessionId: NO_SESSION, xid: 1, opcode: 5, body, identities: null },
  revalidate: { type: PacketType.revalidate, sessionId: NO_SESSION, timeoutMs: 1 },
  ack: { type: PacketType.ack, zxid: NO_ZXID },
} satisfies Record<string, LearnerPacket>;

function fullThrottle() {
  const simulation = new Simulation({ seed: 1 });
  const owner = { forwardedBytes: FORWARDED_BUDGET_BYTES, isLogBehind: false };
  const processed: [string, LearnerPacket['type']][] = [];
  const processPacket = ({ isFollower }: ThrottledLearner, { type }: LearnerPacket) =>
    processed.push([isFollower ? 'follower' : 'observer', type]);
  const { clock } = simulation.machine('leader').world;
  const throttle = new LearnerThrottle(clock, { throttleStallMs: 250 }, owner, { processPacket });
  const learner = (name: string) => {
    const channel = {
      isClosed: false,
      isThrottled: false,
      setThrottled(isThrottled: boolean) {
        channel.isThrottled = isThrottled;
      },
      fail() {},
    };
    const self = { isFollower: name === 'follower', channel };
    const send = (...kinds: (keyof typeof PACKETS)[]) => {
      for (const kind of kinds) if (!throttle.holdBack(self, PACKETS[kind])) processPacket(self, PACKETS[kind]);
    };
    return { channel, send };
  };
  const commitAll = () => {
    owner.forwardedBytes = 0;
    throttle.onCommit();
    return simulation.runFor(1);
  };
  return { simulation, processed, commitAll, follower: learner('follower'), observer: learner('observer') };
}

test('ACKs overtake, the other packets keep their order, and learners take turns', async () => {
  const { processed, commitAll, follower, observer } = fullThrottle();
  follower.send('request', 'revalidate', 'ack');
  observer.send('request');
  await commitAll();
  expect(processed).toEqual([
    ['follower', PacketType.ack],
    ['follower', PacketType.request],
    ['observer', PacketType.request],
    ['follower', PacketType.revalidate],
  ]);
});

test('the requests of a closed connection are discarded', async () => {
  const { processed, commitAll, follower } = fullThrottle();
  follower.send('request');
  follower.channel.isClosed = true;
  await commitAll();
  expect(processed).toEqual([]);
});

test('a long queue pauses its learner, but not a follower whose ACKs may be needed', async () => {
  const { simulation, commitAll, follower, observer } = fullThrottle();
  const paused = () => [follower, observer].map(({ channel }) => channel.isThrottled);
  for (let i = 0; i < 32; i++) for (const { send } of [follower, observer]) send('request');
  expect(paused()).toEqual([true, true]);
  await simulation.runFor(1000);
  expect(paused()).toEqual([false, true]);
  await commitAll();
  expect(paused()).toEqual([false, false]);
});
