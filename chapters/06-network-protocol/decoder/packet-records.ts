/** Looks up the readers for request and reply bodies by opcode. */
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { readMultiRequest, readMultiResponse } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { operations } from '#06-network-protocol/operations.js';

/** Reads a body into a plain object. */
type ReadBody = (archive: BinaryInputArchive) => object;

export interface PacketRecords {
  /** Null if there is no body after the header. */
  readonly readRequest: ReadBody | null;
  readonly readReply: ReadBody | null;
}

/** @returns undefined if the opcode is not a client request */
export function packetRecords(opcode: number): PacketRecords | undefined {
  return table.get(opcode);
}

const multi: PacketRecords = {
  readRequest: (archive) => ({ steps: readMultiRequest(archive) }),
  readReply: (archive) => ({ results: readMultiResponse(archive) }),
};

const table: ReadonlyMap<number, PacketRecords> = new Map<number, PacketRecords>([
  ...Object.values(operations).map(
    ({ code, request, reply }) =>
      [code, { readRequest: request?.read ?? null, readReply: reply?.read ?? null }] as const,
  ),
  [OpCode.multi, multi],
  [OpCode.multiRead, multi],
]);
