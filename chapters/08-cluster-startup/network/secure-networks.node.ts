/** Builds a server's client and quorum networks, with the TLS and SASL that its configuration enables. */
import type { PeerCertificate } from 'node:tls';
import { type Log, type Network, NetworkError, type World } from '#00-introduction/world.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import type { ClientNetworks } from '#07-standalone-startup/server-cnxn-factory.js';
import type { Configuration, PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import { type MemberSupplier, MembersOnlyNetwork } from '#08-cluster-startup/network/members-only-network.node.js';
import { SaslNetwork } from '#08-cluster-startup/network/sasl-network.js';
import { withKeepAlive } from '#runtime/keep-alive-network.js';
import { CertificateNames } from '#security/tls/certificate-names.node.js';
import { HandshakeStats } from '#security/tls/handshake-stats.js';
import { KeyStoreError } from '#security/tls/key-store-contents.js';
import type { TlsPolicy } from '#security/tls/tls-acceptor.node.js';
import type { TlsConfig } from '#security/tls/tls-config.js';
import { TlsKeys } from '#security/tls/tls-keys.node.js';
import { TlsNetwork } from '#security/tls/tls-network.node.js';

type Dependencies = Pick<World, 'network' | 'log'>;

/**
 * Creates the networks for client connections.
 * @throws {ConfigError} if a key store or trust store cannot be used
 */
export function createClientNetworks(
  { network, log }: Dependencies,
  { server, clientTls }: Pick<Configuration, 'server' | 'clientTls'>,
): ClientNetworks {
  const withOptions = (base: Network): Network => (server.clientTcpKeepAlive ? withKeepAlive(base) : base);
  const plain = withOptions(network);
  if (!clientTls) return { plain, secure: plain };
  const keys = readKeys(clientTls, log);
  const { maxHandshakes, earlyDropsHandshakes } = server;
  const handshakes = new HandshakeStats();
  const withRules = (overrides: Pick<TlsPolicy, 'allowsPlaintext' | 'isOpen'>): Network =>
    withOptions(new TlsNetwork(log, { keys, rules: { ...clientTls, maxHandshakes, stats: handshakes, ...overrides } }));
  const gate = { isOpen: false };
  return {
    plain: server.clientPortUnification ? withRules({ allowsPlaintext: true }) : plain,
    secure: withRules({ allowsPlaintext: false, isOpen: () => gate.isOpen || !earlyDropsHandshakes }),
    gate,
    handshakes,
  };
}

/**
 * Creates the network for connections between servers.
 * @param members called on every certificate check. Default: the servers in the configuration file
 * @throws {ConfigError} if a key store or trust store cannot be used
 */
export function createQuorumNetwork(
  world: Omit<World, 'disk'>,
  configuration: Pick<PeerConfiguration, 'peer' | 'quorum' | 'quorumTls' | 'quorumSasl'>,
  members: MemberSupplier = () => [...configuration.quorum.allMembers.values()],
): Network {
  const { peer, quorumTls, quorumSasl } = configuration;
  const base = createTlsNetwork(world, configuration);
  const transport = peer.tcpKeepAlive ? withKeepAlive(base) : base;
  const network = quorumSasl ? new SaslNetwork({ ...world, network: transport }, quorumSasl) : transport;
  if (!quorumTls) return network;
  const exemption = quorumSasl?.isRequired ? null : describeExemption(peer, quorumTls);
  if (exemption !== null) world.log.warn(`the quorum and election ports admit ${exemption}`);
  const checksMembers = quorumTls.verifiesServerHost && quorumTls.verifiesClientHost;
  return checksMembers ? new MembersOnlyNetwork({ ...world, network }, members) : network;
}

/** @returns which peers can connect without being members, and the setting that allows it; null if there are none */
function describeExemption({ portUnification }: PeerConfiguration['peer'], tls: TlsConfig): string | null {
  if (portUnification) return 'peers without TLS: remove portUnification=true once every server has sslQuorum=true';
  if (tls.clientAuth !== 'need') return `peers without a certificate, because ssl.quorum.clientAuth=${tls.clientAuth}`;
  if (tls.verifiesServerHost && tls.verifiesClientHost) return null;
  const key = tls.verifiesServerHost ? 'clientHostnameVerification' : 'hostnameVerification';
  return `any certificate that a CA in ssl.quorum.trustStore.location has signed, because ssl.quorum.${key}=false`;
}

/**
 * With `portUnification`, accepts both TLS and plaintext, which allows a rolling migration to TLS.
 *
 * @apache server.quorum.UnifiedServerSocket
 */
function createTlsNetwork(
  { network, log }: Dependencies,
  { peer, quorumTls }: Pick<PeerConfiguration, 'peer' | 'quorumTls'>,
): Network {
  if (!quorumTls) return network;
  const secure = new TlsNetwork(log, {
    keys: readKeys(quorumTls, log),
    // `MembersOnlyNetwork` compares an accepted certificate with the server lines, not with the source address.
    rules: { ...quorumTls, verifiesClientHost: false, allowsPlaintext: peer.portUnification },
    options: { checkServerIdentity: quorumTls.verifiesServerHost ? checkDialedHost : () => undefined },
  });
  if (peer.sslQuorum) return secure;
  return {
    listen: (address, accept, backlog) => secure.listen(address, accept, backlog),
    connect: (address, handler) => network.connect(address, handler),
  };
}

function checkDialedHost(host: string, { raw }: PeerCertificate): Error | undefined {
  const names = new CertificateNames(raw);
  if (names.includes(host)) return undefined;
  const advice = 'issue a certificate for that host; ssl.quorum.hostnameVerification=false turns this check off';
  return new NetworkError('EHOSTNAME', `its certificate names ${names}, not ${host}: ${advice}`);
}

function readKeys(config: TlsConfig, log: Log): TlsKeys {
  try {
    return new TlsKeys(config, log);
  } catch (error) {
    if (error instanceof KeyStoreError) throw new ConfigError(error.message);
    throw error;
  }
}
