import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ConnectRequest, DeleteRequest, RequestHeader } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import {
  CLIENT_PORT,
  SimulatedEnsemble,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';

const TIMEOUT_MS = 4000;

function frame(write: (archive: BinaryOutputArchive) => void): Buffer {
  const archive = new BinaryOutputArchive();
  archive.writeInt(0);
  write(archive);
  const bytes = Buffer.from(archive.bytes());
  bytes.writeInt32BE(bytes.length - 4);
  return bytes;
}

// node-zookeeper-client numbers its requests from 0, which is also the cxid of an expiry.
test('the expiry of a session does not complete its forwarded write with xid 0', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1 });
  const { simulation } = zoo;
  await zoo.settle(zoo.startAll());
  await simulation.runUntil(() => zoo.members.every(({ peer }) => peer?.report.isServing));
  const followers = zoo.members.filter(({ state }) => state === 'following');
  const replies: Buffer[] = [];
  let isClosed = false;
  const connection = simulation.machine('alice').world.network.connect(
    { host: (followers[0] as SimulatedMember).machine.name, port: CLIENT_PORT },
    {
      data: (chunk) => void replies.push(Buffer.from(chunk)),
      closed: () => {
        isClosed = true;
      },
    },
  );
  const request = {
    protocolVersion: 0,
    lastZxidSeen: 0n,
    timeOut: TIMEOUT_MS,
    sessionId: 0n,
    passwd: Buffer.alloc(16),
  };
  connection.write(
    frame((archive) => ConnectRequest.write(archive, { ...request, readOnly: false } as ConnectRequest)),
  );
  await simulation.runUntil(() => replies.length > 0);

  // The stalled disks keep the expiry outstanding while the write is forwarded.
  const lastZxid = zoo.leader?.peer?.database.lastAppendedZxid;
  await simulation.runUntil(() => zoo.leader?.peer?.database.lastAppendedZxid !== lastZxid);
  for (const { machine } of followers) machine.stallDisk(1000);
  connection.write(
    frame((archive) => {
      RequestHeader.write(archive, { xid: 0, type: OpCode.delete });
      DeleteRequest.write(archive, { path: '/missing', version: -1 });
    }),
  );
  await simulation.runFor(2000);

  const errorCodes = replies.slice(1).map((reply) => reply.readInt32BE(16));
  expect(errorCodes).not.toContain(0);
  expect(isClosed).toBe(true);
});
