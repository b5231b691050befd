/** What one server knows of its ensemble, with a disk that can be full. Configurations have short names: `5:123` is version 5 of servers 1, 2, 3. */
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

/** @param place where it is; default: on a machine of its own */
export function server(id: number, place = `zoo${id}`, role: QuorumServer['role'] = 'participant'): QuorumServer {
  const [host = '', port = '2888'] = place.split(':');
  const address = { quorum: { host, port: Number(port) }, election: { host, port: Number(port) + 1000 } };
  return { id: sid(id), addresses: [address], clientAddress: { host: '0.0.0.0', port: 2181 }, role };
}

/**
 * Each server is in two networks. In which order a configuration names them says nothing; here it depends on the version.
 * @param moved those that are at another port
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

/** The same, in which the last server has a vote that weighs nothing. */
export function lastWithoutWeight(version: number, members: readonly number[]): QuorumVerifier {
  const groups = new Map([[1n, members.map(sid)]]);
  const weights = new Map([[sid(members.at(-1) ?? 0), 0]]);
  return new QuorumHierarchical(
    members.map((id) => server(id)),
    { groups, weights },
    BigInt(version),
  );
}

export const nameOf = (known: QuorumVerifier | null): string =>
  known === null ? 'none' : `${known.version}:${[...known.allMembers.keys()].sort().join('')}`;

export class MembershipUnderTest {
  readonly membership: Membership;
  isDiskFull = false;
  private readonly attempt: Attempt;
  private done: string[] = [];

  constructor(
    attempt: Attempt,
    { Membership }: MembershipModule,
    inForce: QuorumVerifier,
    proposed: QuorumVerifier | null,
  ) {
    this.attempt = attempt;
    attempt.record(`in force ${nameOf(inForce)}, proposed ${nameOf(proposed)}`);
    const keep = (what: string) => (kept: QuorumVerifier) => {
      if (this.isDiskFull) throw new DiskError('ENOSPC', '/conf/zoo.cfg');
      this.done.push(`keeps ${nameOf(kept)} as ${what}, while ${this.known}`);
    };
    const store = { saveProposed: keep('proposed'), saveCommitted: keep('in force') };
    this.membership = new Membership(inForce, proposed, store, (before) => {
      this.done.push(`tells that it was ${nameOf(before)}, while ${this.known}`);
    });
  }

  /** What it goes by. */
  get known(): string {
    const { committed, proposed } = this.membership;
    return `in force ${nameOf(committed)}, proposed ${nameOf(proposed)}`;
  }

  /** What it has done since the last look. */
  take(): string[] {
    const { done } = this;
    this.done = [];
    return done;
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

  /** @param next null: the client has asked for nonsense */
  decide(from: number, inStep: readonly number[], next: QuorumVerifier | null): string {
    this.attempt.record(
      `decide(version ${from}, in step ${inStep.join(', ')}, ${next === null ? 'nonsense' : nameOf(next)})`,
    );
    return outcomeOf(() =>
      nameOf(
        this.membership.validateReconfig(BigInt(from), ids(...inStep), () => {
          if (next === null) throw KeeperException.of(ErrorCode.BadArguments);
          return next;
        }),
      ),
    );
  }

  /** @param acknowledged servers, each with the counter of its last transaction, in the order in which they said it */
  nextLeader(leader: number, acknowledged: readonly (readonly [id: number, last: number])[]): number {
    this.attempt.record(
      `designatedLeader(${leader}, {${acknowledged.map(([id, last]) => `${id}: ${last}`).join(', ')}})`,
    );
    const zxids = acknowledged.map(([id, last]): [ServerId, Zxid] => [sid(id), zxid(BigInt(last))]);
    return Number(this.membership.designatedLeader(sid(leader), new Map(zxids)));
  }
}

/** What is returned, or the error that a contract names. */
export function outcomeOf(run: () => unknown): string {
  try {
    return String(run() ?? 'done');
  } catch (error) {
    if (error instanceof KeeperException) return errorCodeName(error.code);
    if (error instanceof DiskError) return 'the error of the disk';
    throw error;
  }
}

/** Where each server is in the end, by its number. */
export const placesOf = (servers: readonly QuorumServer[]): string =>
  servers
    .map(({ id, addresses, role }) => `${id} at ${addresses[0]?.quorum.host}:${addresses[0]?.quorum.port} (${role})`)
    .sort()
    .join(', ');
