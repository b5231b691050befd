/**
 * Searches a network of protocol nodes. A counterexample can be 25 steps long, which is too deep for replaying the whole
 * system, so the state is reduced to plain data:
 *
 * - Each node's transitions are memoized. A transition is computed once, by replaying that node's own inputs.
 * - The network is the growing set of messages sent so far. Any of them can be delivered at any time, or never, which
 *   covers loss, duplication and reordering.
 *
 * A fingerprint can merge two states that differ in a closure or a `#field`. A violation therefore counts only if its
 * schedule also fails without any merging.
 */
import { type Attempt, SilentAttempt } from './attempt.js';
import type { Effect, ProtocolHarness } from './protocol-harness.js';
import type { SearchSpec } from './search.js';

type Harness<Message, Entry extends { readonly kind: string }> = ProtocolHarness<unknown, Message, Entry>;

export interface Envelope<Message> {
  readonly from: string;
  readonly to: string;
  readonly message: Message;
}

export interface NodeSpec<Message, Entry extends { readonly kind: string }> {
  readonly name: string;
  readonly create: (attempt: Attempt) => Harness<Message, Entry>;
  /** What the application does at the start. */
  readonly start?: (harness: Harness<Message, Entry>) => Promise<void>;
  /** What the application does after a restart. */
  readonly restart?: (harness: Harness<Message, Entry>) => Promise<void>;
  /** If set, each write completes in a step of its own. Otherwise it completes in the step that starts it. */
  readonly hasSlowDisk?: boolean;
  readonly canCrash?: boolean;
  readonly hasTimers?: boolean;
}

/** One configuration of the search. */
export interface NetworkSpec<Message, Entry extends { readonly kind: string }> {
  readonly nodes: readonly NodeSpec<Message, Entry>[];
  /** The most crashes in one schedule. */
  readonly crashes: number;
  /** The most timer steps in one schedule. Default: unlimited. */
  readonly timeouts?: number;
  /** Whether to keep a message in the network. Those that neither a node nor an invariant needs only add states. */
  readonly isKept: (envelope: Envelope<Message>) => boolean;
  /** Whether the node's host would deliver the message now. Default: yes. */
  readonly canDeliver?: (message: Message, pendingEntries: readonly Entry[]) => boolean;
  /** Asserts the invariants after a step that had effects. */
  readonly check: (attempt: Attempt, step: StepResult<Message, Entry>) => void;
}

export interface StepResult<Message, Entry> {
  readonly name: string;
  readonly effects: readonly Effect<Message, Entry>[];
  /** The messages in the network, including those of this step. */
  readonly sent: readonly Envelope<Message>[];
  readonly logOf: (name: string) => readonly Entry[];
}

/** A message is identified by its key, which is the same in every instance of the network. */
type Input = 'start' | 'disk' | 'timer' | 'crash' | `[${string}`;

interface Step {
  readonly node: number;
  readonly input: Input;
}

interface Packet<Message> extends Envelope<Message> {
  readonly bit: bigint;
  readonly step: Step;
}

interface LocalState<Message, Entry> {
  readonly id: number;
  /** The first sequence of inputs that led here. */
  readonly history: readonly Input[];
  readonly durableEntries: readonly Entry[];
  readonly pendingEntries: readonly Entry[];
  readonly hasTimer: boolean;
  readonly transitions: Map<Input, Transition<Message, Entry>>;
}

interface Transition<Message, Entry> {
  readonly next: LocalState<Message, Entry>;
  readonly effects: readonly Effect<Message, Entry>[];
  readonly packets: readonly Packet<Message>[];
  /** The bits of `packets`. */
  readonly mask: bigint;
}

interface Schedule {
  readonly previous: Schedule | null;
  readonly step: Step;
}

export interface NetworkState<Message, Entry extends { readonly kind: string }> {
  readonly network: Network<Message, Entry>;
  locals: readonly LocalState<Message, Entry>[];
  packets: readonly Packet<Message>[];
  mask: bigint;
  crashes: number;
  timeouts: number;
  schedule: Schedule | null;
}

