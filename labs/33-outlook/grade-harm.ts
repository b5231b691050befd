/** What a client could notice. The model's invariants fail long before that, and a step shows why they matter. */
import { epochOf, type Zxid } from '#33-outlook/capstone/zab-api.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { Ensemble } from './grade-ensemble.js';
import { formatHistory, formatZxid, isPrefix, lastOf } from './grade-state.js';

export const HARM = 'no-lost-write';

export class Clients {
  private readonly attempt: Attempt;
  private readonly ensemble: Ensemble;
  /** The longest history that a client has seen. */
  private seen: readonly Zxid[];

  constructor(attempt: Attempt, ensemble: Ensemble) {
    this.attempt = attempt;
    this.ensemble = ensemble;
    this.seen = ensemble.committed;
    if (this.seen.length > 0) ensemble.record(() => `clients have seen ${formatHistory(this.seen)}`);
  }

  /** Reads from every server that serves. */
  read(): void {
    for (const { id, role, history, deliveredCount, currentEpoch, isServing } of this.ensemble.servers) {
      if (!isServing) continue;
      const shown = history.slice(0, deliveredCount);
      // A follower may lag, and so may the leader of an earlier epoch, which does not know that it has been replaced.
      const isLost = (zxid: Zxid, index: number): boolean =>
        index < shown.length
          ? shown[index] !== zxid
          : role?.kind === 'leader' && epochOf(zxid) <= currentEpoch && history[index] !== zxid;
      const lost = this.seen.find(isLost);
      const leads = role?.kind === 'leader' ? ` leads epoch ${currentEpoch}, and` : '';
      if (lost !== undefined) this.fail(lost, `server ${id}${leads} serves ${formatHistory(shown)}`);
      if (isPrefix(shown, this.seen)) continue;
      this.seen = shown;
      this.ensemble.record(() => `a client of server ${id} sees ${formatZxid(lastOf(shown))}`);
    }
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
      const ids = ensemble.servers.filter(({ history }) => !history.includes(zxid)).map(({ id }) => id);
      if (!ensemble.isQuorum(ids)) continue;
      this.fail(zxid, `servers ${ids.join(', ')} restart first. They are a quorum, and none has it on disk`);
    }
  }

  private fail(lost: Zxid, got: string): never {
    const name = formatZxid(lost);
    if (!this.ensemble.committed.includes(lost)) {
      const expected = `no client sees ${name}, because it was never committed`;
      this.attempt.fail(expected, `a client has seen it, and now it is gone: ${got}`, HARM);
    }
    return this.attempt.fail(`${name} stays, because a client has seen it`, `${name} is lost: ${got}`, HARM);
  }
}
