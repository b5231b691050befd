import { Buffer } from 'node:buffer';
import { beforeEach, describe, expect, test } from 'vitest';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { Proposals } from '#17-leader/proposals.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { proves } from '#tests/harness/proves.js';

const SERVERS = ['participant', 'participant', 'participant', 'observer'].map(
  (role, index) => `server.${index + 1}=zoo${index + 1}:2888:3888:${role}`,
);
const verifier = parseQuorum(SERVERS.join('\n'), 'servers');
const LEADER = serverId(1n);

/** The effects on the sink, in order, such as `followers: commit 1`. */
let effects: string[];
let proposals: Proposals<LoggedTxn>;
beforeEach(() => {
  effects = [];
  proposals = new Proposals({ id: LEADER, verifier }, 1n, {
    sendToFollowers: (packet) => effects.push(`followers: ${formatPacket(packet)}`),
    sendToObservers: (packet) => effects.push(`observers: ${formatPacket(packet)}`),
    log: (txn) => effects.push(`log ${counterOf(txn.zxid)}`),
    apply: (txn) => effects.push(`apply ${counterOf(txn.zxid)}`),
  });
});

const NAMES = new Map<number, string>(Object.entries(PacketType).map(([name, type]) => [type, name]));
const counterOf = (txnZxid: bigint): bigint => BigInt.asUintN(32, txnZxid);

function formatPacket(bytes: Buffer): string {
  const { type, zxid: txnZxid, data } = QuorumPacket.read(new BinaryInputArchive(bytes));
  return [NAMES.get(type), counterOf(txnZxid), ...(data ? [data] : [])].join(' ');
}

const zxidAt = (counter: bigint): Zxid => zxid(0x1_0000_0000n + counter);
const propose = (...counters: bigint[]): boolean[] =>
  counters.map((counter) => proposals.propose({ zxid: zxidAt(counter), bytes: Buffer.from(`txn${counter}`) }));
const acknowledge = (id: bigint, counter: bigint): void => proposals.processAck(serverId(id), zxidAt(counter));
const applied = (): string[] => effects.filter((text) => text.startsWith('apply')).map((text) => text.slice(6));

test('a proposal goes to the followers before the leader logs it, and to observers only once committed', () => {
  propose(1n);
  expect(effects.splice(0)).toEqual(['followers: proposal 1 txn1', 'log 1']);
  acknowledge(1n, 1n);
  acknowledge(2n, 1n);
  expect(effects).toEqual(['followers: commit 1', 'observers: inform 1 txn1', 'apply 1']);
  proves('ZB-09');
});

describe('a proposal is committed', () => {
  test('without counting the ACKs of observers and unknown servers', () => {
    propose(1n);
    for (const id of [1n, 4n, 5n]) acknowledge(id, 1n);
    expect(applied()).toEqual([]);
    proves('ZB-33');
  });
});

describe('a read barrier', () => {
  let released: string[];
  /** @returns the heartbeat id that is sent to the followers */
  const addBarrier = (name: string): Zxid => {
    proposals.readBarrier(() => released.push(name));
    return proposals.pingZxid;
  };
  const replyToPing = (heartbeatId: Zxid, ...ids: bigint[]): void => {
    for (const id of ids) proposals.onPingReply(serverId(id), heartbeatId);
  };
  beforeEach(() => {
    released = [];
  });

  test('is released with all earlier ones when a quorum has replied to its heartbeat', () => {
    addBarrier('first');
    const second = addBarrier('second');
    expect(effects.at(-1)).toBe(`followers: ping ${second}`);
    replyToPing(second, 4n, 5n);
    expect(released).toEqual([]);
    replyToPing(second, 2n);
    expect(released).toEqual(['first', 'second']);
    expect([proposals.pendingSyncCount, proposals.pingZxid]).toEqual([0, zxidAt(0n)]);
  });

  test("is released before a later proposal commits, because that proposal's ACKs confirm the leadership", () => {
    addBarrier('first');
    acknowledge(2n, 0n);
    expect(released).toEqual([]);
    propose(1n);
    proposals.readBarrier(() => released.push(`second after ${applied()}`));
    propose(2n);
    acknowledge(2n, 2n);
    expect(released).toEqual(['first']);
    acknowledge(3n, 2n);
    expect(released).toEqual(['first', 'second after 1']);
    expect(applied()).toEqual(['1', '2']);
  });
});
