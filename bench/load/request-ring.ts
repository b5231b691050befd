/**
 * A ring buffer of prebuilt request frames for one session. During the load, only xids and path digits are written.
 *
 * The frames are contiguous in one buffer, so n consecutive requests form one slice and are sent with one write. A slot
 * is reused after `slots` requests.
 *
 * Invariant: a slot is not modified while its request may still be queued in the socket. A session has at most K
 * outstanding requests and the ring has more than K slots, so a slot's previous request has already been answered.
 */
import { Buffer } from 'node:buffer';
import type { RecordType } from '#04-serialization/record-type.js';
import { type MultiStep, writeMultiRequest } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { encodeRequest, LENGTH_BYTES } from './frames.js';

const MIN_SLOTS = 128;
const ASCII_ZERO = 0x30;

/** Each run of n `#` characters in a path is replaced with the last n digits of the request's sequence number. */
const PLACEHOLDER_PATTERN = /#+/g;

/** A prebuilt frame, and the positions in it that receive the request's sequence number. */
export interface RequestTemplate {
  /** The frame with its length prefix. Its xid is `fixedXid`, or 0 as a placeholder. */
  readonly frame: Buffer;
  /** The reserved xid of a request such as a ping, or null for ordinary requests. */
  readonly fixedXid: number | null;
  readonly isMulti: boolean;
  readonly numberFields: readonly NumberField[];
}

interface NumberField {
  readonly offset: number;
  readonly digits: number;
}

/** Builds a template from an opcode and its record, whose path may contain runs of `#`. */
export function requestTemplate<T extends { readonly path: string | null }>(
  type: OpCode,
  record: RecordType<T>,
  value: T,
): RequestTemplate {
  const frame = encodeRequest(0, type, (archive) => record.write(archive, value));
  return { frame, fixedXid: null, isMulti: false, numberFields: findNumberFields(frame, value.path ?? '') };
}

/** Builds a multi template. The paths of its operations may contain runs of `#` and must be distinct. */
export function multiTemplate(steps: readonly MultiStep[]): RequestTemplate {
  const frame = encodeRequest(0, OpCode.multi, (archive) => writeMultiRequest(archive, steps));
  const numberFields = steps.flatMap(({ record }) => findNumberFields(frame, record.path ?? ''));
  return { frame, fixedXid: null, isMulti: true, numberFields };
}

/** Builds a template for a request without a body. */
export function headerOnlyTemplate(type: OpCode, fixedXid: number | null = null): RequestTemplate {
  return { frame: encodeRequest(fixedXid ?? 0, type), fixedXid, isMulti: false, numberFields: [] };
}

export class RequestRing {
  /** The output of `prepare`: one slice of the ring, and a second one if the requests wrap around. */
  first: Buffer;
  second: Buffer | null = null;

  private readonly templates: readonly RequestTemplate[];
  private readonly slots: number;
  private readonly buffer: Buffer;
  /** The start offset of each slot, followed by the end offset of the last. */
  private readonly offsets: Int32Array;
  private preparedCount = 0;

  /**
   * @param templates the requests to repeat, in order
   * @param maxOutstanding the maximum number of requests in flight
   */
  constructor(templates: readonly RequestTemplate[], maxOutstanding: number) {
    const period = templates.length;
    this.templates = templates;
    this.slots = period * Math.ceil(Math.max(MIN_SLOTS, 4 * maxOutstanding) / period);
    const frames = Array.from({ length: this.slots }, (_, slot) => this.templateOf(slot).frame);
    this.buffer = Buffer.concat(frames);
    this.first = this.buffer;
    this.offsets = new Int32Array(this.slots + 1);
    for (let slot = 0; slot < this.slots; slot++) {
      this.offsets[slot + 1] = (this.offsets[slot] as number) + (frames[slot] as Buffer).length;
    }
  }

  /** The number of requests prepared so far, which is also the next sequence number. */
  get count(): number {
    return this.preparedCount;
  }

  /** Returns the xid of the request with this sequence number. */
  xidOf(number: number): number {
    return this.templateOf(number).fixedXid ?? number + 1;
  }

  /** @param number a sequence number or its slot, which have the same template */
  templateOf(number: number): RequestTemplate {
    return this.templates[number % this.templates.length] as RequestTemplate;
  }

  /** Prepares the next `count` requests in `first` and `second`. */
  prepare(count: number): void {
    const firstSlot = this.preparedCount % this.slots;
    const endSlot = firstSlot + count;
    for (let slot = firstSlot; slot < endSlot; slot++) this.fillSlot(slot < this.slots ? slot : slot - this.slots);
    if (endSlot <= this.slots) {
      this.first = this.slice(firstSlot, endSlot);
      this.second = null;
    } else {
      this.first = this.slice(firstSlot, this.slots);
      this.second = this.slice(0, endSlot - this.slots);
    }
  }

  private fillSlot(slot: number): void {
    const number = this.preparedCount++;
    const template = this.templateOf(slot);
    const start = this.offsets[slot] as number;
    if (template.fixedXid === null) this.buffer.writeInt32BE(number + 1, start + LENGTH_BYTES);
    const fields = template.numberFields;
    for (let i = 0; i < fields.length; i++) writeLastDigits(this.buffer, start, fields[i] as NumberField, number);
  }

  private slice(fromSlot: number, toSlot: number): Buffer {
    return this.buffer.subarray(this.offsets[fromSlot], this.offsets[toSlot]);
  }
}

function writeLastDigits(buffer: Buffer, frameStart: number, field: NumberField, number: number): void {
  let rest = number;
  for (let at = frameStart + field.offset + field.digits - 1; at >= frameStart + field.offset; at--) {
    const quotient = Math.trunc(rest / 10);
    buffer[at] = ASCII_ZERO + rest - quotient * 10;
    rest = quotient;
  }
}

function findNumberFields(frame: Buffer, path: string): NumberField[] {
  const pathStart = frame.indexOf(path);
  return Array.from(path.matchAll(PLACEHOLDER_PATTERN), (run) => ({
    offset: pathStart + run.index,
    digits: run[0].length,
  }));
}
