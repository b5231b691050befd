/** Proxies that decode the traffic of real processes, with the transcript classes for simulated runs. */
import { type QuorumEntry, QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { isPing, type PacketEntry, Transcript } from '#simulator/cluster/server/transcript.js';
import type { SimulationEvent, SimulationEventDetails } from '#simulator/world/simulation-event.js';
import { type Tap, TcpProxy } from '#tests/processes/tcp-proxy.node.js';

/** The process named `from` connects to the one named `to`, which listens on `port`. */
interface Route {
  readonly from: string;
  readonly to: string;
  readonly port: number;
}

/**
 * A server retries a refused connection, but not one that the proxy has accepted. So the proxy retries for as long as the
 * target may take to start.
 */
const CONNECT_RETRIES = 20;

/** @param onPacket called for each packet except pings, before it is delivered */
export function recordClientPackets(route: Route, onPacket: (packet: PacketEntry) => void): Promise<TcpProxy> {
  const traffic = new Traffic(route);
  new Transcript(traffic, route.port, (packet) => {
    if (!isPing(packet)) onPacket(packet);
  });
  return traffic.openProxy();
}

/** Like `recordClientPackets`, for a quorum port. */
export function recordQuorumPackets(route: Route, onPacket: (packet: QuorumEntry) => void): Promise<TcpProxy> {
  const traffic = new Traffic(route);
  const transcript = new QuorumTranscript(traffic, route.port);
  let reportedCount = 0;
  traffic.onEvent(() => {
    const { entries } = transcript;
    for (const packet of entries.slice(reportedCount)) if (!packet.text.startsWith('PING')) onPacket(packet);
    reportedCount = entries.length;
  });
  return traffic.openProxy();
}

/** Emits the tapped bytes of a route as simulation events. */
class Traffic {
  private readonly route: Route;
  private readonly listeners = new Set<(event: SimulationEvent) => void>();
  private lastConnectionId = 0;

  constructor(route: Route) {
    this.route = route;
  }

  onEvent(listener: (event: SimulationEvent) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  openProxy(): Promise<TcpProxy> {
    return TcpProxy.open(this.route.port, { createTap: () => this.createTap(), connectRetries: CONNECT_RETRIES });
  }

  private createTap(): Tap {
    const { from, to, port } = this.route;
    const connection = ++this.lastConnectionId;
    this.emit({ kind: 'connect', port, connection, from, to });
    return {
      onData: (direction, bytes) => {
        const link = direction === 'toTarget' ? { from, to } : { from: to, to: from };
        this.emit({ kind: 'send', bytes, connection, ...link });
      },
    };
  }

  private emit(event: SimulationEventDetails): void {
    for (const listener of this.listeners) listener({ atMs: performance.now(), ...event });
  }
}
