/** Servers and configurations for the checks. In reports, `v5 {1 2 3}` is version 5 with the voters 1, 2 and 3. */
import { QuorumHierarchical } from '#14-leader-election/quorum-hierarchical.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { QuorumServer, ServerAddress } from '#14-leader-election/servers/quorum-server.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';

export const sid = (id: number): ServerId => serverId(BigInt(id));
export const ids = (...numbers: readonly number[]): Set<ServerId> => new Set(numbers.map(sid));

/** A zxid or a configuration version. */
export const inEpoch = (epoch: number, counter: number): bigint => (BigInt(epoch) << 32n) + BigInt(counter);

/** Writes `2.3` for the third zxid of epoch 2. */
export const formatZxid = (value: number | bigint): string =>
  value < 2 ** 32 ? String(value) : `${BigInt(value) >> 32n}.${BigInt(value) & 0xffff_ffffn}`;

/** Parses an abbreviated `server.N` line, such as `zoo1:2888:3888|inner1:2888:3888;zoo1:2181`. */
export function server(id: number, line = `zoo${id}`, role: QuorumServer['role'] = 'participant'): QuorumServer {
  const [networks = '', client = '0.0.0.0:2181'] = line.split(';');
  const addresses = networks.split('|').map((network): ServerAddress => {
    const [host = '', quorumPort = 2888, electionPort = Number(quorumPort) + 1000] = network.split(':');
    return { quorum: { host, port: Number(quorumPort) }, election: { host, port: Number(electionPort) } };
  });
  const [host = '', port] = client.split(':');
  return { id: sid(id), addresses, clientAddress: { host, port: Number(port) }, role };
}

/** A configuration without its version. */
export interface Layout {
  readonly voters: readonly number[];
  readonly observers?: readonly number[];
  /** Default: a plain majority. */
  readonly groups?: readonly (readonly number[])[];
  /** Requires `groups`. Default: 1. */
  readonly weights?: Readonly<Record<number, number>>;
  /** The address line of every server, with `#` for its ID. */
  readonly line?: string;
}

export function buildConfiguration(version: number | bigint, layout: Layout): QuorumVerifier {
  const { voters, observers = [], groups, weights = {}, line = 'zoo#' } = layout;
  const servers = [...voters, ...observers].map((id) =>
    server(id, line.replaceAll('#', String(id)), voters.includes(id) ? 'participant' : 'observer'),
  );
  if (groups === undefined) return new QuorumMaj(servers, BigInt(version));
  const rule = {
    groups: new Map(groups.map((group, index) => [BigInt(index + 1), group.map(sid)])),
    weights: new Map(Object.entries(weights).map(([id, weight]) => [sid(Number(id)), weight])),
  };
  return new QuorumHierarchical(servers, rule, BigInt(version));
}

export const configuration = (version: number, voters: readonly number[]): QuorumVerifier =>
  buildConfiguration(version, { voters });

export function nameOf(verifier: QuorumVerifier | null): string {
  if (verifier === null) return 'none';
  return `v${formatZxid(verifier.version)} {${[...verifier.votingMembers.keys()].join(' ')}}`;
}

/** Like `nameOf`, with everything that differs from a plain majority at the default addresses. */
export function describe(verifier: QuorumVerifier | null): string {
  if (verifier === null) return 'none';
  const [first] = verifier.allMembers.values();
  const details = [
    ...[...verifier.observingMembers.keys()].map((id) => `observer ${id}`),
    ...(verifier instanceof QuorumMaj ? [] : (verifier.toText().match(/^(group\..*|weight\.\d+=(?!1$).*)$/gm) ?? [])),
    ...(first && formatLine(first) !== `zoo${first.id}:2888:3888` ? [`addresses like ${formatLine(first)}`] : []),
  ];
  return details.length === 0 ? nameOf(verifier) : `${nameOf(verifier)} (${details.join(', ')})`;
}

/** Keeps the order of the addresses, and omits a wildcard client address. */
function formatLine({ addresses, clientAddress }: QuorumServer): string {
  const networks = addresses.map(({ quorum, election }) => `${quorum.host}:${quorum.port}:${election.port}`).join('|');
  if (clientAddress === null || clientAddress.host === '0.0.0.0') return networks;
  return `${networks};${clientAddress.host}:${clientAddress.port}`;
}

/** Describes each server's addresses and role, in a fixed order. */
export const formatServers = (servers: readonly QuorumServer[]): string =>
  servers
    .map((each) => `${each.id} at ${formatLine(each)}${each.role === 'observer' ? ' (observer)' : ''}`)
    .sort()
    .join(', ');
