/**
 * Decodes the traffic between one process and a ZooKeeper server. The server cannot tell us as much: its
 * log has no reads, and `wchc` lists no child watches.
 */
import type { ConnectResponse, ReplyHeader, RequestHeader, SetWatches2, WatcherEvent } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { EventType, eventTypeName } from '#06-network-protocol/event-types.js';
import type { MultiResult, MultiStep } from '#06-network-protocol/multi.js';
import { OpCode, opCodeName } from '#06-network-protocol/opcodes.js';
import { type Packet, PacketDecoder } from '#06-network-protocol/packet-decoder.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Tap } from '#tests/processes/tcp-proxy.node.js';

export const LOOPBACK = '127.0.0.1';

/** A request, or a step of a multi. */
export interface Step {
  readonly op: string;
  readonly path: string;
  readonly data: string;
  /** The expected version, or -1. */
  readonly version: number;
  readonly isEphemeral: boolean;
}

/** A request that has been answered. Only a multi has several steps. */
export interface Exchange {
  readonly steps: readonly Step[];
  readonly isWrite: boolean;
  readonly hasSucceeded: boolean;
}

/** A watch from `exists` counts as a data watch, as it does on the server. */
export type Watch = `${'data' | 'children' | 'persistent' | 'recursive'} ${string}`;

interface RequestFields extends Partial<SetWatches2> {
  readonly path?: string | null;
  readonly data?: unknown;
  readonly version?: number;
  readonly flags?: number;
  readonly watch?: boolean;
  readonly mode?: number;
  readonly steps?: readonly MultiStep[];
}

interface Request {
  readonly type: number;
  readonly fields: RequestFields;
}

const WRITES = /^(?:create|delete|setData|setACL|multi$)/;

export class Wiretap {
  readonly exchanges: Exchange[] = [];
  /** The notifications so far, such as `NodeDeleted /controller`. */
  readonly events: string[] = [];
  /** The timeout of each session that the process has opened, by session ID. */
  readonly sessionTimeoutsMs = new Map<bigint, number>();
  /** The watches of each open connection. */
  private readonly connections = new Set<Set<Watch>>();

  /** The watches that are set now. It does not follow `removeWatches`, which neither Kafka nor Dubbo sends in these runs. */
  get watches(): Watch[] {
    return [...this.connections].flatMap((watches) => [...watches]).sort();
  }

  /** Returns the tap for a new connection through a `TcpProxy`. */
  createTap(): Tap {
    const decoder = new PacketDecoder();
    const pending = new Map<number, Request>();
    const watches = new Set<Watch>();
    this.connections.add(watches);
    return {
      onData: (direction, bytes) => {
        if (direction === 'toTarget')
          for (const packet of decoder.feedClientBytes(bytes)) trackRequest(packet, pending);
        else for (const packet of decoder.feedServerBytes(bytes)) this.onServerPacket(packet, pending, watches);
      },
      // A server forgets the watches of a closed connection.
      onClose: () => this.connections.delete(watches),
    };
  }

  private onServerPacket({ kind, details }: Packet, pending: Map<number, Request>, watches: Set<Watch>): void {
    if (kind === 'connectResponse') {
      const { sessionId, timeOut } = details.record as ConnectResponse;
      if (timeOut > 0) this.sessionTimeoutsMs.set(sessionId, timeOut);
    } else if (kind === 'event') {
      const { type, path } = details.record as WatcherEvent;
      this.events.push(`${eventTypeName(type)} ${path}`);
      if (type !== EventType.NodeChildrenChanged) watches.delete(`data ${path}`);
      if (type === EventType.NodeChildrenChanged || type === EventType.NodeDeleted) watches.delete(`children ${path}`);
    } else if (kind === 'reply') {
      const { xid, err } = details.header as ReplyHeader;
      const request = pending.get(xid);
      if (!request) return;
      pending.delete(xid);
      for (const watch of watchesSetBy(request, err)) watches.add(watch);
      this.exchanges.push(toExchange(request, err, details.record ?? {}));
    }
  }
}

function trackRequest({ kind, details }: Packet, pending: Map<number, Request>): void {
  if (kind !== 'request') return;
  const { xid, type } = details.header as RequestHeader;
  if (type !== OpCode.ping) pending.set(xid, { type, fields: details.record ?? {} });
}

function watchesSetBy({ type, fields }: Request, error: number): Watch[] {
  if (fields.watch && (error === ErrorCode.OK || type === OpCode.exists)) {
    return [`${type === OpCode.getData || type === OpCode.exists ? 'data' : 'children'} ${fields.path}`];
  }
  if (type === OpCode.addWatch) return [`${fields.mode === 1 ? 'recursive' : 'persistent'} ${fields.path}`];
  // After a reconnect, setWatches restores them.
  return [
    ...[...(fields.dataWatches ?? []), ...(fields.existWatches ?? [])].map((path): Watch => `data ${path}`),
    ...(fields.childWatches ?? []).map((path): Watch => `children ${path}`),
    ...(fields.persistentWatches ?? []).map((path): Watch => `persistent ${path}`),
    ...(fields.persistentRecursiveWatches ?? []).map((path): Watch => `recursive ${path}`),
  ];
}

function toExchange({ type, fields }: Request, error: number, reply: { results?: readonly MultiResult[] }): Exchange {
  return {
    steps: fields.steps?.map((step) => toStep(step.type, step.record)) ?? [toStep(type, fields)],
    isWrite: WRITES.test(opCodeName(type)),
    hasSucceeded: error === ErrorCode.OK && !reply.results?.some((result) => result.type === OpCode.error),
  };
}

function toStep(type: number, { path, data, version = -1, flags }: RequestFields): Step {
  // create2 and getChildren2 differ only in returning a stat.
  const op = opCodeName(type).replace(/2$/, '');
  return { op, path: path ?? '', data: String(data ?? ''), version, isEphemeral: flags === CreateMode.ephemeral };
}
