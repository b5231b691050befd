/** Clients for the simulated checks: the real client, and a raw connection that builds its own ConnectRequest. */
import { Buffer } from 'node:buffer';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { framed, fromHex, int, long, toHex } from '../runner/checks/bytes.js';
import { RawClient } from '../runner/checks/raw-client.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

export const TICK_MS = 1000;

const NO_PASSWORD = Buffer.alloc(16);
const RESPONSE_BYTES = 37;

/** Starts a server with a one-second tick on its existing disk. */
export async function startServer(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server({ config: { tickTimeMs: TICK_MS } });
  await zoo.settle(zoo.start());
}

/** Connects a client and creates an ephemeral node named after it. */
export async function connectWithEphemeral(
  attempt: SimulatedAttempt,
  name: string,
  sessionTimeoutMs = 10_000,
): Promise<ZooKeeper> {
  const { zoo } = attempt;
  const client = await zoo.settle(zoo.connect(name, { sessionTimeoutMs, retryDelayMs: 200 }));
  await zoo.settle(client.create(`/${name}`, '', { mode: CreateMode.ephemeral }));
  return client;
}

export interface HandshakeOptions {
  readonly id?: bigint;
  /** Null is sent as the length -1. */
  readonly password?: Uint8Array | null;
  readonly timeoutMs?: number;
  readonly lastZxidSeen?: bigint;
}

export interface GrantedSession {
  readonly timeoutMs: number;
  readonly id: bigint;
  readonly password: Buffer;
}

/** A closeSession request, in hex. */
export const closeSession = (xid: number): string => framed(int(xid) + int(OpCode.closeSession));

/** A raw connection that sends a custom ConnectRequest. */
export class HandshakeClient {
  readonly peer: RawClient;
  private readonly attempt: SimulatedAttempt;

  constructor(attempt: SimulatedAttempt, name: string, options: HandshakeOptions = {}) {
    const { id = 0n, password = NO_PASSWORD, timeoutMs = 10_000, lastZxidSeen = 0n } = options;
    const bytes = password === null ? int(-1) : int(password.length) + Buffer.from(password).toString('hex');
    this.attempt = attempt;
    this.peer = new RawClient(attempt, name);
    this.peer.send(framed([int(0), long(lastZxidSeen), int(timeoutMs), long(id), bytes, '00'].join('')));
  }

  /** Expects a response that grants a session. */
  async expectSession(): Promise<GrantedSession> {
    const response = await this.answer();
    const granted = {
      timeoutMs: response.readInt32BE(4),
      id: response.readBigInt64BE(8),
      password: response.subarray(20, 36),
    };
    this.attempt.assert(
      granted.timeoutMs > 0,
      'the client gets a session',
      `the expired-session response: ${formatResponse(response)}`,
    );
    return granted;
  }

  /** Expects the expired-session response, after which the server closes the connection. */
  async expectExpired(): Promise<void> {
    const actual = await this.answer();
    const expected = fromHex(int(0), int(0), long(0n), int(16), '00'.repeat(16), '00');
    this.attempt.assert(
      actual.equals(expected),
      `the expired-session response: ${formatResponse(expected)}`,
      `the response: ${formatResponse(actual)}`,
    );
    await this.peer.expectClosed();
  }

  /** Expects the server to close the connection without a response. */
  async expectSentElsewhere(): Promise<void> {
    await this.peer.expectClosed();
    await this.peer.expectFrames(0);
  }

  /** Expects the server to answer a ping on this session. */
  async expectServed(clientName: string): Promise<void> {
    this.peer.send(RawClient.ping());
    const reply = await this.peer.readFrame();
    this.attempt.equal(reply.readInt32BE(0), -2, `the xid of the reply to ${clientName}'s ping`);
  }

  private async answer(): Promise<Buffer> {
    const answer = await this.peer.readFrame();
    this.attempt.equal(answer.length, RESPONSE_BYTES, 'the length of the response in bytes');
    return answer;
  }
}

/** Formats a ConnectResponse. */
function formatResponse(response: Buffer): string {
  const [timeoutMs, id] = [response.readInt32BE(4), BigInt.asUintN(64, response.readBigInt64BE(8))];
  return `timeout ${timeoutMs}, session 0x${id.toString(16)}, password ${toHex(response.subarray(20, 36))}`;
}
