/** Maps each operation to the records that a test needs to encode its request and decode its reply. */
import type { RecordType } from '#04-serialization/record-type.js';
import { type MultiResult, type MultiStep, readMultiResponse, writeMultiRequest } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { operations as all } from '#06-network-protocol/operations.js';

const multiCodec = {
  request: { write: writeMultiRequest } satisfies Writer<readonly MultiStep[]>,
  reply: { read: readMultiResponse } satisfies Reader<MultiResult[]>,
};

export const operations = {
  ...all,
  multi: { code: OpCode.multi, ...multiCodec },
  multiRead: { code: OpCode.multiRead, ...multiCodec },
};

export type OperationName = keyof typeof operations;
export type RequestOf<N extends OperationName> =
  (typeof operations)[N]['request'] extends Writer<infer Request> ? Request : null;
export type ResponseOf<N extends OperationName> =
  (typeof operations)[N]['reply'] extends Reader<infer Response> ? Response : null;

type Writer<T> = Pick<RecordType<T>, 'write'>;
type Reader<T> = Pick<RecordType<T>, 'read'>;
