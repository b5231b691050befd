/** A fake client with a single znode, which can inject a conflict or a failure into the next write. */
import { Buffer } from 'node:buffer';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type * as learners from '#22-distributed-id/id-block-allocator.js';
import { withDisplayName } from '../runner/report/format-value.js';

export type AllocatorModule = typeof learners;

export const PATH = '/payout/numbers';

/** A fault to inject into the next write. */
export type WriteFault =
  | 'another client reserves 5'
  | 'the connection breaks before the write is applied'
  | 'the connection breaks after the write is applied'
  | 'the server rejects the write';

export class FakeZnode {
  /** The high-water mark, or null if the node does not exist. */
  reserved: number | null;
  fault: WriteFault | null = null;
  private version = 0;

  constructor(reserved: number | null) {
    this.reserved = reserved;
  }

  /** Simulates a reservation by another client. */
  reserveElsewhere(count: number): void {
    this.set((this.reserved ?? 0) + count);
  }

  /** The subset of the client API that is needed to keep a counter in a node. */
  get client(): ZooKeeper {
    const client = {
      status: 'connected',
      world: INSTANT_WORLD,
      until: async () => {},
      sync: async () => {},
      exists: async () => (this.reserved === null ? null : this.stat),
      getData: async (path: string) => {
        this.check('getData', path);
        return { data: encodeCounter(this.reserved ?? 0), stat: this.stat };
      },
      setData: async (path: string, data: Uint8Array, version = -1) => this.write('setData', path, data, version),
      create: async (path: string, data?: Uint8Array) => {
        if (this.reserved !== null) throw operationError(ErrorCode.NodeExists, 'create');
        this.reserved = 0;
        this.write('create', path, data ?? Buffer.alloc(0), -1);
        return path;
      },
      ensurePath: async (path: string) => {
        if (path === PATH) this.reserved ??= 0;
      },
    };
    return withDisplayName(client as unknown as ZooKeeper, 'client');
  }

  private get stat(): { version: number } {
    return { version: this.version };
  }

  private write(operation: string, path: string, data: Uint8Array, version: number): { version: number } {
    this.check(operation, path);
    const { fault } = this;
    this.fault = null;
    if (fault === 'another client reserves 5') this.reserveElsewhere(5);
    if (fault === 'the connection breaks before the write is applied')
      throw operationError(ErrorCode.ConnectionLoss, operation);
    if (fault === 'the server rejects the write') throw operationError(ErrorCode.NoAuth, operation);
    if (version !== -1 && version !== this.version) throw operationError(ErrorCode.BadVersion, operation);
    this.set(data.length === 0 ? 0 : Number(Buffer.from(data).readBigInt64BE()));
    if (fault === 'the connection breaks after the write is applied')
      throw operationError(ErrorCode.ConnectionLoss, operation);
    return this.stat;
  }

  private set(reserved: number): void {
    this.reserved = reserved;
    this.version++;
  }

  private check(operation: string, path: string): void {
    if (path !== PATH || this.reserved === null) throw operationError(ErrorCode.NoNode, operation, path);
  }
}

const operationError = (code: ErrorCode, operation: string, path = PATH): OperationError => {
  const isLost = code === ErrorCode.ConnectionLoss;
  return new OperationError(code, { operation, path, isSent: true, outcome: isLost ? 'unknown' : 'notDone' });
};

function encodeCounter(number: number): Buffer {
  const bytes = Buffer.alloc(number === 0 ? 0 : 8);
  if (number !== 0) bytes.writeBigInt64BE(BigInt(number));
  return bytes;
}

/** A world whose timers fire at once, for solutions that back off before retrying. */
const INSTANT_WORLD = {
  clock: {
    monotonicMs: () => 0,
    wallMs: () => 0,
    schedule: (_delayMs: number, run: () => void) => {
      queueMicrotask(run);
      return { cancel: () => {} };
    },
  },
  random: { integer: () => 0 },
  log: { info: () => {}, warn: () => {}, error: () => {} },
};
