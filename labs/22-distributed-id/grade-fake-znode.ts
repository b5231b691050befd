/** A fake server with a single znode. A check decides when each request to it is executed, and whether it fails. */
import { Buffer } from 'node:buffer';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { queueMacrotask } from '#simulator/world/macrotask.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { withDisplayName } from '../runner/report/format-value.js';

export type AllocatorModule = typeof import('#22-distributed-id/id-block-allocator.js');

export const PATH = '/payout/numbers';

export interface FakeRequest {
  readonly operation: string;
  /** The high-water mark that it writes; null if it writes none. */
  readonly mark: number | null;
  /** The version that it expects, or -1. */
  readonly version: number;
  /** @throws {OperationError} the server's error */
  readonly execute: () => unknown;
}

/** Carries a request to the server. @returns the reply, or a promise of it */
export type Transport = (request: FakeRequest) => unknown;

export class FakeZnode {
  /** The high-water mark, or null if the node does not exist. */
  mark: number | null;
  version = 0;
  /** Whether the node holds some other application's data. */
  isCorrupt = false;

  constructor(mark: number | null) {
    this.mark = mark;
  }

  /** Simulates a reservation by another client. */
  reserveElsewhere(count: number): void {
    this.setMark((this.mark ?? 0) + count);
  }

  setMark(mark: number): void {
    this.mark = mark;
    this.version++;
  }

  /** Returns the subset of the client API that is needed to keep a counter in a node. */
  connect(transport: Transport = ({ execute }) => execute()): ZooKeeper {
    const send = async (operation: string, execute: () => unknown, mark: number | null = null, version = -1) =>
      transport({ operation, mark, version, execute });
    const create = (path: string, data: Uint8Array | string | undefined, result: () => unknown): Promise<unknown> => {
      const mark = decodeMark(data);
      const execute = (): unknown => {
        if (path !== PATH || this.mark !== null) throw operationError(ErrorCode.NodeExists, 'create', path);
        this.mark = mark ?? 0;
        return result();
      };
      return send('create', execute, mark || null);
    };
    const client = {
      status: 'connected',
      world: INSTANT_WORLD,
      until: async () => {},
      onEnd: () => () => {},
      sync: () => send('sync', () => {}),
      exists: (path: string) => send('exists', () => (path === PATH && this.mark === null ? null : this.stat)),
      getData: (path: string) => send('getData', () => this.read(path)),
      setData: (path: string, data: Uint8Array, version = -1) =>
        send('setData', () => this.write(path, data, version), decodeMark(data), version),
      create: (path: string, data?: Uint8Array) => create(path, data, () => path),
      createWithStat: (path: string, data?: Uint8Array) => create(path, data, () => ({ path, stat: this.stat })),
      ensurePath: (path: string) =>
        send('ensurePath', () => {
          if (path === PATH) this.mark ??= 0;
        }),
    };
    return withDisplayName(client as unknown as ZooKeeper, 'client');
  }

  private get stat(): { version: number } {
    return { version: this.version };
  }

  private read(path: string): { data: Buffer; stat: { version: number } } {
    if (path !== PATH || this.mark === null) throw operationError(ErrorCode.NoNode, 'getData', path);
    return { data: this.isCorrupt ? Buffer.from('text') : encodeMark(this.mark), stat: this.stat };
  }

  private write(path: string, data: Uint8Array, version: number): { version: number } {
    if (path !== PATH || this.mark === null) throw operationError(ErrorCode.NoNode, 'setData', path);
    if (version !== -1 && version !== this.version) throw operationError(ErrorCode.BadVersion, 'setData');
    this.setMark(decodeMark(data) ?? 0);
    return this.stat;
  }
}

export const operationError = (code: ErrorCode, operation: string, path = PATH): OperationError => {
  const isLost = code === ErrorCode.ConnectionLoss;
  return new OperationError(code, { operation, path, isSent: true, outcome: isLost ? 'unknown' : 'notDone' });
};

/** Resolves once all promise callbacks have run. */
export const flushPromises = (): Promise<void> => new Promise<void>(queueMacrotask);

const decodeMark = (data: Uint8Array | string | undefined): number | null =>
  data?.length ? Number(Buffer.from(data).readBigInt64BE()) : null;

function encodeMark(mark: number): Buffer {
  const bytes = Buffer.alloc(mark === 0 ? 0 : 8);
  if (mark !== 0) bytes.writeBigInt64BE(BigInt(mark));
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
  random: new SeededRandom(1),
  log: { info: () => {}, warn: () => {}, error: () => {} },
};
