/** Builds the length-prefixed frames that the benchmarks send. */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { RequestHeader } from '#05-jute/records/proto.js';

export const LENGTH_BYTES = 4;

export type Write = (archive: BinaryOutputArchive) => void;

export function encodeFrame(write: Write): Buffer {
  const archive = new BinaryOutputArchive(256);
  archive.writeInt(0);
  write(archive);
  archive.patchInt(0, archive.position - LENGTH_BYTES);
  return Buffer.from(archive.bytes());
}

export function encodeRequest(xid: number, type: number, writeBody?: Write): Buffer {
  return encodeFrame((archive) => {
    RequestHeader.write(archive, { xid, type });
    writeBody?.(archive);
  });
}
