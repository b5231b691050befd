/** One of three servers, by itself. */
import type { Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { PaxosEntry, PaxosLetter } from '#30-zab-and-paxos/paxos-messages.js';
import { SingleDecree } from '#30-zab-and-paxos/single-decree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { PartyDesk } from '../runner/checks/protocol-harness.js';
import { inWords } from '../runner/report/format-value.js';

const SERVERS = ['zoo1', 'zoo2', 'zoo3'];

export class Desk extends PartyDesk<SingleDecree, PaxosLetter, PaxosEntry> {
  /** That of the last attempt which it has begun. */
  ballot = 102;
  private readonly type: typeof SingleDecree;

  constructor(attempt: Attempt, type: typeof SingleDecree = SingleDecree) {
    super(attempt, 'zoo2', textOf);
    this.type = type;
  }

  protected make(place: Surroundings<PaxosLetter, PaxosEntry>): SingleDecree {
    const random = inWords({ integer: () => 7 }, 'chance');
    return this.attempt.make('zoo2', this.type, place, SERVERS, random);
  }
}

/** Everything that is in it. */
function textOf({ kind, ...rest }: PaxosLetter): string {
  const parts = Object.entries(rest).map(([name, value]) => {
    if (name !== 'accepted') return String(value);
    return value === null ? 'with nothing accepted' : `with ${value.value} accepted in ${value.ballot}`;
  });
  return [kind.toUpperCase(), ...parts].join(' ');
}
