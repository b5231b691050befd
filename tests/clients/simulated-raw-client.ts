/** A simulated client that pipelines raw requests and lets the test pause reading from its socket. */
import { Buffer } from 'node:buffer';
import type { Connection, ConnectionHandler } from '#00-introduction/world.js';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ConnectRequest, ReplyHeader, RequestHeader } from '#05-jute/records/proto.js';
import { NO_SESSION, NO_ZXID } from '#06-network-protocol/ids.js';
import type { Simulation } from '#simulator/world/simulation.js';
import { type OperationName, operations, type RequestOf } from '#tests/clients/operations.js';

export class SimulatedRawClient implements ConnectionHandler {
  isClosed = false;
  private readonly simulation: Simulation;
  private readonly connection: Connection;
  /** The headers of the fully received replies. */
  readonly replies: ReplyHeader[] = [];
  /** The bodies of those replies. */
  readonly bodies: BinaryInputArchive[] = [];
  private hasSession = false;
  private buffered: Buffer = Buffer.alloc(0);
  private xid = 0;

  constructor({ simulation }: { readonly simulation: Simulation }, name: string, host = 'server') {
    this.simulation = simulation;
    this.connection = simulation.machine(name).world.network.connect({ host, port: 2181 }, this);
  }

  data(chunk: Buffer): void {
    this.buffered = Buffer.concat([this.buffered, chunk]);
    while (this.buffered.length >= 4) {
      const end = 4 + this.buffered.readInt32BE(0);
      if (end > this.buffered.length) return;
      if (this.hasSession) {
        const frame = new BinaryInputArchive(this.buffered, 4, end);
        this.replies.push(ReplyHeader.read(frame));
        this.bodies.push(frame);
      }
      this.hasSession = true;
      this.buffered = this.buffered.subarray(end);
    }
  }

  closed(): void {
    this.isClosed = true;
  }

  async openSession(): Promise<this> {
    const archive = new BinaryOutputArchive();
    const passwd = Buffer.alloc(16);
    ConnectRequest.write(archive, {
      protocolVersion: 0,
      lastZxidSeen: NO_ZXID,
      timeOut: 40_000,
      sessionId: NO_SESSION,
      passwd,
      readOnly: false,
    });
    this.write(archive.bytes());
    await this.simulation.runUntil(() => this.isClosed || this.hasSession);
    return this;
  }

  /** Sends several requests in a single write. */
  send<N extends OperationName>(name: N, ...requests: RequestOf<N>[]): void {
    const { code, request: record } = operations[name];
    const frames: Buffer[] = requests.map((request) => {
      const archive = new BinaryOutputArchive();
      archive.writeInt(0);
      RequestHeader.write(archive, { xid: ++this.xid, type: code });
      record?.write(archive, request as never);
      archive.patchInt(0, archive.position - 4);
      return Buffer.from(archive.bytes());
    });
    this.connection.write(Buffer.concat(frames));
  }

  sendBytes(bytes: Buffer): void {
    this.connection.write(bytes);
  }

  pause(): void {
    this.connection.pause();
  }

  resume(): void {
    this.connection.resume();
  }

  close(): void {
    this.connection.destroy();
  }

  private write(frame: Buffer): void {
    const length = Buffer.alloc(4);
    length.writeInt32BE(frame.length);
    this.connection.write(Buffer.concat([length, frame]));
  }
}
