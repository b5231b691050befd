/**
 * The network between the servers of an ensemble. Each server reaches each peer's quorum and election port through a proxy
 * of its own, so a fault can affect one server and one direction without root privileges.
 */
import { Buffer } from 'node:buffer';
import type { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

/** Carries the connections that server `from` opens to server `to`. */
interface Link {
  readonly from: number;
  readonly to: number;
  readonly quorum: TcpProxy;
  readonly election: TcpProxy;
}

export class ProxiedNetwork implements AsyncDisposable {
  private readonly links: readonly Link[];

  private constructor(links: readonly Link[]) {
    this.links = links;
  }

  /** Puts the proxies into the configuration of servers that start afterward. */
  static async install(ensemble: EnsembleUnderTest): Promise<ProxiedNetwork> {
    const links: Link[] = [];
    for (const from of ensemble.members.keys()) {
      for (const { id: to, quorumPort, electionPort } of ensemble.members.values()) {
        if (to === from) continue;
        links.push({
          from,
          to,
          quorum: await TcpProxy.open(quorumPort),
          election: await TcpProxy.open(electionPort),
        });
      }
    }
    const linkOf = (from: number, to: number): Link =>
      links.find((link) => link.from === from && link.to === to) as Link;
    // An election connection starts with the caller's address, and a peer with a higher id calls back on that address.
    // Without this translation the call back would bypass the proxies.
    for (const { from, to, election } of links) {
      election.rewriteFirstChunk = (chunk) =>
        replacePort(chunk, ensemble.member(from).electionPort, linkOf(to, from).election.port);
    }
    ensemble.portsFor = (from, { id: to }) => {
      const { quorum, election } = linkOf(from, to);
      return [{ quorumPort: quorum.port, electionPort: election.port }];
    };
    return new ProxiedNetwork(links);
  }

  /** Grows whenever a fault holds back data or drops a connection. */
  get interferences(): number {
    return proxiesOf(this.links).reduce((sum, proxy) => sum + proxy.interferences, 0);
  }

  /** Holds back everything that the server sends to its peers. */
  blockOutbound(server: number): void {
    for (const proxy of this.openedBy(server)) proxy.block('toTarget');
    for (const proxy of this.leadingTo(server)) proxy.block('fromTarget');
  }

  /** Holds back everything that its peers send to the server. */
  blockInbound(server: number): void {
    for (const proxy of this.openedBy(server)) proxy.block('fromTarget');
    for (const proxy of this.leadingTo(server)) proxy.block('toTarget');
  }

  /** Elections still work, but every connection to a quorum port is accepted and then dropped. */
  dropQuorumConnections(): void {
    for (const { quorum } of this.links) quorum.acceptAndDrop();
  }

  /** Limits how fast a server receives from its leader. */
  throttleLearner(server: number, bytesPerSecond: number): void {
    for (const { from, quorum } of this.links) if (from === server) quorum.bytesPerSecondFromTarget = bytesPerSecond;
  }

  heal(): void {
    for (const proxy of proxiesOf(this.links)) proxy.heal();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(proxiesOf(this.links).map((proxy) => proxy[Symbol.asyncDispose]()));
  }

  private openedBy(server: number): TcpProxy[] {
    return proxiesOf(this.links.filter(({ from }) => from === server));
  }

  private leadingTo(server: number): TcpProxy[] {
    return proxiesOf(this.links.filter(({ to }) => to === server));
  }
}

const proxiesOf = (links: readonly Link[]): TcpProxy[] => links.flatMap(({ quorum, election }) => [quorum, election]);

/** Every port from `freePort` has five digits, so the length prefix of the message stays correct. */
const replacePort = (chunk: Buffer, port: number, replacement: number): Buffer =>
  Buffer.from(chunk.toString('latin1').replace(`:${port}`, `:${replacement}`), 'latin1');
