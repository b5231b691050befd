/**
 * Checks a server's replies against a minimal model, a map from paths to nodes. The model executes the same requests in
 * zxid order and must produce the same results, errors, data and Stat fields, except for the timestamps.
 *
 * The model needs to see every write. It cannot check a run in which connections break or sessions expire, because such
 * a run has writes without a reply.
 */
import { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import type { MultiResult, MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { type CreateMode, isEphemeral, isSequential } from '#06-network-protocol/znode/create-mode.js';
import { type Exchange, ReplyViolation } from '#simulator/cluster/server/exchanges.js';

/**
 * @param exchanges every exchange since the server started with an empty tree
 * @returns the number of exchanges checked, which excludes operations that the model does not support
 * @throws {ReplyViolation} at the first incorrect reply
 */
export function checkReplies(exchanges: readonly Exchange[]): number {
  const model = new ModelServer();
  let checked = 0;
  for (const exchange of [...exchanges].sort(compareHistoryOrder)) {
    const expected = model.execute(exchange);
    if (expected === null) continue;
    checked++;
    const actual = { error: exchange.error, reply: exchange.reply };
    if (formatReply(actual) === formatReply(expected)) continue;
    throw new ReplyViolation(`${exchange.text}: expected ${formatReply(expected)}, got ${formatReply(actual)}`);
  }
  return checked;
}

/** A read sorts after the write with the same zxid, because it sees that write. */
function compareHistoryOrder(a: Exchange, b: Exchange): number {
  if (a.zxid !== b.zxid) return a.zxid < b.zxid ? -1 : 1;
  return Number(b.isWrite) - Number(a.isWrite);
}

interface ModelReply {
  readonly error: number;
  readonly reply: object | null;
}

interface ModelNode {
  readonly data: Buffer | null;
  readonly owner: bigint;
  readonly czxid: bigint;
  readonly mzxid: bigint;
  readonly version: number;
  /** The zxid of the last child create or delete. */
  readonly pzxid: bigint;
  readonly childrenCreated: number;
}

type RequestContext = Pick<Exchange, 'session' | 'zxid'>;

class ModelError extends Error {
  readonly code: ErrorCode;
  constructor(code: ErrorCode) {
    super(errorCodeName(code));
    this.code = code;
  }
}

class ModelServer {
  private nodes = new Map<string, ModelNode>([['/', newNode(null, 0n, 0n)]]);

  /** @returns null for an unsupported operation */
  execute(exchange: Exchange): ModelReply | null {
    const before = new Map(this.nodes);
    try {
      const reply =
        exchange.opcode === OpCode.multi
          ? this.multi(exchange)
          : this.executeOp(exchange.opcode, exchange, exchange.request);
      return reply === undefined ? null : { error: ErrorCode.OK, reply };
    } catch (error) {
      if (!(error instanceof ModelError)) throw error;
      this.nodes = before;
      return { error: error.code, reply: null };
    }
  }

  /** @returns the reply record, or undefined for an unsupported operation */
  private executeOp(opcode: number, context: RequestContext, request: unknown): object | null | undefined {
    const record = request as { path: string; data: Buffer | null; version: number; flags: CreateMode };
    switch (opcode) {
      case OpCode.create:
        return { path: this.create(record, context) };
      case OpCode.create2: {
        const path = this.create(record, context);
        return { path, stat: this.stat(path) };
      }
      case OpCode.setData:
        return { stat: this.setData(record, context) };
      case OpCode.delete:
        return this.delete(record, context);
      case OpCode.check:
        return this.check(record.path, record.version) && null;
      case OpCode.exists:
        return { stat: this.stat(record.path) };
      case OpCode.getData:
        return { data: this.find(record.path).data, stat: this.stat(record.path) };
      case OpCode.getChildren2:
        return { children: this.children(record.path), stat: this.stat(record.path) };
      case OpCode.closeSession:
        return this.closeSession(context);
      default:
        return undefined;
    }
  }

  private multi(exchange: Exchange): object {
    const { steps } = exchange.request as { steps: MultiStep[] };
    const before = new Map(this.nodes);
    const results: object[] = [];
    for (const [i, { type, record }] of steps.entries()) {
      try {
        results.push({ type, ...this.executeOp(type, exchange, record) });
      } catch (error) {
        if (!(error instanceof ModelError)) throw error;
        this.nodes = before;
        return {
          results: steps.map((_, j) =>
            failedStep(j < i ? ErrorCode.OK : j === i ? error.code : ErrorCode.RuntimeInconsistency),
          ),
        };
      }
    }
    return { results };
  }

  // ------------------------------------------------------------------------------------------ writes

  private create(
    { path: requestedPath, data, flags }: { path: string; data: Buffer | null; flags: CreateMode },
    { session, zxid }: RequestContext,
  ): string {
    const parent = this.find(parentOf(requestedPath));
    const path = isSequential(flags) ? requestedPath + String(parent.childrenCreated).padStart(10, '0') : requestedPath;
    if (this.nodes.has(path)) throw new ModelError(ErrorCode.NodeExists);
    if (parent.owner !== 0n) throw new ModelError(ErrorCode.NoChildrenForEphemerals);
    this.nodes.set(parentOf(path), { ...parent, pzxid: zxid, childrenCreated: parent.childrenCreated + 1 });
    this.nodes.set(path, newNode(data, zxid, isEphemeral(flags) ? session : 0n));
    return path;
  }

  private setData(
    { path, data, version }: { path: string; data: Buffer | null; version: number },
    { zxid }: RequestContext,
  ): object {
    const node = this.check(path, version);
    this.nodes.set(path, { ...node, data, version: node.version + 1, mzxid: zxid });
    return this.stat(path);
  }

  private delete({ path, version }: { path: string; version: number }, { zxid }: RequestContext): null {
    this.check(path, version);
    if (this.children(path).length > 0) throw new ModelError(ErrorCode.NotEmpty);
    this.nodes.delete(path);
    this.nodes.set(parentOf(path), { ...this.find(parentOf(path)), pzxid: zxid });
    return null;
  }

  private closeSession(context: RequestContext): null {
    for (const [path, { owner }] of [...this.nodes])
      if (owner === context.session) this.delete({ path, version: -1 }, context);
    return null;
  }

  // ------------------------------------------------------------------------------------------- reads

  private find(path: string): ModelNode {
    const node = this.nodes.get(path);
    if (!node) throw new ModelError(ErrorCode.NoNode);
    return node;
  }

  private check(path: string, version: number): ModelNode {
    const node = this.find(path);
    if (version !== -1 && version !== node.version) throw new ModelError(ErrorCode.BadVersion);
    return node;
  }

  private children(path: string): string[] {
    return [...this.nodes.keys()]
      .filter((other) => other !== '/' && parentOf(other) === path)
      .map((other) => other.slice(path.length + 1));
  }

  private stat(path: string): Omit<Stat, 'ctime' | 'mtime'> {
    const { data, owner, czxid, mzxid, version, pzxid, childrenCreated } = this.find(path);
    const numChildren = this.children(path).length;
    return {
      czxid,
      mzxid,
      version,
      cversion: 2 * childrenCreated - numChildren,
      aversion: 0,
      ephemeralOwner: owner,
      dataLength: data?.length ?? 0,
      numChildren,
      pzxid,
    } as Omit<Stat, 'ctime' | 'mtime'>;
  }
}

function newNode(data: Buffer | null, zxid: bigint, owner: bigint): ModelNode {
  return { data, owner, czxid: zxid, mzxid: zxid, version: 0, pzxid: zxid, childrenCreated: 0 };
}

const failedStep = (error: number): MultiResult => ({ type: OpCode.error, error });

const parentOf = (path: string): string => path.slice(0, Math.max(1, path.lastIndexOf('/')));

/** A canonical form for comparison: fields and children are sorted, and timestamps are omitted. */
function formatReply({ error, reply }: ModelReply): string {
  return `${errorCodeName(error)} ${formatValue(reply)}`;
}

function formatValue(value: unknown): string {
  if (value === null || typeof value !== 'object') return String(value);
  if (Buffer.isBuffer(value)) return JSON.stringify(value.toString('latin1'));
  if (Array.isArray(value)) return `[${value.map(formatValue).join(', ')}]`;
  const fields = Object.entries(value).filter(([name]) => name !== 'ctime' && name !== 'mtime');
  const texts = fields.map(
    ([name, field]) => `${name} ${formatValue(name === 'children' ? [...field].sort() : field)}`,
  );
  return `{${texts.sort().join(', ')}}`;
}
