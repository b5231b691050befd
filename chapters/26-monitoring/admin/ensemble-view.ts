/**
 * The status of every ensemble member, collected by sending `srvr` and `mntr` to each member's client port.
 *
 * An HTTP client cannot use this to probe other hosts or to amplify load: only members of the local configuration are
 * queried, and the result is cached for a second.
 */

import type { Address, World } from '#00-introduction/world.js';
import type { FourLetterWords } from '#07-standalone-startup/connection/four-letter-words.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { PeerRole, QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Membership } from '#25-production-ensemble/membership.js';
import { sendFourLetterWord } from '#26-monitoring/four-letter-words/four-letter-word-client.js';
import { formatAddress, isLoopback, isWildcard } from '#runtime/network-error.js';

/** The server that collects the view. A standalone server has no `id` or `membership`. */
export interface LocalMember {
  /** Null while the member is not serving clients. */
  readonly server: ZooKeeperServer | null;
  readonly id?: ServerId;
  /** The committed configuration. */
  readonly membership?: Pick<Membership, 'committed'>;
}

export interface EnsembleViewSettings {
  /** Used to read the local server's status without a connection. */
  readonly words: FourLetterWords;
  /** The local client port, which is assumed for members whose own is not in the configuration. */
  readonly clientPort: number;
}

export interface MemberView {
  /** Null for a standalone server. */
  readonly id: ServerId | null;
  /** The member's client address if known, otherwise its quorum address. Empty for a standalone server. */
  readonly displayAddress: string;
  readonly isSelf: boolean;
  /** False if the member's client port is unknown. */
  readonly isQueried: boolean;
  readonly role: PeerRole;
  /** The `Mode` that the member reports. Null if it is unavailable, in which case `unavailableReason` is set. */
  readonly mode: string | null;
  readonly unavailableReason: string | null;
  /** Whether the member has reached the zxid that the leader reported. Null if either zxid is unknown. */
  readonly isSynced: boolean | null;
  /** The member's `srvr` and `mntr` output, by field name. */
  readonly metrics: ReadonlyMap<string, string>;
}

const QUERY_TIMEOUT_MS = 2000;
const CACHE_TTL_MS = 1000;
/** Time allowed for an in-flight COMMIT to reach a member. */
const RECHECK_DELAY_MS = 100;
const NOT_SERVING = 'not serving requests: no leader';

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

  /** Returns all members, including the local one, sorted by server ID. */
  members(): Promise<readonly MemberView[]> {
    const nowMs = this.world.clock.monotonicMs();
    if (this.cached === null || nowMs - this.cached.atMs >= CACHE_TTL_MS)
      this.cached = { atMs: nowMs, members: this.queryAll() };
    return this.cached.members;
  }

  private async queryAll(): Promise<readonly MemberView[]> {
    const { id, membership } = this.localMember;
    if (id === undefined || membership === undefined) {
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
    const servers = [...membership.committed.allMembers.values()].sort((one, other) => Number(one.id - other.id));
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

  /** A member that is behind is queried a second time, because a transaction may have been in flight. */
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
    if (address === null) return { ...base, ...unavailableStatus('not queried: no client port in the configuration') };
    return { ...base, ...(await this.query(address)) };
  }

  private async query(address: Address): Promise<MemberStatus> {
    const query = (command: string): Promise<string> =>
      sendFourLetterWord(this.world, address, command, QUERY_TIMEOUT_MS);
    try {
      // `mntr` is optional: it may be missing from the member's `4lw.commands.whitelist`.
      const [srvr, mntr] = await Promise.all([query('srvr'), query('mntr').catch(() => '')]);
      return parseStatus(srvr, mntr);
    } catch (error) {
      return unavailableStatus((error as Error).message);
    }
  }

  private localStatus(): MemberStatus {
    const { server } = this.localMember;
    // Neither command reads the disk, so both return synchronously.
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

/** Returns the address of a member's client port, or null if it cannot be determined. */
function clientAddress(server: QuorumServer, all: readonly QuorumServer[], localClientPort: number): Address | null {
  const hostOf = ({ addresses }: QuorumServer): string => addresses[0]?.quorum.host ?? '';
  const host = hostOf(server);
  const { clientAddress: configured } = server;
  if (configured !== null) {
    // A wildcard or loopback address is meaningful only on the member's own machine, so use its quorum host instead.
    const isReachable = !isWildcard(configured.host) && (!isLoopback(configured.host) || isLoopback(host));
    return isReachable ? configured : { host, port: configured.port };
  }
  // The port is only in the member's own zoo.cfg. Members on separate hosts usually share the same port number.
  const hasOwnHost = all.every((other) => other === server || hostOf(other) !== host);
  return hasOwnHost && localClientPort > 0 ? { host, port: localClientPort } : null;
}

/** Parses the replies to `srvr` and `mntr`, ignoring malformed lines. */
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
