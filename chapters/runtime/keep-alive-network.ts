/** Enables TCP keepalive, which detects a peer that vanished and keeps a firewall from dropping an idle connection. */
import type { Connection, Network } from '#00-introduction/world.js';

/** Returns a network that enables keepalive on every connection that it accepts or opens. */
export function withKeepAlive(network: Network): Network {
  const enable = (connection: Connection): Connection => {
    connection.enableKeepAlive?.();
    return connection;
  };
  return {
    listen: (address, accept, backlog) => network.listen(address, (connection) => accept(enable(connection)), backlog),
    connect: (address, handler) => enable(network.connect(address, handler)),
  };
}
