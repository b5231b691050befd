/** A test harness that runs one of three Paxos servers in isolation. */
import type { NodeDependencies } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { PaxosEntry, PaxosMessage } from '#30-zab-and-paxos/paxos-messages.js';
import { SingleDecreePaxos } from '#30-zab-and-paxos/single-decree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { ProtocolHarness } from '../runner/checks/protocol-harness.js';
import { withDisplayName } from '../runner/report/format-value.js';

const SERVERS = ['zoo1', 'zoo2', 'zoo3'];

export class PaxosHarness extends ProtocolHarness<SingleDecreePaxos, PaxosMessage, PaxosEntry> {
  /** The ballot of the server's latest attempt. */
  ballot = 102;
  private readonly type: typeof SingleDecreePaxos;

  constructor(attempt: Attempt, type: typeof SingleDecreePaxos = SingleDecreePaxos) {
    super(attempt, 'zoo2', formatMessage);
    this.type = type;
  }

  protected createParticipant(deps: NodeDependencies<PaxosMessage, PaxosEntry>): SingleDecreePaxos {
    const random = withDisplayName({ integer: () => 7 }, 'random');
    return this.attempt.construct('zoo2', this.type, deps, SERVERS, random);
  }
}

/** Formats a message with all of its fields. */
function formatMessage({ kind, ...rest }: PaxosMessage): string {
  const parts = Object.entries(rest).map(([name, value]) => {
    if (name !== 'accepted') return String(value);
    return value === null ? 'with nothing accepted' : `with ${value.value} accepted in ${value.ballot}`;
  });
  return [kind.toUpperCase(), ...parts].join(' ');
}
