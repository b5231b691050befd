/** A test harness that runs one Paxos server in isolation. */
import type { NodeDependencies } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { AcceptedProposal, PaxosEntry, PaxosMessage } from '#30-zab-and-paxos/paxos-messages.js';
import { SingleDecreePaxos } from '#30-zab-and-paxos/single-decree.js';
import { checkRandomBound } from '#runtime/random-bound.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { ProtocolHarness } from '../runner/checks/protocol-harness.js';

export interface ServerOptions {
  /** Default: `zoo2`. */
  readonly name?: string;
  /** Default: three. */
  readonly servers?: readonly string[];
  readonly type?: typeof SingleDecreePaxos;
  /** The log that the server starts with. */
  readonly log?: readonly PaxosEntry[];
}

export const serverNames = (count: number): string[] => Array.from({ length: count }, (_, index) => `zoo${index + 1}`);

export class PaxosHarness extends ProtocolHarness<SingleDecreePaxos, PaxosMessage, PaxosEntry> {
  readonly servers: readonly string[];
  /** Where in its range the next random integer falls, from 0 to 1. */
  randomFraction = 0.5;
  private readonly type: typeof SingleDecreePaxos;

  constructor(attempt: Attempt, options: ServerOptions = {}) {
    const { name = 'zoo2', servers = serverNames(3), type = SingleDecreePaxos, log = [] } = options;
    super(attempt, name);
    this.servers = servers;
    this.type = type;
    this.durableEntries.push(...log);
    const logged = log.map((entry) => `, with ${this.formatMessage(toRequest(entry))} in its log`).join('');
    attempt.record(`${name} starts as one of ${servers.join(', ')}${logged}`);
  }

  async propose(value: string): Promise<void> {
    this.attempt.record(`${this.name} proposes "${value}"`);
    await this.act(() => this.node.propose(value));
  }

  formatMessage(message: PaxosMessage): string {
    if (message.kind === 'chosen') return `CHOSEN "${message.value}"`;
    const head = `${message.kind.toUpperCase()} ${message.ballot}`;
    if (message.kind === 'accept') return `${head} "${message.value}"`;
    if (message.kind === 'refuse') return `${head} (promised ${message.promised})`;
    return message.kind === 'promise' ? `${head} (accepted ${formatProposal(message.accepted)})` : head;
  }

  protected createNode(deps: NodeDependencies<PaxosMessage, PaxosEntry>): SingleDecreePaxos {
    const integer = (below: number): number => {
      checkRandomBound(below);
      return Math.round(this.randomFraction * (below - 1));
    };
    return new this.type(deps, this.servers, { integer });
  }

  protected dispatch(from: string, message: PaxosMessage): void | Promise<void> {
    if (message.kind === 'prepare') return this.node.onPrepare(from, message.ballot);
    if (message.kind === 'accept') return this.node.onAccept(from, message.ballot, message.value);
    return this.node.receive(from, message);
  }

  protected override summarizeLog(): unknown {
    return acceptorStateOf(this.durableEntries);
  }
}

export interface AcceptorState {
  readonly promised: number;
  readonly accepted: AcceptedProposal | null;
}

/** The state that the server's constructor restores from a log. */
export function acceptorStateOf(log: readonly PaxosEntry[]): AcceptorState {
  const last = log.findLast((entry) => entry.kind === 'accept');
  return {
    promised: Math.max(0, ...log.map(({ ballot }) => ballot)),
    accepted: last ? { ballot: last.ballot, value: last.value } : null,
  };
}

export const formatProposal = (proposal: AcceptedProposal | null): string =>
  proposal ? `"${proposal.value}" in ${proposal.ballot}` : 'nothing';

const toRequest = (entry: PaxosEntry): PaxosMessage =>
  entry.kind === 'accept' ? entry : { kind: 'prepare', ballot: entry.ballot };
