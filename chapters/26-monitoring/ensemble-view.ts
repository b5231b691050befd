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
import { askWord } from '#26-monitoring/four-letter-words/four-letter-word-client.js';
import { addressText, isLoopback, isWildcard } from '#runtime/network-error.js';

/** The member that looks, as far as it is one. */
export interface Viewer {
  /** Who serves the clients; null while nobody does. */
  readonly server: ZooKeeperServer | null;
  readonly id?: ServerId;
  /** The configuration in force. */
  readonly verifier?: QuorumVerifier;
}

export interface ViewerSettings {
  /** With which this server answers for itself. */
  readonly words: FourLetterWords;
  /** Its own; members may have the same. */
  readonly clientPort: number;
}

export interface MemberView {
  /** Null: the server is alone. */
  readonly id: ServerId | null;
  /** Where it was asked, or else where other servers find it; empty for a server alone. */
  readonly place: string;
  readonly isSelf: boolean;
  /** Not where the configuration does not say by which port. */
  readonly isAsked: boolean;
  readonly role: PeerRole;
  /** Its own word for what it does; null when there is none, and `silence` says why. */
  readonly mode: string | null;
  readonly silence: string | null;
  /** Whether it has what the leader had a moment ago; null when that can't be told. */
  readonly isInStep: boolean | null;
  /** What it says of itself, by the names of `srvr` and `mntr`. */
  readonly numbers: ReadonlyMap<string, string>;
}

const ANSWER_LIMIT_MS = 2000;
const FRESH_MS = 1000;
/** For what the leader has committed to be everywhere. */
const MOMENT_MS = 100;
const NOT_SERVING = 'it serves nobody: it has found no leader';

type Answers = Pick<MemberView, 'mode' | 'silence' | 'numbers'>;

export class EnsembleView {
  private readonly world: Pick<World, 'clock' | 'network'>;
  private readonly viewer: Viewer;
  private readonly settings: ViewerSettings;
  private last: { readonly atMs: number; readonly members: Promise<readonly MemberView[]> } | null = null;

  constructor(world: Pick<World, 'clock' | 'network'>, viewer: Viewer, settings: ViewerSettings) {
    this.world = world;
    this.viewer = viewer;
    this.settings = settings;
  }

  /** @returns by their numbers, this server among them */
  members(): Promise<readonly MemberView[]> {
    const nowMs = this.world.clock.monotonicMs();
    if (this.last === null || nowMs - this.last.atMs >= FRESH_MS) this.last = { atMs: nowMs, members: this.look() };
    return this.last.members;
  }

  private async look(): Promise<readonly MemberView[]> {
    const { id, verifier } = this.viewer;
    if (id === undefined || verifier === undefined) {
      const about = { id: null, place: '', isSelf: true, isAsked: true, role: 'participant', isInStep: null } as const;
      return [{ ...about, ...this.ownAnswers() }];
    }
    const servers = [...verifier.allMembers.values()].sort((one, other) => Number(one.id - other.id));
    const seen = await Promise.all(servers.map((server) => this.see(server, servers)));
    const leader = seen.find(({ mode }) => mode === 'leader');
    const reached = leader && zxidOf(leader);
    if (reached === undefined) return seen;
    return Promise.all(
      seen.map(async (member, index) => {
        const isInStep = await this.hasReached(member, reached, () =>
          this.see(servers[index] as QuorumServer, servers),
        );
        return { ...member, isInStep };
      }),
    );
  }

  /** Who is a little behind is asked again: a transaction may have been on its way. */
  private async hasReached(
    member: MemberView,
    reached: bigint,
    again: () => Promise<MemberView>,
  ): Promise<boolean | null> {
    const own = zxidOf(member);
    if (own === undefined) return null;
    if (own >= reached) return true;
    await new Promise<void>((resolve) => this.world.clock.schedule(MOMENT_MS, resolve));
    return (zxidOf(await again()) ?? 0n) >= reached;
  }

  private async see(server: QuorumServer, all: readonly QuorumServer[]): Promise<MemberView> {
    const { id, role, addresses } = server;
    const isSelf = id === this.viewer.id;
    const address = clientAddress(server, all, this.settings.clientPort);
    const place = addressText(address ?? addresses[0]?.quorum ?? NOWHERE);
    const known = { id, role, isSelf, isInStep: null, isAsked: isSelf || address !== null, place };
    if (isSelf) return { ...known, ...this.ownAnswers() };
    if (address === null) return { ...known, ...silent('not asked: the configuration has no port for its clients') };
    return { ...known, ...(await this.ask(address)) };
  }

  private async ask(address: Address): Promise<Answers> {
    const ask = (word: string): Promise<string> => askWord(this.world, address, word, ANSWER_LIMIT_MS);
    try {
      // It may not be allowed to answer the second one, and says that.
      const [about, more] = await Promise.all([ask('srvr'), ask('mntr').catch(() => '')]);
      return read(about, more);
    } catch (error) {
      return silent((error as Error).message);
    }
  }

  private ownAnswers(): Answers {
    const { server } = this.viewer;
    // Neither word needs the disk, so neither answers with a promise.
    const say = (word: 'srvr' | 'mntr'): string => (this.settings.words.get(word)?.(server) ?? '') as string;
    return read(say('srvr'), say('mntr'));
  }
}

const NOWHERE = { host: '', port: 0 };
const silent = (silence: string): Answers => ({ mode: null, silence, numbers: new Map() });

/**
 * @param ownPort for clients of the server that asks
 * @returns null when it is not known
 */
function clientAddress(server: QuorumServer, all: readonly QuorumServer[], ownPort: number): Address | null {
  const hostOf = ({ addresses }: QuorumServer): string => addresses[0]?.quorum.host ?? '';
  const host = hostOf(server);
  const { clientAddress: given } = server;
  if (given !== null) {
    // What stands there may be how that machine calls itself.
    const isReached = !isWildcard(given.host) && (!isLoopback(given.host) || isLoopback(host));
    return isReached ? given : { host, port: given.port };
  }
  // Then each has a port of its own zoo.cfg: on machines of their own, mostly the same.
  const isAlone = all.every((other) => other === server || hostOf(other) !== host);
  return isAlone && ownPort > 0 ? { host, port: ownPort } : null;
}

/** What two answers say. What is not of their form is left out. */
function read(about: string, more: string): Answers {
  const numbers = new Map<string, string>();
  for (const [, name, value] of `${about}\n${more}`.matchAll(/^([\w /]{1,60})(?:: |\t)([^\n]{1,200})$/gm)) {
    numbers.set(name as string, value as string);
  }
  const mode = numbers.get('Mode');
  return mode === undefined ? silent(NOT_SERVING) : { mode, silence: null, numbers };
}

function zxidOf({ numbers }: MemberView): bigint | undefined {
  const text = numbers.get('Zxid') ?? '';
  return /^0x[\da-f]{1,16}$/.test(text) ? BigInt(text) : undefined;
}
