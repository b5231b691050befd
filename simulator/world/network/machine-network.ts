/**
 * The `Network` implementation that programs on a simulated machine use. A machine's host name is its name, and it can
 * also reach itself as `localhost`. A listener accepts connections on all of the machine's addresses, whichever of them
 * it was given.
 */
import { invariant } from '#00-introduction/invariant.js';
import type { Address, Connection, ConnectionHandler, Listener, Network } from '#00-introduction/world.js';
import { formatAddress, isWildcard, networkError } from '#runtime/network-error.js';
import { checkRange } from '#simulator/world/check-range.js';
import type { MachineIncarnation } from '#simulator/world/machine-incarnation.js';
import { SimulatedConnection } from '#simulator/world/network/simulated-connection.js';
import type { SimulatedListener, SimulatedNetwork } from '#simulator/world/network/simulated-network.js';
import { SimulatedPipe } from '#simulator/world/network/simulated-pipe.js';

const LOOPBACK_HOSTS: readonly string[] = ['localhost', '127.0.0.1', '::1'];
const MAX_PORT = 65_535;

export class MachineNetwork implements Network {
  private readonly network: SimulatedNetwork;
  private readonly incarnation: MachineIncarnation;

  constructor(network: SimulatedNetwork, incarnation: MachineIncarnation) {
    this.network = network;
    this.incarnation = incarnation;
  }

  listen(address: Address, accept: (connection: Connection) => void): Promise<Listener> {
    const { incarnation, network } = this;
    // On a crashed machine the promise never settles, like every other in-flight operation.
    if (incarnation.hasEnded) return new Promise(() => {});
    checkRange('a port', address.port, MAX_PORT);
    const isLocal = isWildcard(address.host) || this.resolveMachine(address.host) === incarnation.name;
    const port = address.port === 0 ? network.freePort(incarnation.name) : address.port;
    const entry: SimulatedListener = { incarnation, accept };
    if (!isLocal || !network.bind(port, entry)) {
      const code = isLocal ? 'EADDRINUSE' : 'EADDRNOTAVAIL';
      network.timeline.emit({ kind: 'bind-failure', machine: incarnation.name, port });
      return Promise.reject(networkError(code, `cannot listen on ${formatAddress(address)}`));
    }
    if (network.timeline.hasListeners) network.timeline.emit({ kind: 'listen', machine: incarnation.name, port });
    return Promise.resolve({
      address: { host: incarnation.name, port },
      close: () => {
        network.unbind(port, entry);
        return Promise.resolve();
      },
    });
  }

  connect(address: Address, handler: ConnectionHandler): Connection {
    const { incarnation, network } = this;
    checkRange('a port', address.port, MAX_PORT);
    const from = incarnation.name;
    const to = this.resolveMachine(address.host);
    const peerMachine = to ?? address.host;
    const connection = new SimulatedConnection(network, incarnation, 'connecting', {
      number: network.nextConnectionNumber(),
      local: { host: from, port: network.freePort(from) },
      remote: { host: peerMachine, port: address.port },
      peerMachine,
      incoming: new SimulatedPipe(network, peerMachine, from),
      outgoing: new SimulatedPipe(network, from, peerMachine),
    });
    connection.setHandler(handler);
    if (incarnation.hasEnded) return connection;
    this.emit('connect', connection);
    const latencyMs = network.sampleLatencyMs(from, peerMachine);
    if (to === null) {
      incarnation.schedule(latencyMs, 'host lookup fails', () => connection.fail('ENOTFOUND'));
    } else {
      const atMs = network.timeline.nowMs + latencyMs;
      network.deliver(from, to, atMs, `connection request from ${from} to ${to}`, null, () =>
        this.onConnectRequest(connection),
      );
    }
    return connection;
  }

  /** Handles a connection request when it reaches the target machine. */
  private onConnectRequest(client: SimulatedConnection): void {
    if (!client.isConnecting) return;
    const { network, incarnation } = this;
    const { peerMachine, remote } = client;
    const listener = network.listenerAt(peerMachine, remote.port);
    if (listener === undefined || network.random.withProbability(network.conditions.refuseProbability)) {
      this.emit('refused', client);
      const atMs = network.timeline.nowMs + network.sampleLatencyMs(peerMachine, incarnation.name);
      network.deliver(peerMachine, incarnation.name, atMs, 'connection refused', incarnation, () =>
        client.fail('ECONNREFUSED'),
      );
      return;
    }
    this.accept(client, listener);
  }

  /** As in TCP, the connection is established before the program's `accept` callback runs. */
  private accept(client: SimulatedConnection, listener: SimulatedListener): void {
    this.emit('open', client);
    client.incoming.send('accepted');
    const server = new SimulatedConnection(this.network, listener.incarnation, 'open', {
      number: client.number,
      local: client.remote,
      remote: client.local,
      peerMachine: this.incarnation.name,
      incoming: client.outgoing,
      outgoing: client.incoming,
    });
    listener.incarnation.schedule(0, `accept a connection from ${this.incarnation.name}`, () => {
      if (server.isClosed) return;
      listener.accept(server);
      invariant('accepted-connection-has-a-handler', server.hasHandler || server.isClosed);
    });
  }

  private resolveMachine(host: string): string | null {
    if (LOOPBACK_HOSTS.includes(host)) return this.incarnation.name;
    return this.network.hasMachine(host) ? host : null;
  }

  private emit(kind: 'connect' | 'refused' | 'open', connection: SimulatedConnection): void {
    const { timeline } = this.network;
    if (!timeline.hasListeners) return;
    const { number, peerMachine, remote } = connection;
    timeline.emit({ kind, connection: number, from: this.incarnation.name, to: peerMachine, port: remote.port });
  }
}
