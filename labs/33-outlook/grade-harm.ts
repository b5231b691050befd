/** What a client could notice. The model's invariants fail long before that, and a step shows why they matter. */
import { epochOf, NO_ZXID, type Zxid } from '#33-outlook/capstone/zab-api.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { Ensemble } from './grade-ensemble.js';
import { connectionOf, formatHistory, formatZxid, lastOf, type Server } from './grade-state.js';

export const HARM = 'no-lost-write';
const SAME_WRITES = 'every server serves the same writes, once each and in zxid order';

export class Clients {
  private readonly attempt: Attempt;
  private readonly ensemble: Ensemble;
  /** The longest history that a client has seen, and the server that showed it, if that was a follower. */
  private seen: readonly Zxid[];
  private witness: number | null = null;

  constructor(attempt: Attempt, ensemble: Ensemble) {
    this.attempt = attempt;
    this.ensemble = ensemble;
    this.seen = ensemble.committed;
    if (this.seen.length > 0) ensemble.record(() => `clients have seen ${formatHistory(this.seen)}`);
  }

  /** Reads from every server that serves. */
  read(): void {
    for (const server of this.ensemble.servers) if (server.isServing) this.readFrom(server);
  }

  /** Cuts the power of all servers, and restarts those that lack a write, if they are a quorum. */
  blackOut(): void {
    const { ensemble } = this;
    ensemble.record(() => 'all servers lose power');
    for (const server of ensemble.servers) {
      server.history.length = server.durableCount;
      ensemble.endRole(server);
    }
    for (const zxid of this.seen) {
      const lacking = ensemble.servers.filter(({ history }) => !history.includes(zxid));
      const ids = lacking.map(({ id }) => id);
      if (!ensemble.isQuorum(ids)) continue;
      const disks = lacking.map(({ history }) => formatHistory(history)).join(', ');
      this.failAsLost(zxid, `servers ${ids.join(', ')} restart first. They are a quorum, and have ${disks} on disk`);
    }
  }

  private readFrom(server: Server): void {
    const { id, role, history, deliveredCount, currentEpoch } = server;
    const { seen } = this;
    const shown = history.slice(0, deliveredCount);
    const leads = role?.kind === 'leader' && role.epoch === currentEpoch ? ` leads epoch ${currentEpoch}, and` : '';
    const serves = (): string => `server ${id}${leads} serves ${formatHistory(shown)}`;
    const fail = (zxid: Zxid, harm: string, contrast = ''): never =>
      this.attempt
        .safety('replicas-agree')
        .fail(SAME_WRITES, `${formatZxid(zxid)} is ${harm}: ${serves()}${contrast}`, HARM);

    const late = shown.find((zxid, index) => zxid <= (shown[index - 1] ?? NO_ZXID));
    if (late !== undefined) fail(late, shown.indexOf(late) < shown.lastIndexOf(late) ? 'repeated' : 'out of order');
    // A follower may lag, and so may the leader of an earlier epoch, which does not know that it has been replaced.
    const isDue = (zxid: Zxid): boolean => role?.kind === 'leader' && epochOf(zxid) <= currentEpoch;
    const lost = findSkipped(shown, seen) ?? seen.find((zxid) => isDue(zxid) && !history.includes(zxid));
    if (lost !== undefined) this.failAsLost(lost, serves());
    const unseen = findSkipped(seen, shown);
    if (unseen !== undefined) fail(unseen, 'extra', `, but clients have seen ${formatHistory(seen)}`);
    if (shown.length <= seen.length) return;
    this.seen = shown;
    this.witness = role?.kind === 'follower' ? id : null;
    this.ensemble.record(() => `a client of server ${id} sees ${formatZxid(lastOf(shown))}`);

    // Otherwise, the next server that differs from this follower would take the blame.
    const term = connectionOf(server)?.term;
    if (term === undefined) return;
    const contrast = `, but its leader has ${formatHistory(term.history)}`;
    const skipped = findSkipped(shown, term.history);
    if (skipped !== undefined) fail(skipped, 'lost', contrast);
    const extra = shown.find((zxid) => !term.history.includes(zxid));
    if (extra !== undefined) fail(extra, 'extra', contrast);
  }

  /** A write that is not committed may disappear, so the fault lies with the server that has shown it. */
  private failAsLost(zxid: Zxid, got: string): never {
    const [name, seen] = [formatZxid(zxid), formatHistory(this.seen)];
    if (this.witness !== null && !this.ensemble.committed.includes(zxid)) {
      const expected = `no client sees ${name}, because it is not committed`;
      const served = `server ${this.witness} has served ${seen}, and now ${got}`;
      this.attempt.safety('replicas-agree').fail(expected, `${name} is extra: ${served}`, HARM);
    }
    const expected = `${name} stays, because clients have seen ${seen}`;
    return this.attempt.safety('committed-writes-survive').fail(expected, `${name} is lost: ${got}`, HARM);
  }
}

/** A transaction of `other` that `history` lacks, although it has a later one. */
const findSkipped = (history: readonly Zxid[], other: readonly Zxid[]): Zxid | undefined =>
  other.find((zxid) => zxid < lastOf(history) && !history.includes(zxid));
