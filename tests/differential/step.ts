/**
 * The steps of a differential run. They are plain values, so they can be sent to both servers, shrunk and printed.
 *
 * Each sequence has its own root node under `/`, so many sequences can run on one server in turn. Paths write that root
 * as `~`. A `RelativeZxid` is an offset from the last zxid that the session has seen.
 */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { RequestHeader } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { type OperationName, operations, type RequestOf } from '#tests/clients/operations.js';

/** Long enough to survive a temporary suspension of the run. */
export const LONG_TIMEOUT_MS = 600_000;

/** Identifies a session within a sequence: 0 is A, 1 is B. */
export type Slot = number;

export type Step =
  /** Opens a session if the slot has none. */
  | { readonly kind: 'open'; readonly slot: Slot; readonly timeoutMs: number }
  /** Reconnects the session, whether or not its previous connection is still open. */
  | {
      readonly kind: 'return';
      readonly slot: Slot;
      readonly timeoutMs: number;
      readonly password: 'right' | 'wrong';
      /** Whether the client reports its real last zxid or one that is ahead of the server. */
      readonly claimedZxid: 'true' | 'too much';
    }
  /** Closes the connection but keeps the session. */
  | { readonly kind: 'drop'; readonly slot: Slot }
  /** Leaves the session idle until it expires. */
  | { readonly kind: 'expire'; readonly slot: Slot }
  /** Sends one request, or several pipelined requests. */
  | { readonly kind: 'requests'; readonly slot: Slot; readonly requests: readonly RequestSpec[] };

export interface RequestSpec {
  /** Determines how the reply is decoded. Null for an unknown opcode or a malformed body. */
  readonly operation: OperationName | null;
  readonly opcode: number;
  /** The operation's record, which may contain `~` and `RelativeZxid`, or raw bytes. */
  readonly body: unknown;
}

/** An offset back from the last zxid that the session has seen. */
export interface RelativeZxid {
  readonly zxidBack: number;
}

export const isRelativeZxid = (value: object): value is RelativeZxid => 'zxidBack' in value;

/** Builds a request for a known operation. A `RelativeZxid` may stand in for a zxid. */
export function requestSpec<N extends OperationName>(
  operation: N,
  body: { readonly [Field in keyof RequestOf<N>]: RequestOf<N>[Field] | RelativeZxid } | null,
): RequestSpec {
  return { operation, opcode: operations[operation].code, body };
}

/** Replaces `~` and `RelativeZxid` placeholders with concrete values. */
export function resolveBody(body: unknown, root: string, lastZxidSeen: bigint): unknown {
  const resolve = (value: unknown): unknown => {
    if (typeof value === 'string') return value.replaceAll('~', root);
    if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value;
    if (Array.isArray(value)) return value.map(resolve);
    if (isRelativeZxid(value)) return lastZxidSeen - BigInt(value.zxidBack);
    return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, resolve(field)]));
  };
  return resolve(body);
}

/** Encodes a request frame without its length prefix. */
export function encodeRequest(spec: RequestSpec, xid: number, root: string, lastZxidSeen: bigint): Buffer {
  const { operation, opcode, body } = spec;
  const archive = new BinaryOutputArchive();
  RequestHeader.write(archive, { xid, type: opcode });
  if (operation === null) archive.writeRaw(body as Buffer);
  else operations[operation].request?.write(archive, resolveBody(body, root, lastZxidSeen) as never);
  return archive.bytes();
}

export const slotName = (slot: Slot): string => String.fromCharCode('A'.charCodeAt(0) + slot);

/** Opcodes that cannot trigger events in other sessions. */
const readOpcodes: ReadonlySet<number> = new Set([
  OpCode.exists,
  OpCode.getData,
  OpCode.getACL,
  OpCode.getChildren,
  OpCode.getChildren2,
  OpCode.getAllChildrenNumber,
  OpCode.getEphemerals,
  OpCode.sync,
  OpCode.ping,
  OpCode.multiRead,
  OpCode.whoAmI,
  OpCode.setWatches,
  OpCode.setWatches2,
  OpCode.addWatch,
  OpCode.checkWatches,
  OpCode.removeWatches,
]);

/** Whether only the step's own session can observe its effects. */
export function isReadOnlyStep(step: Step): boolean {
  return step.kind === 'requests' && step.requests.every(({ opcode }) => readOpcodes.has(opcode));
}
