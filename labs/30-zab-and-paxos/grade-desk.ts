/** One of three servers, by itself. */
import type { NodeDependencies } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { PaxosEntry, PaxosMessage } from '#30-zab-and-paxos/paxos-messages.js';
import { SingleDecreePaxos } from '#30-zab-and-paxos/single-decree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { ProtocolHarness } from '../runner/checks/protocol-harness.js';
import { withDisplayName } from '../runner/report/format-value.js';

const SERVERS = ['zoo1', 'zoo2', 'zoo3'];

export class Desk extends ProtocolHarness<SingleDecreePaxos, PaxosMessage, PaxosEntry> {
  /** That of the last attempt which it has begun. */
  ballot = 102;
  private readonly type: typeof SingleDecreePaxos;

  constructor(attempt: Attempt, type: typeof SingleDecreePaxos = SingleDecreePaxos) {
    super(attempt, 'zoo2', textOf);
    this.type = type;
  }

  protected createParticipant(place: NodeDependencies<PaxosMessage, PaxosEntry>): SingleDecreePaxos {
    const random = withDisplayName({ integer: () => 7 }, 'chance');
    return this.attempt.construct('zoo2', this.type, place, SERVERS, random);
  }
}

/** Everything that is in it. */
function textOf({ kind, ...rest }: PaxosMessage): string {
  const parts = Object.entries(rest).map(([name, value]) => {
    if (name !== 'accepted') return String(value);
    return value === null ? 'with nothing accepted' : `with ${value.value} accepted in ${value.ballot}`;
  });
  return [kind.toUpperCase(), ...parts].join(' ');
}
