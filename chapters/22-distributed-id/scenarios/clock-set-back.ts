/** Scenario: a worker generates time-based IDs, and its clock is set back. */
import type { Clock } from '#00-introduction/world.js';
import { composeSnowflake, parseSnowflake, tickAt } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

const PAYMENTS = 8;
const PAYMENT_INTERVAL_MS = 2;

export const clockSetBack: EnsembleScenario = {
  title: 'The clock is set back',
  description:
    'w1 makes eight payments and gives each a time-based ID. After the fourth, its clock is corrected. Choose where w1 gets its timestamps.',
  clients: { w1: 1 },
  servers: 1,
  choices: {
    'w1 uses': ['its clock alone', 'reserved timestamps'],
    'its clock': ['is set back by 6 ms', 'is not changed'],
  },
  async run({ zoo, choice, client, wait, narrate }) {
    const { clock } = client('w1').world;
    const ids =
      choice('w1 uses') === 'its clock alone'
        ? new NaiveSnowflakeIds(clock)
        : new SnowflakeIds(client('w1'), '/payout/ids');
    const isSetBack = choice('its clock') === 'is set back by 6 ms';
    const payments = new Map<bigint, number>();
    let duplicates = 0;
    for (let payment = 1; payment <= PAYMENTS; payment++) {
      if (payment === PAYMENTS / 2 + 1 && isSetBack) zoo.simulation.machine('w1').jumpWallClock(-6);
      const id = await ids.next();
      const earlierPayment = payments.get(id);
      if (earlierPayment !== undefined) duplicates++;
      narrate(
        'w1',
        `payment ${payment}: ${describeId(id)}${earlierPayment === undefined ? '' : `, same as payment ${earlierPayment}`}`,
      );
      payments.set(id, payment);
      await wait(PAYMENT_INTERVAL_MS);
    }
    return duplicates === 0 ? 'every payment has a unique ID' : `${duplicates} payments have a duplicate ID`;
  },
};

/** The obvious implementation, which trusts the clock. */
class NaiveSnowflakeIds {
  private readonly clock: Clock;
  private lastMs = 0;
  private count = 0;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  async next(): Promise<bigint> {
    const nowMs = this.clock.wallMs();
    this.count = nowMs === this.lastMs ? this.count + 1 : 0;
    this.lastMs = nowMs;
    return composeSnowflake(tickAt(nowMs) + this.count, 7);
  }
}

function describeId(id: bigint): string {
  const { timestamp, worker, count } = parseSnowflake(id);
  return `${timestamp.toISOString().slice(11, 23)}, worker ${worker}, ${count}`;
}
