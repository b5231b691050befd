/** A znode tree that executes one request at a time, and is cheap enough for the searches to rebuild at every step. */
import type { Buffer } from 'node:buffer';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Stat } from '#05-jute/records/data.js';
import {
  Create2Response,
  CreateRequest,
  ExistsResponse,
  GetChildren2Response,
  GetDataResponse,
  GetEphemeralsResponse,
} from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { EventTypeName } from '#06-network-protocol/event-types.js';
import { sessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode, isEphemeral, isSequential } from '#06-network-protocol/znode/create-mode.js';
import type { ClientRequest } from '#10-client-cnxn/requests/client-request.js';

export interface FakeNode {
  /** The name of the client that created it. */
  readonly owner: string;
  readonly mode: CreateMode;
  readonly data: Buffer | null;
  readonly stat: Stat;
}

/** Nodes are immutable, so a shallow copy is a snapshot. */
export type Tree = ReadonlyMap<string, FakeNode>;

export interface Reply {
  readonly code: ErrorCode;
  /** Valid until the next request. */
  readonly body: BinaryInputArchive;
}

const CREATES: readonly OpCode[] = [OpCode.create, OpCode.create2, OpCode.createContainer];
/** The client's registry is the only table of watches, so these requests just succeed. */
const NO_OPS: readonly OpCode[] = [OpCode.sync, OpCode.addWatch, OpCode.removeWatches, OpCode.checkWatches];

export const isWrite = ({ type }: ClientRequest<unknown>): boolean => type === OpCode.delete || CREATES.includes(type);

/** Whether a read-only server refuses the request. */
export const needsQuorum = (request: ClientRequest<unknown>): boolean =>
  isWrite(request) || request.type === OpCode.sync;

export const childrenOf = (tree: Tree, directory: string): string[] =>
  [...tree.keys()].filter((path) => path !== '/' && parentOf(path) === directory);

export const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';

const archive = new BinaryOutputArchive();

export class FakeServer {
  readonly tree = new Map<string, FakeNode>();
  /** Called with each watch event. */
  readonly listeners: ((type: EventTypeName, path: string) => void)[] = [];
  /** The paths whose ACL forbids `getData` and `getChildren`. */
  readonly unreadable = new Set<string>();
  /** In a late epoch, so that a zxid does not fit in a `number`. */
  private lastZxid = 0x7000_0000_0000_0100n;
  private wallMs = 1_800_000_000_000;

  constructor() {
    this.tree.set('/', this.newNode('', CreateMode.persistent, null));
  }

  /** Starts a new epoch, under a leader whose clock is a second behind the old leader's. */
  changeLeader(): void {
    this.lastZxid = ((this.lastZxid >> 32n) + 1n) << 32n;
    this.wallMs -= 1000;
  }

  /** @returns the path of the new node, or an error code */
  create(owner: string, prefix: string, mode: CreateMode, data: Buffer | null = null): string | ErrorCode {
    const parent = this.tree.get(parentOf(prefix));
    if (!parent) return ErrorCode.NoNode;
    const path = isSequential(mode) ? prefix + String(parent.stat.cversion).padStart(10, '0') : prefix;
    if (this.tree.has(path)) return ErrorCode.NodeExists;
    this.tree.set(path, this.newNode(owner, mode, data));
    this.onChildChanged('NodeCreated', path, 1);
    return path;
  }

  delete(path: string): ErrorCode {
    if (childrenOf(this.tree, path).length > 0) return ErrorCode.NotEmpty;
    if (!this.tree.delete(path)) return ErrorCode.NoNode;
    this.lastZxid++;
    this.onChildChanged('NodeDeleted', path, -1);
    return ErrorCode.OK;
  }

  /** Rewrites a node's data. */
  write(path: string): void {
    this.updateStat(path, ({ version }) => ({ version: version + 1, mzxid: this.nextZxid() }));
    this.notify('NodeDataChanged', path);
  }

  expireSession(owner: string): void {
    for (const path of this.ephemeralsOf(owner)) this.delete(path);
  }

  /** @param snapshot the tree of the read-only server that the client is connected to, if it is */
  execute(owner: string, request: ClientRequest<unknown>, snapshot: Tree | null): Reply {
    const isRefused = snapshot !== null && needsQuorum(request);
    archive.reset();
    const code = isRefused ? ErrorCode.NotReadOnly : this.writeReply(owner, request, snapshot ?? this.tree);
    return { code, body: new BinaryInputArchive(archive.bytes()) };
  }

  private writeReply(owner: string, request: ClientRequest<unknown>, tree: Tree): ErrorCode {
    const { type, path = '/' } = request;
    if (CREATES.includes(type)) return this.executeCreate(owner, request);
    if (type === OpCode.delete) return this.delete(path);
    const node = tree.get(path);
    if (NO_OPS.includes(type)) archive.writeInt(ErrorCode.OK);
    else if (type === OpCode.getEphemerals)
      GetEphemeralsResponse.write(archive, { ephemerals: this.ephemeralsOf(owner).filter((p) => p.startsWith(path)) });
    else if (!node) return ErrorCode.NoNode;
    else if (type === OpCode.exists) ExistsResponse.write(archive, node);
    else if (this.unreadable.has(path)) return ErrorCode.NoAuth;
    else if (type === OpCode.getData) GetDataResponse.write(archive, node);
    else if (type === OpCode.getChildren2)
      GetChildren2Response.write(archive, { children: childrenOf(tree, path).map(nameOf).reverse(), stat: node.stat });
    else return ErrorCode.Unimplemented;
    return ErrorCode.OK;
  }

  private executeCreate(owner: string, request: ClientRequest<unknown>): ErrorCode {
    const body = new BinaryOutputArchive(256);
    request.writeBody?.(body);
    const { path: prefix, flags, data } = CreateRequest.read(new BinaryInputArchive(body.bytes()));
    const path = this.create(owner, prefix ?? '', flags as CreateMode, data);
    if (typeof path !== 'string') return path;
    Create2Response.write(archive, { path, stat: (this.tree.get(path) as FakeNode).stat });
    return ErrorCode.OK;
  }

  private ephemeralsOf(owner: string): string[] {
    return [...this.tree].filter(([, node]) => node.owner === owner && isEphemeral(node.mode)).map(([path]) => path);
  }

  private newNode(owner: string, mode: CreateMode, data: Buffer | null): FakeNode {
    const czxid = this.nextZxid();
    const times = { czxid, mzxid: czxid, pzxid: czxid, ctime: this.wallMs, mtime: this.wallMs };
    const counts = { version: 0, cversion: 0, aversion: 0, dataLength: data?.length ?? 0, numChildren: 0 };
    return { owner, mode, data, stat: { ...times, ...counts, ephemeralOwner: sessionId(isEphemeral(mode) ? 1n : 0n) } };
  }

  private onChildChanged(type: EventTypeName, path: string, childCountChange: number): void {
    this.updateStat(parentOf(path), ({ cversion, numChildren }) => ({
      cversion: cversion + 1,
      numChildren: numChildren + childCountChange,
      pzxid: zxid(this.lastZxid),
    }));
    this.notify(type, path);
    this.notify('NodeChildrenChanged', parentOf(path));
  }

  private updateStat(path: string, changes: (stat: Stat) => Partial<Stat>): void {
    const node = this.tree.get(path) as FakeNode;
    this.tree.set(path, { ...node, stat: { ...node.stat, ...changes(node.stat) } });
  }

  private notify(type: EventTypeName, path: string): void {
    for (const listener of this.listeners) listener(type, path);
  }

  private nextZxid(): Zxid {
    return zxid(++this.lastZxid);
  }
}
