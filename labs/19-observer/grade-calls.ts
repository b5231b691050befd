/** Random packet sequences and ensemble configurations for an observer. */
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { type Ensemble, mastersIn, type ObserverModule, ObserverUnderTest, type PacketName } from './grade-observer.js';

const GAPS = { masters: '19.1', informed: '19.2', reachesDisk: '19.2', take: '19.3' } as const;
const CALLS = ['masters', 'informed', 'informed', 'informed', 'reachesDisk', 'reachesDisk', 'take'] as const;
const PACKETS: readonly PacketName[] = [
  'ping',
  'ping',
  'inform',
  'revalidate',
  'sync',
  'proposal',
  'commit',
  'upToDate',
];

interface Step {
  readonly call: keyof typeof GAPS;
  /** The transaction's offset from the next expected one: negative for one already applied, 1 for a gap. */
  readonly ahead: number;
  readonly isLong: boolean;
  readonly packet: PacketName;
  readonly ensemble: Ensemble;
}

class Fixture {
  private readonly module: ObserverModule;
  readonly observer: ObserverUnderTest;
  private next = 1;

  constructor(module: ObserverModule, observer: ObserverUnderTest) {
    this.module = module;
    this.observer = observer;
  }

  apply({ call, ahead, isLong, packet, ensemble }: Step): unknown {
    const { observer } = this;
    const count = this.next + ahead;
    const brings = call === 'informed' || (call === 'take' && packet === 'inform');
    if (brings && ahead === 0) this.next++;
    if (call === 'masters') return mastersIn(this.module, ensemble);
    if (call === 'informed') return observer.processInform(count, isLong);
    return call === 'take' ? observer.processPacket(packet, count) : observer.completeLogWrite();
  }
}

export const OBSERVER_COMPARISON: ComparisonSpec<ObserverModule, Fixture, Step> = {
  setup: (module, attempt) => new Fixture(module, new ObserverUnderTest(attempt, module)),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    ahead: oneOf(random, [0, 0, 0, 0, 0, 0, 0, 0, -1, -1, -2, 1]),
    isLong: random.integer(2) === 0,
    packet: oneOf(random, PACKETS),
    ensemble: {
      voters: 1 + random.integer(4),
      observers: random.integer(3),
      addresses: 1 + random.integer(2),
      leader: 1,
      port: oneOf(random, [0, 2191]),
      reconnectDelayMs: oneOf(random, [0, 300]),
    },
  }),
  sequences: 2000,
  gapOf: ({ call, packet }) => (call === 'take' && packet === 'inform' ? '19.2' : GAPS[call]),
  apply: (table, step) => table.apply(step),
  observe: ({ observer }) => ({ 'the effects': observer.drainEffects() }),
  simplify: (step) => [
    ...(step.isLong ? [{ ...step, isLong: false }] : []),
    ...(step.ahead === 0 ? [] : [{ ...step, ahead: 0 }]),
  ],
};
