/**
 * Real clients whose packets go into a `Transcript`, the history that the simulator's checkers read.
 *
 * A request is timestamped before it is written to the socket and a reply after it is read, both on one monotonic clock. If the
 * history says that a reply preceded a request, it did, however busy the machine was.
 */
import { Buffer } from 'node:buffer';
import type { Address, Connection, ConnectionHandler, Network } from '#00-introduction/world.js';
import { type ConnectOptions, connect } from '#10-client-cnxn/api/connect.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { withOverrides } from '#simulator/cluster/ensemble/with-overrides.js';
import { Transcript } from '#simulator/cluster/server/transcript.js';
import type { SimulationEvent, SimulationEventDetails } from '#simulator/world/simulation-event.js';
import type { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';

/** Lost connections are expected here, so clients log nothing and reconnect quickly. */
export const CLIENT_OPTIONS: ConnectOptions = { log: SILENT_LOG, retryDelayMs: 100 };

/** A transcript decodes the connections to one port, so every server is recorded under this one. */
const RECORDED_PORT = 2181;
/** `Transcript.text` passes one argument per entry to a function, which limits how many it can format at once. */
const ENTRIES_PER_PAGE = 10_000;

export class RecordedClients implements Disposable {
  readonly transcript: Transcript;
  private readonly servers: EnsembleUnderTest;
  private readonly world = realWorld();
  private readonly clients: ZooKeeper[] = [];
  private readonly disposal = new AbortController();
  private readonly startMs = performance.now();
  private listener: (event: SimulationEvent) => void = () => {};
  private connectionCount = 0;

  constructor(servers: EnsembleUnderTest) {
    this.servers = servers;
    const onEvent = (listener: (event: SimulationEvent) => void): (() => void) => {
      this.listener = listener;
      return () => {};
    };
    this.transcript = new Transcript({ onEvent }, RECORDED_PORT);
  }

  /** @param ids the servers that the client may connect to */
  async connect(name: string, ids: readonly number[], options: ConnectOptions): Promise<ZooKeeper> {
    const network = withOverrides<Network>(this.world.network, {
      connect: (address, handler) => this.recordedConnection(name, address, handler),
    });
    const allOptions = { ...CLIENT_OPTIONS, ...options, signal: this.disposal.signal };
    const client = await connect({ ...this.world, network }, this.servers.connectStringOf(...ids), allOptions);
    this.clients.push(client);
    return client;
  }

  /** Adds a line to the history, such as the start of a fault. */
  note(message: string): void {
    this.record({ kind: 'log', machine: 'fault test', level: 'info', message, cause: null });
  }

  historyText(): string {
    const { entries } = this.transcript;
    const pages: string[] = [];
    for (let start = 0; start < entries.length; start += ENTRIES_PER_PAGE) {
      pages.push(this.transcript.text(entries.slice(start, start + ENTRIES_PER_PAGE)));
    }
    return pages.join('');
  }

  /** Starts to close every session. It does not wait, because a client without a server waits out its session timeout. */
  closeAll(): void {
    for (const client of this.clients.splice(0)) void client.close();
  }

  [Symbol.dispose](): void {
    this.disposal.abort();
    this.closeAll();
  }

  private recordedConnection(client: string, address: Address, handler: ConnectionHandler): Connection {
    const connection = ++this.connectionCount;
    const server = `server ${[...this.servers.members.values()].find(({ clientPort }) => clientPort === address.port)?.id}`;
    const transfer = (from: string, to: string, chunk: Uint8Array): void => {
      const bytes = Buffer.from(chunk);
      this.record({ kind: 'send', connection, from, to, bytes });
      this.record({ kind: 'data', connection, from, to, bytes });
    };
    this.record({ kind: 'connect', connection, from: client, to: server, port: RECORDED_PORT });
    const data = (chunk: Buffer): void => {
      transfer(server, client, chunk);
      handler.data(chunk);
    };
    const real = this.world.network.connect(address, withOverrides(handler, { data }));
    const write = (bytes: Uint8Array): boolean => {
      transfer(client, server, bytes);
      return real.write(bytes);
    };
    return withOverrides(real, { write });
  }

  private record(event: SimulationEventDetails): void {
    this.listener({ ...event, atMs: Math.round((performance.now() - this.startMs) * 1000) / 1000 });
  }
}
