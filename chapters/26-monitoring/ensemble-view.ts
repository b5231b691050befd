/**
 * How all members of an ensemble are, as one of them finds out: it asks the others two four-letter words at their ports for
 * clients. Only members of its own configuration are asked, whoever wants to know; and not more often than once in a second,
 * however many do.
 */

import type { Address, World } from '#00-introduction/world.js';
import type { FourLetterWords } from '#07-standalone-startup/four-letter-words.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { PeerRole, QuorumServer } from '#14-leader-election/quorum-server.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { sendFourLetterWord } from '#26-monitoring/four-letter-words/four-letter-word-client.js';
import { formatAddress, isLoopback, isWildcard } from '#runtime/network-error.js';

/** The member that looks, as far as it is one. */
export interface LocalMember {
  /** Who serves the clients; null while nobody does. */
  readonly server: ZooKeeperServer | null;
  readonly id?: ServerId;
  /** The configuration in force. */
  readonly verifier?: QuorumVerifier;
}

export interface EnsembleViewSettings {
  /** With which this server answers for itself. */
  readonly words: FourLetterWords;
  /** Its own; members may have the same. */
  readonly clientPort: number;
}

export interface MemberView {
  /** Null: the server is alone. */
  readonly id: ServerId | null;
  /** Where it was asked, or else where other servers find it; empty for a server alone. */
  readonly displayAddress: string;
  readonly isSelf: boolean;
  /** Not where the configuration does not say by which port. */
  readonly isQueried: boolean;
  readonly role: PeerRole;
  /** Its own word for what it does; null when there is none, and `unavailableReason` says why. */
  readonly mode: string | null;
  readonly unavailableReason: string | null;
  /** Whether it has what the leader had a moment ago; null when that can't be told. */
  readonly isSynced: boolean | null;
  /** What it says of itself, by the names of `srvr` and `mntr`. */
  readonly metrics: ReadonlyMap<string, string>;
}

const QUERY_TIMEOUT_MS = 2000;
const CACHE_TTL_MS = 1000;
/** For what the leader has committed to be everywhere. */
const RECHECK_DELAY_MS = 100;
const NOT_SERVING = 'it serves nobody: it has found no leader';

type MemberStatus = Pick<MemberView, 'mode' | 'unavailableReason' | 'metrics'>;

export class EnsembleView {
  private readonly world: Pick<World, 'clock' | 'network'>;
  private readonly localMember: LocalMember;
  private readonly settings: EnsembleViewSettings;
  private cached: { readonly atMs: number; readonly members: Promise<readonly MemberView[]> } | null = null;

  constructor(world: Pick<World, 'clock' | 'network'>, localMember: LocalMember, settings: EnsembleViewSettings) {
    this.world = world;
    this.localMember = localMember;
    this.settings = settings;
  }

  /** @returns by their numbers, this server among them */
  members(): Promise<readonly MemberView[]> {
    const nowMs = this.world.clock.monotonicMs();
    if (this.cached === null || nowMs - this.cached.atMs >= CACHE_TTL_MS)
      this.cached = { atMs: nowMs, members: this.queryAll() };
    return this.cached.members;
  }

  private async queryAll(): Promise<readonly MemberView[]> {
    const { id, verifier } = this.localMember;
    if (id === undefined || verifier === undefined) {
      const base = {
        id: null,
        displayAddress: '',
        isSelf: true,
        isQueried: true,
        role: 'participant',
        isSynced: null,
      } as const;
      return [{ ...base, ...this.localStatus() }];
    }
    const servers = [...verifier.allMembers.values()].sort((one, other) => Number(one.id - other.id));
    const views = await Promise.all(servers.map((server) => this.queryMember(server, servers)));
    const leader = views.find(({ mode }) => mode === 'leader');
    const leaderZxid = leader && zxidOf(leader);
    if (leaderZxid === undefined) return views;
    return Promise.all(
      views.map(async (member, index) => {
        const isSynced = await this.hasCaughtUp(member, leaderZxid, () =>
          this.queryMember(servers[index] as QuorumServer, servers),
        );
        return { ...member, isSynced };
      }),
    );
  }

