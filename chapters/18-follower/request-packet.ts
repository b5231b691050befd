/** What a client has asked for, as a server passes it on to its leader. */
import type { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { Request } from '#12-request-processors/request.js';
import { encodePacket, PacketType } from '#29-zab/quorum-packets.js';

/** @apache server.quorum.Learner#request */
export function encodeRequestPacket({ session, xid, operation, raw, identities }: Request): Buffer {
  const archive = new BinaryOutputArchive(32 + (raw?.body.length ?? 0));
  archive.writeLong(session.id);
  archive.writeInt(xid);
  archive.writeInt(raw?.opcode ?? operation.opcode);
  if (raw) archive.writeRaw(raw.body);
  // What a server asks for in the name of a client that connects.
  else archive.writeInt(session.timeoutMs);
  return encodePacket(PacketType.request, zxid(-1n), archive.bytes(), [...identities]);
}
