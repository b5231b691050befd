/**
 * A network that a program can be cut off from, as when somebody pulls the cable: all connections break, and no new ones
 * come about until the network is whole again.
 */
import {
  type Address,
  type Connection,
  type ConnectionHandler,
  type Listener,
  type Network,
  NetworkError,
} from '#00-introduction/world.js';

const TURNED_AWAY: ConnectionHandler = { data: () => {}, closed: () => {} };

export class CuttableNetwork implements Network {
  private readonly network: Network;
  private readonly connections = new Set<Connection>();
  private isCut = false;

  constructor(network: Network) {
    this.network = network;
  }

  get isCutOff(): boolean {
    return this.isCut;
  }

  cutOff(): void {
    this.isCut = true;
    for (const connection of this.connections) connection.destroy();
  }

  heal(): void {
    this.isCut = false;
  }

  listen(address: Address, accept: (connection: Connection) => void, backlog?: number): Promise<Listener> {
    return this.network.listen(address, (connection) => this.accept(connection, accept), backlog);
  }

  connect(address: Address, handler: ConnectionHandler): Connection {
    const connection: Connection = this.network.connect(
      address,
      this.watched(handler, () => connection),
    );
    this.connections.add(connection);
    if (this.isCut) connection.destroy();
    return connection;
  }

  private accept(connection: Connection, accept: (connection: Connection) => void): void {
    if (this.isCut) {
      connection.setHandler(TURNED_AWAY);
      connection.destroy();
      return;
    }
    this.connections.add(connection);
    const setHandler = connection.setHandler.bind(connection);
    connection.setHandler = (handler) => setHandler(this.watched(handler, () => connection));
    accept(connection);
  }

  private watched(handler: ConnectionHandler, connection: () => Connection): ConnectionHandler {
    return {
      opened: () => handler.opened?.(),
      data: (chunk) => handler.data(chunk),
      drained: () => handler.drained?.(),
      closed: (error) => {
        this.connections.delete(connection());
        handler.closed(error ?? (this.isCut ? new NetworkError('ENETDOWN', 'cut off from the network') : null));
      },
    };
  }
}
