/**
 * Executes a step sequence on one server. After each step it waits for the replies, then pings the other connections as
 * a barrier, since the server sends in order. Every observation therefore belongs to its step, and events and replies
 * keep the server's order.
 */
import { Buffer } from 'node:buffer';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { ReplyHeader, WatcherEvent } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { type SessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { operations } from '#tests/clients/operations.js';
import { ConnectionClosedError, connectRaw, type RawConnection } from '#tests/clients/raw-connection.node.js';
import { handshake, type RawSession, type SessionOptions } from '#tests/clients/raw-session.node.js';
import { readTree } from '#tests/clients/tree-image.js';
import { type Observation, toFields, toValue } from '#tests/differential/observation.js';
import {
  encodeRequest,
  isReadOnlyStep,
  LONG_TIMEOUT_MS,
  type RequestSpec,
  requestSpec,
  resolveBody,
  type Slot,
  type Step,
} from '#tests/differential/step.js';
import { eventually } from '#tests/harness/eventually.node.js';

/** A session that should expire does so within this timeout plus one tick. The server needs a short tick. */
const SHORT_TIMEOUT_MS = 200;
const MARKER = '~/about to expire';
/** Far more transactions than any run has. */
const FUTURE_ZXID_OFFSET = 1_000_000n;

interface SessionState {
  id: SessionId;
  password: Buffer;
  lastZxidSeen: Zxid;
  connection: RawConnection | null;
  lastXid: number;
}

export class SequenceExecutor implements AsyncDisposable {
  /** The server's last zxid before the sequence started. */
  readonly baseZxid: Zxid;
  private readonly port: number;
  private readonly root: string;
  private readonly admin: RawSession;
  private readonly sessions = new Map<Slot, SessionState>();

  private constructor(port: number, root: string, admin: RawSession, baseZxid: Zxid) {
    this.port = port;
    this.root = root;
    this.admin = admin;
    this.baseZxid = baseZxid;
  }

  /**
   * @param root the sequence's root node, `/name`, which must be unused
   * @param admin a session that can read everything; it never writes
   */
  static async start(port: number, root: string, admin: RawSession): Promise<SequenceExecutor> {
    return new SequenceExecutor(port, root, admin, (await admin.call('ping', null)).zxid);
  }

  /** @returns all clients' observations, or none if the step does not apply, such as a request without a session */
  async execute(step: Step): Promise<Observation[]> {
    const observations = await this.perform(step);
    if (isReadOnlyStep(step)) return observations;
    const slots = [...this.sessions.keys()];
    const pingObservations = await Promise.all(slots.map((slot) => this.exchange(slot, [requestSpec('ping', null)])));
    return [...observations, ...pingObservations.flat()];
  }

  /** Closes every session, recording the resulting observations and the tree before and after. */
  async finish(): Promise<Observation[]> {
    const observations = [await this.tree()];
    for (const [slot, session] of [...this.sessions]) {
      if (session.connection === null) observations.push(...(await this.reconnect(slot, session, LONG_TIMEOUT_MS)));
      const requests = [requestSpec('closeSession', null)];
      observations.push(...(await this.execute({ kind: 'requests', slot, requests })));
    }
    return [...observations, await this.tree()];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { connection } of this.sessions.values()) connection?.destroy();
  }

  private async perform(step: Step): Promise<Observation[]> {
    const { slot } = step;
    switch (step.kind) {
      case 'open':
        return this.sessions.has(slot) ? [] : this.connect(slot, { timeoutMs: step.timeoutMs });
      case 'return':
        return this.resumeSession(step);
      case 'drop':
        await this.drop(slot);
        return [];
      case 'expire':
        return this.expire(slot);
      case 'requests':
        return this.request(step);
    }
  }

  // -------------------------------------------------------------------------------------- sessions

  /** Opens a new session, or a new connection for the slot's existing session. */
  private async connect(slot: Slot, options: SessionOptions): Promise<Observation[]> {
    const connection = await connectRaw(this.port);
    try {
      const response = await handshake(connection, options);
      const connected: Observation = { slot, kind: 'connected', about: '', fields: toFields(response) };
      if (response.timeOut <= 0) {
        await connection.closed;
        return [connected, { slot, kind: 'closed', about: 'the new connection', fields: {} }];
      }
      const previous = this.sessions.get(slot);
      this.sessions.set(slot, {
        id: response.sessionId,
        password: response.passwd ?? Buffer.alloc(0),
        lastZxidSeen: previous?.lastZxidSeen ?? this.baseZxid,
        lastXid: previous?.lastXid ?? 0,
        connection,
      });
      return [connected];
    } catch (error) {
      if (!(error instanceof ConnectionClosedError)) throw error;
      return [{ slot, kind: 'closed', about: 'the new connection', fields: {} }];
    }
  }

  private reconnect(slot: Slot, session: SessionState, timeoutMs: number): Promise<Observation[]> {
    const { id: sessionId, password, lastZxidSeen } = session;
    return this.connect(slot, { timeoutMs, sessionId, password, lastZxidSeen });
  }

  private async resumeSession(step: Extract<Step, { kind: 'return' }>): Promise<Observation[]> {
    const { slot, timeoutMs } = step;
    const session = this.sessions.get(slot);
    if (!session) return [];
    // Apache's server closes the old connection before it checks the password (HS-6).
    if (step.password === 'wrong') await this.drop(slot);
    const oldConnection = session.connection;
    const lastZxidSeen =
      step.claimedZxid === 'true' ? session.lastZxidSeen : zxid(session.lastZxidSeen + FUTURE_ZXID_OFFSET);
    const password = step.password === 'right' ? session.password : Buffer.alloc(session.password.length, 7);
    const observations = await this.connect(slot, { timeoutMs, sessionId: session.id, password, lastZxidSeen });
    const currentConnection = this.sessions.get(slot)?.connection ?? null;
    if (oldConnection !== null && currentConnection !== oldConnection) {
      await oldConnection.closed;
      observations.push({ slot, kind: 'replaced', about: '', fields: {} });
    }
    const last = observations.find(({ kind }) => kind === 'connected');
    // The session has expired in the meantime.
    if (last?.fields.timeOut === 0 && step.password === 'right') await this.discardSession(slot);
    return observations;
  }

  private async drop(slot: Slot): Promise<void> {
    const session = this.sessions.get(slot);
    if (!session?.connection) return;
    session.connection.end();
    await session.connection.closed;
    session.connection = null;
  }

  private async discardSession(slot: Slot): Promise<void> {
    await this.drop(slot);
    this.sessions.delete(slot);
  }

  /** Creates an ephemeral marker, reconnects with a short timeout, disconnects, and waits for the marker's deletion. */
  private async expire(slot: Slot): Promise<Observation[]> {
    const session = this.sessions.get(slot);
    if (!session) return [];
    await this.drop(slot);
    const observations = await this.reconnect(slot, session, LONG_TIMEOUT_MS);
    const acl = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];
    const marker = requestSpec('create', { path: MARKER, data: null, acl, flags: 1 });
    observations.push(...(await this.exchange(slot, [marker])));
    await this.drop(slot);
    observations.push(...(await this.reconnect(slot, session, SHORT_TIMEOUT_MS)));
    await this.drop(slot);
    const path = resolveBody(MARKER, this.root, 0n) as string;
    await eventually(
      'the session expires',
      async () => (await this.admin.call('exists', { path, watch: false })).err !== 0,
    );
    return [...observations, { slot, kind: 'expired', about: '', fields: {} }];
  }

  // -------------------------------------------------------------------------------------- requests

  /** Pipelines the requests, then reads until the last reply arrives or the server closes the connection. */
  private async exchange(slot: Slot, requests: readonly RequestSpec[]): Promise<Observation[]> {
    const session = this.sessions.get(slot);
    const connection = session?.connection;
    if (!session || !connection) return [];
    const observations: Observation[] = [];
    const outstanding = requests.map((spec) => ({ spec, xid: this.send(session, connection, spec) }));
    try {
      for (const { spec, xid } of outstanding) {
        const received = await this.receive(slot, session, spec, xid);
        observations.push(...received);
        // The server closes the connection shortly after the reply.
        if (expectsClose(spec, received)) await connection.receive();
      }
      if (requests.at(-1)?.opcode !== OpCode.closeSession) return observations;
      await connection.closed;
      this.sessions.delete(slot);
    } catch (error) {
      if (!(error instanceof ConnectionClosedError)) throw error;
    }
    session.connection = null;
    return [...observations, { slot, kind: 'closed', about: '', fields: {} }];
  }

  /** Reads packets up to and including the reply to a request. */
  private async receive(slot: Slot, session: SessionState, spec: RequestSpec, xid: number): Promise<Observation[]> {
    const observations: Observation[] = [];
    for (;;) {
      const frame = (await session.connection?.receive()) as Buffer;
      const archive = new BinaryInputArchive(frame);
      const header = ReplyHeader.read(archive);
      if (header.zxid > session.lastZxidSeen) session.lastZxidSeen = header.zxid;
      if (header.xid !== Xid.notification) {
        return [...observations, readReply(slot, spec, header, xid, archive, frame)];
      }
      const event = { zxid: header.zxid, err: header.err, ...WatcherEvent.read(archive) };
      const fields = { ...toFields(event), rest: trailingBytesOf(frame, archive) };
      observations.push({ slot, kind: 'event', about: '', fields });
    }
  }

  /** @returns the request's xid */
  private send(session: SessionState, connection: RawConnection, spec: RequestSpec): number {
    const { opcode } = spec;
    const xid = opcode === OpCode.ping ? Xid.ping : opcode === OpCode.auth ? Xid.auth : ++session.lastXid;
    connection.send(encodeRequest(spec, xid, this.root, session.lastZxidSeen));
    return xid;
  }

  /**
   * Sends a step's requests. For setWatches, also records which nodes are not world-readable before or after the step.
   */
  private async request({ slot, requests }: Extract<Step, { kind: 'requests' }>): Promise<Observation[]> {
    const setWatchesRequests = requests.filter(
      ({ operation }) => operation === 'setWatches' || operation === 'setWatches2',
    );
    if (setWatchesRequests.length === 0) return this.exchange(slot, requests);
    const lists = setWatchesRequests.map(({ body }) => resolveBody(body, this.root, 0n) as object);
    const paths = [...new Set(lists.flatMap(Object.values).flat())];
    const before = await this.restrictedPaths(paths);
    const observations = await this.exchange(slot, requests);
    const restrictedPaths = [...new Set([...before, ...(await this.restrictedPaths(paths))])];
    return [{ slot, kind: 'guarded', about: '', fields: { paths: restrictedPaths } }, ...observations];
  }

  private async restrictedPaths(paths: readonly unknown[]): Promise<string[]> {
    const restrictedPaths: string[] = [];
    for (const path of paths) {
      if (typeof path !== 'string') continue;
      const { acl } = (await this.admin.call('getACL', { path })).response ?? {};
      if (acl && !acl.some(({ perms, id }) => id.scheme === 'world' && (perms & Perms.read) !== 0))
        restrictedPaths.push(path);
    }
    return restrictedPaths;
  }

  private async tree(): Promise<Observation> {
    const exists = (await this.admin.call('exists', { path: this.root, watch: false })).err === 0;
    const subtree = exists ? await readTree(this.admin, this.root) : {};
    // Skip the quota nodes left by earlier sequences.
    const quotas = '/zookeeper/quota/';
    const isExcluded = (path: string): boolean =>
      path.startsWith(quotas) && !`${path}/`.startsWith(`${quotas.slice(0, -1)}${this.root}/`);
    const nodes = { ...subtree, ...(await readTree(this.admin, '/zookeeper', isExcluded)) };
    return { slot: 0, kind: 'tree', about: '', fields: toFields(nodes) };
  }
}

/** The server closes the connection after replying to an unknown opcode or a failed authentication. */
function expectsClose({ operation }: RequestSpec, received: readonly Observation[]): boolean {
  const err = received.at(-1)?.fields.err;
  return operation === null ? err === ErrorCode.Unimplemented : err === ErrorCode.AuthFailed;
}

function readReply(
  slot: Slot,
  { operation, opcode }: RequestSpec,
  header: ReplyHeader,
  xid: number,
  archive: BinaryInputArchive,
  frame: Buffer,
): Observation {
  const record = operation === null ? null : operations[operation].reply;
  const body = header.err === 0 && record ? toValue(record.read(archive)) : null;
  const about = operation ?? `opcode ${opcode}`;
  // Record only whether the xid matches, because its value depends on earlier requests.
  const isMine = header.xid === xid;
  const fields = { isMine, zxid: header.zxid, err: header.err, body, rest: trailingBytesOf(frame, archive) };
  return { slot, kind: 'reply', about, fields };
}

/** Returns the bytes after the record. There should be none. */
const trailingBytesOf = (frame: Buffer, archive: BinaryInputArchive): string =>
  frame.subarray(archive.position).toString('hex');
