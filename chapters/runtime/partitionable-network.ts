/**
 * A `Network` wrapper that can simulate a network partition. While partitioned, it closes all existing connections and
 * drops new ones, until `heal` is called.
 */
import {
  type Address,
  type Connection,
  type ConnectionHandler,
  type Listener,
  type Network,
  NetworkError,
} from '#00-introduction/world.js';

const NOOP_HANDLER: ConnectionHandler = { data: () => {}, closed: () => {} };

export class PartitionableNetwork implements Network {
  private readonly network: Network;
  private readonly connections = new Set<Connection>();
  private partitioned = false;

  constructor(network: Network) {
    this.network = network;
  }

  get isPartitioned(): boolean {
    return this.partitioned;
  }

  partition(): void {
    this.partitioned = true;
    for (const connection of this.connections) connection.destroy();
  }

  heal(): void {
    this.partitioned = false;
  }

  listen(address: Address, accept: (connection: Connection) => void, backlog?: number): Promise<Listener> {
    return this.network.listen(address, (connection) => this.accept(connection, accept), backlog);
  }

  connect(address: Address, handler: ConnectionHandler): Connection {
    const connection: Connection = this.network.connect(
      address,
      this.wrapHandler(handler, () => connection),
    );
    this.connections.add(connection);
    if (this.partitioned) connection.destroy();
    return connection;
  }

  private accept(connection: Connection, accept: (connection: Connection) => void): void {
    if (this.partitioned) {
      connection.setHandler(NOOP_HANDLER);
      connection.destroy();
      return;
    }
    this.connections.add(connection);
    const setHandler = connection.setHandler.bind(connection);
    connection.setHandler = (handler) => setHandler(this.wrapHandler(handler, () => connection));
    accept(connection);
  }

  private wrapHandler(handler: ConnectionHandler, connection: () => Connection): ConnectionHandler {
    return {
      handshakeStarted: () => handler.handshakeStarted?.(),
      opened: () => handler.opened?.(),
      data: (chunk) => handler.data(chunk),
      drained: () => handler.drained?.(),
      closed: (error) => {
        this.connections.delete(connection());
        handler.closed(error ?? (this.partitioned ? new NetworkError('ENETDOWN', 'the network is partitioned') : null));
      },
    };
  }
}