/** Without a limit, duplicates of one message could start any number of writes. */
const MAX_PENDING_WRITES = 2;

/** The part of a `SearchSpec` that is the same for every protocol. */
export function networkSearch<Message, Entry extends { readonly kind: string }>(
  configurations: readonly NetworkSpec<Message, Entry>[],
): Omit<SearchSpec<NetworkState<Message, Entry>, Step, NetworkSpec<Message, Entry>>, 'maxSteps' | 'maxStates'> {
  return {
    configurations,
    setup: (attempt, spec) => new Network(attempt, spec, !(attempt instanceof SilentAttempt)).start(),
    enabledSteps: (state) => state.network.enabledSteps(state),
    apply: (state, step) => state.network.apply(state, step),
    fingerprint: ({ locals, mask, crashes, timeouts }) =>
      `${locals.map(({ id }) => id).join()} ${mask.toString(32)} ${crashes} ${timeouts}`,
    clone: (state) => ({ ...state }),
  };
}

class Network<Message, Entry extends { readonly kind: string }> {
  private readonly attempt: Attempt;
  private readonly spec: NetworkSpec<Message, Entry>;
  /** The running nodes, if this network follows a single schedule. Otherwise null, and transitions are memoized. */
  private readonly liveNodes: readonly Harness<Message, Entry>[] | null;
  private readonly localStates = new Map<string, LocalState<Message, Entry>>();
  private readonly packets = new Map<Input, Packet<Message>>();

  constructor(attempt: Attempt, spec: NetworkSpec<Message, Entry>, isLive: boolean) {
    this.attempt = attempt;
    this.spec = spec;
    this.liveNodes = isLive ? spec.nodes.map(({ create }) => create(attempt)) : null;
  }

  async start(): Promise<NetworkState<Message, Entry>> {
    const { nodes, crashes, timeouts = Number.POSITIVE_INFINITY } = this.spec;
    const blank = { id: -1, history: [], durableEntries: [], pendingEntries: [], hasTimer: false };
    const locals = nodes.map(() => ({ ...blank, transitions: new Map() }));
    const state = { network: this, locals, packets: [], mask: 0n, crashes, timeouts, schedule: null };
    for (const node of nodes.keys()) await this.apply(state, { node, input: 'start' });
    return { ...state, schedule: null };
  }

  enabledSteps(state: NetworkState<Message, Entry>): Step[] {
    const steps: Step[] = [];
    for (const { step, message } of state.packets) {
      const local = state.locals[step.node] as LocalState<Message, Entry>;
      const known = local.transitions.get(step.input);
      // Most deliveries are duplicates that change nothing.
      if (known?.next === local && (known.mask | state.mask) === state.mask) continue;
      const { pendingEntries } = local;
      if (pendingEntries.length >= MAX_PENDING_WRITES) continue;
      if (this.spec.canDeliver?.(message, pendingEntries) ?? true) steps.push(step);
    }
    for (const [node, { pendingEntries, hasTimer }] of state.locals.entries()) {
      const { canCrash, hasTimers } = this.nodeSpec(node);
      if (pendingEntries.length > 0) steps.push({ node, input: 'disk' });
      if (hasTimers && hasTimer && state.timeouts > 0) steps.push({ node, input: 'timer' });
      if (canCrash && state.crashes > 0) steps.push({ node, input: 'crash' });
    }
    return steps;
  }

  async apply(state: NetworkState<Message, Entry>, step: Step): Promise<void> {
    const { node, input } = step;
    const local = state.locals[node] as LocalState<Message, Entry>;
    state.schedule = { previous: state.schedule, step };
    try {
      const { next, effects, packets, mask } = local.transitions.get(input) ?? (await this.compute(local, step));
      state.locals = state.locals.with(node, next);
      if ((state.mask | mask) !== state.mask)
        state.packets = [...state.packets, ...packets.filter(({ bit }) => (state.mask & bit) === 0n)];
      state.mask |= mask;
      if (input === 'crash') state.crashes--;
      if (input === 'timer') state.timeouts--;
      if (effects.length === 0) return;
      const logOf = (name: string): readonly Entry[] => state.locals[this.indexOf(name)]?.durableEntries ?? [];
      this.spec.check(this.attempt, { name: this.nodeSpec(node).name, effects, sent: state.packets, logOf });
    } catch (error) {
      if (this.liveNodes !== null || input === 'start' || (await this.failsWhenLive(state.schedule))) throw error;
    }
  }

