/** Followers that run the code under test, between scripted clients and a scripted leader. Effects are recorded as text. */
import { errorCodeName } from '#06-network-protocol/error-codes.js';
import { type SessionId, sessionId } from '#06-network-protocol/ids.js';
import { OpCode, opCodeName } from '#06-network-protocol/opcodes.js';
import { encodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { exists, sync } from '#12-request-processors/operations/reads.js';
import { closeSession, createSession } from '#12-request-processors/operations/session.js';
import { setData } from '#12-request-processors/operations/set-data.js';
import { decodeSessions, encodeRevalidateResult } from '#29-zab/channel/packet-codec.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { setDataRequest } from '#tests/clients/requests.js';
import { newRequest } from '#tests/fixtures/processor-fixtures.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ClientAction, Connection, Follower, type FollowerModule, type Mode } from './grade-follower.js';
import { PATH, ScriptedLeader, type Upstream } from './grade-leader.js';

const OPERATIONS = { reads: exists, writes: setData, syncs: sync, 'closes its session': closeSession } as const;
const TIMEOUT_MS = 4000;
/** Sessions that were created on the leader have IDs from here on. */
const REMOTE_SESSION = sessionId(0x300_0000_0000_0000n);
const OBSERVER_SESSION = sessionId(0x400_0000_0000_0000n);

export interface Client {
  readonly name: string;
  readonly id: SessionId;
  /** Oldest first. Only the last one can be open. */
  readonly connections: Connection[];
  /** The timeouts that it has asked for in revalidations that are still pending. */
  readonly pendingTimeoutsMs: number[];
  /** The count continues across connections. */
  lastXid: number;
}

export class ScriptedEnsemble {
  readonly leader = new ScriptedLeader();
  readonly followers: readonly Follower[];
  readonly clients = new Map<string, Client>();
  /** Where a method's `follower` defaults to. */
  readonly first: Follower;
  private readonly attempt: Attempt;
  private readonly effects: string[] = [];

  /** @param modes one for each follower */
  constructor(attempt: Attempt, module: FollowerModule, modes: readonly Mode[] = ['follower']) {
    this.attempt = attempt;
    const onSend = (packet: Upstream): void => void this.effects.push(`sends ${this.formatPacket(packet)}`);
    this.followers = modes.map(
      (mode, index) => new Follower(module, { id: index + 1, mode, link: this.leader.connect(), onSend }),
    );
    this.first = this.followers[0] as Follower;
  }

  // ------------------------------------------------------------------------------------------- clients

  /** Adds a client whose session is already established. */
  addClient(name: string, follower = this.first): Connection {
    const connection = this.connect(name, follower, follower.processor.newSession(TIMEOUT_MS));
    connection.isEstablished = true;
    follower.connections.set(connection.session.id, connection);
    return connection;
  }

  /** A new client asks for a session. */
  createSession(name: string, follower: Follower): void {
    this.attempt.record(`${name} asks server ${follower.id} for a new session`);
    const requester = this.addClient(name, follower);
    requester.isEstablished = false;
    follower.processor.submit(newRequest(requester.session, createSession, null, { requester }));
  }

  /** A client with a local session needs a global one. The request for it has no requester. */
  upgradeSession(name: string, follower: Follower): void {
    this.attempt.record(`server ${follower.id}: upgradeSession(the session of ${name})`);
    follower.processor.upgradeSession(this.addClient(name, follower).session);
  }

  /** The connection on which a client can send requests, if it has one. */
  connectionOf(name: string): Connection | null {
    const connection = this.clients.get(name)?.connections.at(-1);
    return connection?.isEstablished && !connection.isClosed ? connection : null;
  }

  /** Submits a request with the client's next xid. */
  submit(name: string, action: ClientAction, requester = this.connectionOf(name)): void {
    const client = this.clients.get(name);
    if (client === undefined || requester === null) throw new Error(`${name} is not connected`);
    const xid = ++client.lastXid;
    this.attempt.record(`${name} ${action} (request ${xid}, to server ${requester.follower.id})`);
    requester.sent.push({ xid, action, leaderVersion: this.leader.version });
    requester.inProcess.add(xid);
    const record = action === 'writes' ? setDataRequest(PATH, '') : { path: PATH, watch: false };
    const request = newRequest(requester.session, OPERATIONS[action], record, { requester, xid });
    requester.follower.processor.submit({ ...request, awaitsCommit: action !== 'reads' });
  }

  /** A client drops its connection, if any, and reconnects. An unknown name has a session from the leader. */
  resume(name: string, timeoutMs: number, follower = this.first): void {
    const id = this.clients.get(name)?.id ?? sessionId(REMOTE_SESSION + BigInt(1 + this.clients.size));
    const session = follower.processor.findSession(id);
    const connection = this.connect(name, follower, session);
    const { pendingTimeoutsMs } = this.clients.get(name) as Client;
    pendingTimeoutsMs.push(timeoutMs);
    this.attempt.record(`${name} reconnects to server ${follower.id}: resume(its session, ${timeoutMs})`);
    follower.processor.resume(session, timeoutMs, (isOpen) => {
      this.effects.push(`${name} ${isOpen ? 'resumes its session' : 'learns that its session has expired'}`);
      if (isOpen && !follower.knows(id)) this.attempt.fail('a known session', 'an unknown one', 'in the callback');
      if (isOpen && !connection.isClosed) {
        this.attempt.equal(session.timeoutMs, timeoutMs, "the session's timeout in the callback");
        connection.isEstablished = true;
        follower.connections.set(id, connection);
      } else connection.isClosed = true;
      pendingTimeoutsMs.splice(pendingTimeoutsMs.indexOf(timeoutMs), 1);
    });
  }

  touch(name: string): void {
    const connection = this.connectionOf(name);
    if (connection === null) return;
    this.attempt.record(`server ${connection.follower.id}: touch(the session of ${name})`);
    connection.follower.processor.touch(connection.session);
  }

  /** An observer reports an active client to the follower that serves it. */
  touchForObserver(timeoutMs: number, sessionId = OBSERVER_SESSION): void {
    const { id, processor } = this.first;
    this.attempt.record(`server ${id}: touch(the session of ${this.nameOf(sessionId)}, with ${timeoutMs} ms)`);
    processor.touch({ id: sessionId, timeoutMs, isClosing: false, owner: BigInt(id) });
  }

  private connect(name: string, follower: Follower, session: Session): Connection {
    const client = this.clients.get(name) ?? {
      name,
      id: session.id,
      connections: [],
      pendingTimeoutsMs: [],
      lastXid: 0,
    };
    this.clients.set(name, client);
    for (const earlier of client.connections) earlier.isClosed = true;
    const connection = new Connection(follower, session, (event) => this.effects.push(`${name} ${event}`));
    client.connections.push(connection);
    return connection;
  }

  // -------------------------------------------------------------------------------------------- leader

  /** The leader processes the follower's oldest packet, if there is one. */
  receive(follower = this.first, rejects = false): void {
    const packet = follower.link.toLeader.shift();
    if (packet === undefined) return;
    this.attempt.record(`the leader receives ${this.formatPacket(packet)}`);
    this.leader.process(follower.link, packet, rejects);
  }

  /** The follower processes the leader's oldest packet, if there is one. */
  deliver(follower = this.first): void {
    const { id, link, processor } = follower;
    const packet = link.toFollower.shift();
    if (packet?.kind === 'sync') {
      this.attempt.record(`server ${id}: onSyncReply()`);
      processor.onSyncReply();
    } else if (packet?.kind === 'revalidation') {
      this.deliverRevalidation(follower, packet.sessionId, packet.isOpen);
    } else if (packet?.kind === 'commit') {
      const { transaction } = packet;
      this.attempt.record(`server ${id}: commit(${this.formatTransaction(transaction)})`);
      processor.commit({ zxid: transaction.header.zxid, bytes: encodeTransaction(transaction) });
    }
  }

  /** The leader answers the follower's oldest packet, and the follower processes the next packet. */
  roundTrip(): void {
    this.receive();
    this.deliver();
  }

  /** The leader commits a write of one of its own clients, whose xid may equal that of any other request. */
  writeOnLeader(xid: number): void {
    this.leader.write(REMOTE_SESSION, xid);
  }

  expire(name: string): void {
    const id = this.clients.get(name)?.id;
    if (id === undefined || this.leader.closedSessions.has(id)) return;
    this.attempt.record(`the leader expires the session of ${name}`);
    this.leader.closeSession(id, 0);
  }

  /** @param id default: a session that matches no pending revalidation */
  deliverRevalidation(follower: Follower, id = REMOTE_SESSION, isOpen = true): void {
    this.attempt.record(`server ${follower.id}: onRevalidateReply(the session of ${this.nameOf(id)}, ${isOpen})`);
    follower.processor.onRevalidateReply(encodeRevalidateResult({ sessionId: id, isOpen }));
  }

  /** @returns the sessions for a PING reply, sorted by client */
  drainTouchedSessions({ id, processor } = this.first): [name: string, timeoutMs: number][] {
    this.attempt.record(`server ${id}: drainTouchedSessions()`);
    return [...decodeSessions(processor.drainTouchedSessions())]
      .map((session): [string, number] => [this.nameOf(session.id), session.timeoutMs])
      .sort();
  }

  // --------------------------------------------------------------------------------------- effects

  /** Returns and clears the recorded effects. */
  drainEffects(): string[] {
    return this.effects.splice(0);
  }

  expectEffects(...expected: string[]): void {
    this.attempt.equal(this.drainEffects(), expected, 'the effects');
  }

  private nameOf(id: SessionId): string {
    if (id === OBSERVER_SESSION) return 'a client of an observer';
    return [...this.clients.values()].find((client) => client.id === id)?.name ?? 'a client of the leader';
  }

  private formatPacket(packet: Upstream): string {
    const name = this.nameOf(packet.sessionId);
    if (packet.type === PacketType.revalidate) return `REVALIDATE for ${name}, ${packet.timeoutMs} ms`;
    return `${opCodeName(packet.opcode)}, request ${packet.xid} of ${name}`;
  }

  private formatTransaction({ header, body }: Transaction): string {
    const request = `for request ${header.cxid} of ${this.nameOf(header.clientId)}`;
    if (body.type === OpCode.setData) return `version ${body.record.version}, ${request}`;
    return `${body.type === OpCode.error ? errorCodeName(body.record.err) : opCodeName(body.type)}, ${request}`;
  }
}
