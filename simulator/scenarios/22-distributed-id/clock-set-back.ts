/** Scenario: a worker generates time-based IDs, and its clock is set back. */
import type { Clock } from '#00-introduction/world.js';
import { composeSnowflake, parseSnowflake, tickAt } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { clockStory, paymentStep, setBackStep } from '#simulator/scenarios/22-distributed-id/clock-set-back-story.js';

const PAYMENTS = 8;
const PAYMENT_INTERVAL_MS = 2;

export const clockSetBack: EnsembleStory = {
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
    await wait(0);
    const isReserved = choice('w1 uses') === 'reserved timestamps';
    const generator = isReserved ? new SnowflakeIds(client('w1'), '/payout/ids') : new NaiveSnowflakeIds(clock);
    const ids: bigint[] = [];
    for (let payment = 1; payment <= PAYMENTS; payment++) {
      if (payment === PAYMENTS / 2 + 1 && choice('its clock') === 'is set back by 6 ms') {
        zoo.simulation.machine('w1').jumpWallClock(-6);
        narrate('w1', 'its clock is set back by 6 ms', setBackStep(clock.wallMs()));
        await wait(0);
      }
      const id = await generator.next();
      const repetition = ids.includes(id) ? `, same as payment ${ids.indexOf(id) + 1}` : '';
      ids.push(id);
      narrate('w1', `payment ${payment}: ${describeId(id)}${repetition}`, paymentStep(ids, clock.wallMs(), isReserved));
      await wait(PAYMENT_INTERVAL_MS);
    }
    const duplicates = ids.length - new Set(ids).size;
    return duplicates === 0 ? 'every payment has a unique ID' : `${duplicates} payments have a duplicate ID`;
  },
  story: clockStory,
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