  /** Who is a little behind is asked again: a transaction may have been on its way. */
  private async hasCaughtUp(
    member: MemberView,
    leaderZxid: bigint,
    requery: () => Promise<MemberView>,
  ): Promise<boolean | null> {
    const memberZxid = zxidOf(member);
    if (memberZxid === undefined) return null;
    if (memberZxid >= leaderZxid) return true;
    await new Promise<void>((resolve) => this.world.clock.schedule(RECHECK_DELAY_MS, resolve));
    return (zxidOf(await requery()) ?? 0n) >= leaderZxid;
  }

  private async queryMember(server: QuorumServer, all: readonly QuorumServer[]): Promise<MemberView> {
    const { id, role, addresses } = server;
    const isSelf = id === this.localMember.id;
    const address = clientAddress(server, all, this.settings.clientPort);
    const displayAddress = formatAddress(address ?? addresses[0]?.quorum ?? NO_ADDRESS);
    const base = { id, role, isSelf, isSynced: null, isQueried: isSelf || address !== null, displayAddress };
    if (isSelf) return { ...base, ...this.localStatus() };
    if (address === null)
      return { ...base, ...unavailableStatus('not asked: the configuration has no port for its clients') };
    return { ...base, ...(await this.query(address)) };
  }

  private async query(address: Address): Promise<MemberStatus> {
    const query = (command: string): Promise<string> =>
      sendFourLetterWord(this.world, address, command, QUERY_TIMEOUT_MS);
    try {
      // It may not be allowed to answer the second one, and says that.
      const [srvr, mntr] = await Promise.all([query('srvr'), query('mntr').catch(() => '')]);
      return parseStatus(srvr, mntr);
    } catch (error) {
      return unavailableStatus((error as Error).message);
    }
  }

  private localStatus(): MemberStatus {
    const { server } = this.localMember;
    // Neither word needs the disk, so neither answers with a promise.
    const runLocally = (command: 'srvr' | 'mntr'): string =>
      (this.settings.words.get(command)?.(server) ?? '') as string;
    return parseStatus(runLocally('srvr'), runLocally('mntr'));
  }
}

const NO_ADDRESS = { host: '', port: 0 };
const unavailableStatus = (unavailableReason: string): MemberStatus => ({
  mode: null,
  unavailableReason,
  metrics: new Map(),
});

/**
 * @param localClientPort for clients of the server that asks
 * @returns null when it is not known
 */
function clientAddress(server: QuorumServer, all: readonly QuorumServer[], localClientPort: number): Address | null {
  const hostOf = ({ addresses }: QuorumServer): string => addresses[0]?.quorum.host ?? '';
  const host = hostOf(server);
  const { clientAddress: configured } = server;
  if (configured !== null) {
    // What stands there may be how that machine calls itself.
    const isReachable = !isWildcard(configured.host) && (!isLoopback(configured.host) || isLoopback(host));
    return isReachable ? configured : { host, port: configured.port };
  }
  // Then each has a port of its own zoo.cfg: on machines of their own, mostly the same.
  const hasOwnHost = all.every((other) => other === server || hostOf(other) !== host);
  return hasOwnHost && localClientPort > 0 ? { host, port: localClientPort } : null;
}

/** What two answers say. What is not of their form is left out. */
function parseStatus(srvr: string, mntr: string): MemberStatus {
  const metrics = new Map<string, string>();
  for (const [, name, value] of `${srvr}\n${mntr}`.matchAll(/^([\w /]{1,60})(?:: |\t)([^\n]{1,200})$/gm)) {
    metrics.set(name as string, value as string);
  }
  const mode = metrics.get('Mode');
  return mode === undefined ? unavailableStatus(NOT_SERVING) : { mode, unavailableReason: null, metrics };
}

function zxidOf({ metrics }: MemberView): bigint | undefined {
  const text = metrics.get('Zxid') ?? '';
  return /^0x[\da-f]{1,16}$/.test(text) ? BigInt(text) : undefined;
}
