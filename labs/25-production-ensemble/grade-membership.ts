/**
 * A test harness for `Membership`, with a store that can run out of space. Configurations have short names: `5:123` is
 * version 5 with servers 1, 2 and 3.
 */
import { DiskError } from '#00-introduction/world.js';
import { ErrorCode, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { QuorumHierarchical } from '#14-leader-election/quorum-hierarchical.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import type { QuorumServer } from '#14-leader-election/quorum-server.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';
import type { Membership } from '#25-production-ensemble/membership.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type MembershipModule = typeof import('#25-production-ensemble/membership.js');

export const sid = (id: number): ServerId => serverId(BigInt(id));
export const ids = (...numbers: readonly number[]): Set<ServerId> => new Set(numbers.map(sid));

/** @param hostPort the `host` or `host:port` of the server. Default: its own host */
export function server(id: number, hostPort = `zoo${id}`, role: QuorumServer['role'] = 'participant'): QuorumServer {
  const [host = '', port = '2888'] = hostPort.split(':');
  const address = { quorum: { host, port: Number(port) }, election: { host, port: Number(port) + 1000 } };
  return { id: sid(id), addresses: [address], clientAddress: { host: '0.0.0.0', port: 2181 }, role };
}

/**
 * Each server is on two networks. The order of its addresses must not matter, so it alternates with the version.
 * @param moved the servers that use a different port
 */
export function configuration(
  version: number,
  members: readonly number[],
  moved: readonly number[] = [],
): QuorumVerifier {
  const servers = members.map((id) => {
    const port = moved.includes(id) ? 2999 : 2888;
    const [one, other] = [`zoo${id}`, `inner${id}`].map((host) => server(id, `${host}:${port}`));
    const addresses = [...(one?.addresses ?? []), ...(other?.addresses ?? [])];
    return { ...server(id), addresses: version % 2 === 0 ? addresses.reverse() : addresses };
  });
  return new QuorumMaj(servers, BigInt(version));
}

/** A configuration in which the last server has zero weight. */
export function lastWithoutWeight(version: number, members: readonly number[]): QuorumVerifier {
  const groups = new Map([[1n, members.map(sid)]]);
  const weights = new Map([[sid(members.at(-1) ?? 0), 0]]);
  return new QuorumHierarchical(
    members.map((id) => server(id)),
    { groups, weights },
    BigInt(version),
  );
}

export const nameOf = (verifier: QuorumVerifier | null): string =>
  verifier === null ? 'none' : `${verifier.version}:${[...verifier.allMembers.keys()].sort().join('')}`;

export class MembershipUnderTest {
  readonly membership: Membership;
  isDiskFull = false;
  private readonly attempt: Attempt;
  private effects: string[] = [];

  constructor(
    attempt: Attempt,
    { Membership }: MembershipModule,
    committed: QuorumVerifier,
    proposed: QuorumVerifier | null,
  ) {
    this.attempt = attempt;
    attempt.record(`committed ${nameOf(committed)}, proposed ${nameOf(proposed)}`);
    const recordSave = (kind: string) => (saved: QuorumVerifier) => {
      if (this.isDiskFull) throw new DiskError('ENOSPC', '/conf/zoo.cfg');
      this.effects.push(`saves ${nameOf(saved)} as ${kind} (state: ${this.state})`);
    };
    const store = { saveProposed: recordSave('proposed'), saveCommitted: recordSave('committed') };
    this.membership = new Membership(committed, proposed, store, (before) => {
      this.effects.push(`calls onChange(${nameOf(before)}) (state: ${this.state})`);
    });
  }

  /** Describes the committed and proposed configurations. */
  get state(): string {
    const { committed, proposed } = this.membership;
    return `committed ${nameOf(committed)}, proposed ${nameOf(proposed)}`;
  }

  /** Returns the side effects since the last call. */
  takeEffects(): string[] {
    const { effects } = this;
    this.effects = [];
    return effects;
  }

  propose(next: QuorumVerifier): string {
    this.attempt.record(`propose(${nameOf(next)})${this.isDiskFull ? ', the disk is full' : ''}`);
    return outcomeOf(() => this.membership.propose(next));
  }

  activate(next: QuorumVerifier): string {
    this.attempt.record(`activate(${nameOf(next)})${this.isDiskFull ? ', the disk is full' : ''}`);
    return outcomeOf(() => this.membership.activate(next));
  }

  containsQuorum(...members: number[]): boolean {
    this.attempt.record(`containsQuorum(${members.join(', ')})`);
    return this.membership.containsQuorum(ids(...members));
  }

  /** @param next null if the client's request is invalid */
  validateReconfig(from: number, synced: readonly number[], next: QuorumVerifier | null): string {
    this.attempt.record(
      `validateReconfig(version ${from}, synced ${synced.join(', ')}, ${next === null ? 'an invalid request' : nameOf(next)})`,
    );
    return outcomeOf(() =>
      nameOf(
        this.membership.validateReconfig(BigInt(from), ids(...synced), () => {
          if (next === null) throw KeeperException.of(ErrorCode.BadArguments);
          return next;
        }),
      ),
    );
  }

  /** @param acknowledged each server with its last zxid, in the order of their acknowledgments */
  designatedLeader(leader: number, acknowledged: readonly (readonly [id: number, last: number])[]): number {
    this.attempt.record(
      `designatedLeader(${leader}, {${acknowledged.map(([id, last]) => `${id}: ${last}`).join(', ')}})`,
    );
    const zxids = acknowledged.map(([id, last]): [ServerId, Zxid] => [sid(id), zxid(BigInt(last))]);
    return Number(this.membership.designatedLeader(sid(leader), new Map(zxids)));
  }
}

/** Describes the return value, or an error that the contract allows. */
export function outcomeOf(run: () => unknown): string {
  try {
    return String(run() ?? 'done');
  } catch (error) {
    if (error instanceof KeeperException) return errorCodeName(error.code);
    if (error instanceof DiskError) return 'DiskError';
    throw error;
  }
}

/** Describes each server's address and role, sorted by ID. */
export const formatServers = (servers: readonly QuorumServer[]): string =>
  servers
    .map(({ id, addresses, role }) => `${id} at ${addresses[0]?.quorum.host}:${addresses[0]?.quorum.port} (${role})`)
    .sort()
    .join(', ');
