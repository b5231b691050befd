/**
 * Restricts quorum TLS to the members of the ensemble. A valid signature only proves that the CA issued a certificate, and the
 * same CA may issue certificates to clients. So a peer's certificate must also name a host in a server line:
 *
 * - after the handshake, the host of any member;
 * - once the peer states its id, the host of that member, if the id is configured;
 * - for as long as the connection lasts, because a reconfiguration can remove the member.
 *
 * Apache compares the certificate with the source address and its reverse DNS name instead. That admits any machine with a
 * certificate of its own, and fails behind NAT or a proxy.
 *
 * A connection without a certificate passes: `portUnification` or `ssl.quorum.clientAuth` has allowed it.
 *
 * @apache common.ZKTrustManager
 */
import type { Buffer } from 'node:buffer';
import type {
  Address,
  Connection,
  ConnectionHandler,
  Listener,
  Network,
  Timer,
  World,
} from '#00-introduction/world.js';
import type { QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { AuthenticatedConnection } from '#15-fast-leader-election/connections/peer-identity.js';
import type { Membership } from '#25-production-ensemble/membership.js';
import { formatAddress } from '#runtime/network-error.js';
import { CertificateNames } from '#security/tls/certificate-names.node.js';

/** The servers of the current configuration, and those of a proposed one. An id can occur in both. */
export type MemberSupplier = () => readonly QuorumServer[];

type Dependencies = Pick<World, 'network' | 'clock' | 'log'>;

const RECHECK_INTERVAL_MS = 1000;

export class MembersOnlyNetwork implements Network {
  private readonly world: Dependencies;
  private readonly members: MemberSupplier;

  constructor(world: Dependencies, members: MemberSupplier) {
    this.world = world;
    this.members = members;
  }

  listen(address: Address, accept: (connection: Connection) => void, backlog?: number): Promise<Listener> {
    const admit = (connection: Connection): void => {
      const checked = new MemberConnection(this.world, this.members, () => connection);
      if (checked.authenticate()) {
        accept(checked);
      } else {
        connection.setHandler(checked);
        connection.destroy();
      }
    };
    return this.world.network.listen(address, admit, backlog);
  }

  connect(address: Address, handler: ConnectionHandler): Connection {
    return new MemberConnection(
      this.world,
      this.members,
      (wrapper) => this.world.network.connect(address, wrapper),
      handler,
    );
  }
}

class MemberConnection implements AuthenticatedConnection, ConnectionHandler {
  private readonly world: Dependencies;
  private readonly members: MemberSupplier;
  private readonly connection: Connection;
  private handler: ConnectionHandler | null;
  private names: CertificateNames | null = null;
  private claimedId: ServerId | null = null;
  private timer: Timer | null = null;

  /** @param handler of an outgoing connection; an accepted one gets its handler by `setHandler` */
  constructor(
    world: Dependencies,
    members: MemberSupplier,
    open: (handler: ConnectionHandler) => Connection,
    handler: ConnectionHandler | null = null,
  ) {
    this.world = world;
    this.members = members;
    this.handler = handler;
    this.connection = open(this);
  }

  /** To be called once the handshake is complete. @returns whether the certificate names a member */
  authenticate(): boolean {
    const { peerCertificate } = this;
    if (peerCertificate === null) return true;
    this.names = new CertificateNames(peerCertificate);
    return this.checkPeriodically();
  }

  acceptClaim(id: ServerId): boolean {
    this.claimedId = id;
    return this.check();
  }

  private checkPeriodically(): boolean {
    if (!this.check()) return false;
    const recheck = (): void => {
      if (!this.checkPeriodically()) this.connection.destroy();
    };
    this.timer = this.world.clock.schedule(RECHECK_INTERVAL_MS, recheck, true);
    return true;
  }

  private check(): boolean {
    const { names, claimedId } = this;
    if (names === null) return true;
    const members = this.members();
    const claimed = members.filter(({ id }) => id === claimedId);
    const hosts = hostsOf(claimed.length > 0 ? claimed : members);
    if (hosts.some((host) => names.includes(host))) return true;
    const expected = claimed.length > 0 ? `server.${claimedId}, which it claims to be` : 'any server line';
    this.world.log.warn(
      `refusing the quorum peer at ${formatAddress(this.remote)}: its certificate names ${names}, not the host of ${expected} ` +
        `(${hosts.join(', ')}). Issue a certificate for that host, or admit a new server by adding its ` +
        'server.N line, first as an observer (reconfig -add); ssl.quorum.clientHostnameVerification=false turns this check off',
    );
    return false;
  }

  // ------------------------------------------------------------------------------------ ConnectionHandler

  handshakeStarted(): void {
    this.handler?.handshakeStarted?.();
  }

  opened(): void {
    if (this.authenticate()) this.handler?.opened?.();
    else this.connection.destroy();
  }

  data(chunk: Buffer): void {
    this.handler?.data(chunk);
  }

  drained(): void {
    this.handler?.drained?.();
  }

  closed(error: Error | null): void {
    this.timer?.cancel();
    this.handler?.closed(error);
  }

  // ------------------------------------------------------------------------------------------- Connection

  get local(): Address {
    return this.connection.local;
  }

  get remote(): Address {
    return this.connection.remote;
  }

  get peerCertificate(): Buffer | null {
    return this.connection.peerCertificate ?? null;
  }

  get unsentBytes(): number {
    return this.connection.unsentBytes;
  }

  setHandler(handler: ConnectionHandler): void {
    this.handler = handler;
    this.connection.setHandler(this);
  }

  write(bytes: Uint8Array): boolean {
    return this.connection.write(bytes);
  }

  pause(): void {
    this.connection.pause();
  }

  resume(): void {
    this.connection.resume();
  }

  end(): void {
    this.connection.end();
  }

  destroy(): void {
    this.connection.destroy();
  }
}

export function serversOf({ committed, proposed }: Pick<Membership, 'committed' | 'proposed'>): QuorumServer[] {
  return [...committed.allMembers.values(), ...(proposed?.allMembers.values() ?? [])];
}

/** Each host once. The quorum port and the election port of an address share their host. */
export function hostsOf(servers: readonly QuorumServer[]): string[] {
  return [...new Set(servers.flatMap(({ addresses }) => addresses.map(({ quorum }) => quorum.host)))];
}