  private async failsWhenLive(schedule: Schedule): Promise<boolean> {
    const steps: Step[] = [];
    for (let link: Schedule | null = schedule; link !== null; link = link.previous) steps.unshift(link.step);
    const live = new Network(this.attempt, this.spec, true);
    const state = await live.start();
    for (const step of steps) {
      if (!live.enabledSteps(state).some(({ node, input }) => node === step.node && input === step.input)) return false;
      try {
        await live.apply(state, step);
      } catch {
        return true;
      }
    }
    return false;
  }

  private async compute(local: LocalState<Message, Entry>, { node, input }: Step): Promise<Transition<Message, Entry>> {
    const spec = this.nodeSpec(node);
    const harness = this.liveNodes?.[node] ?? spec.create(this.attempt);
    if (this.liveNodes === null) for (const earlier of local.history) await this.feed(spec, harness, earlier);
    harness.drainEffects();
    await this.feed(spec, harness, input);
    const effects = harness.drainEffects();
    const packets = new Set<Packet<Message>>();
    for (const effect of effects) {
      if (effect.kind !== 'log') this.attempt.record(`  ${spec.name} ${harness.formatEffect(effect)}`);
      if (effect.kind !== 'send') continue;
      const envelope = { from: spec.name, to: effect.to, message: effect.message };
      if (this.indexOf(effect.to) >= 0 && this.spec.isKept(envelope)) packets.add(this.packetOf(envelope));
    }
    const next = this.localStateOf(harness, [...local.history, input]);
    const mask = [...packets].reduce((bits, { bit }) => bits | bit, 0n);
    const transition = { next, effects, packets: [...packets], mask };
    local.transitions.set(input, transition);
    return transition;
  }

  private async feed(spec: NodeSpec<Message, Entry>, harness: Harness<Message, Entry>, input: Input): Promise<void> {
    const packet = this.packets.get(input);
    if (packet !== undefined) await harness.deliver(packet.from, packet.message);
    else if (input === 'start') await spec.start?.(harness);
    else if (input === 'disk') await harness.completeWrite();
    else if (input === 'timer') await harness.advanceTime(harness.nextTimerMs ?? 0);
    else {
      await harness.crashAndRestart();
      await spec.restart?.(harness);
    }
    if (!spec.hasSlowDisk) await harness.flushDisk();
  }

  private localStateOf(harness: Harness<Message, Entry>, history: readonly Input[]): LocalState<Message, Entry> {
    const id = this.localStates.size;
    const key = this.liveNodes === null ? harness.name + harness.fingerprint() : String(id);
    const local = this.localStates.get(key) ?? {
      id,
      history,
      durableEntries: [...harness.durableEntries],
      pendingEntries: harness.pendingEntries,
      hasTimer: harness.nextTimerMs !== null,
      transitions: new Map(),
    };
    this.localStates.set(key, local);
    return local;
  }

  private packetOf(envelope: Envelope<Message>): Packet<Message> {
    const input = JSON.stringify([envelope]) as Input;
    const step = { node: this.indexOf(envelope.to), input };
    const packet = this.packets.get(input) ?? { ...envelope, bit: 1n << BigInt(this.packets.size), step };
    this.packets.set(input, packet);
    return packet;
  }

  private nodeSpec(node: number): NodeSpec<Message, Entry> {
    return this.spec.nodes[node] as NodeSpec<Message, Entry>;
  }

  private indexOf(name: string): number {
    return this.spec.nodes.findIndex((node) => node.name === name);
  }
}
