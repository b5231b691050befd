/** The story of `clock-set-back`. */
import { parseSnowflake } from '#22-distributed-id/snowflake.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import type { NarratedStep } from '#simulator/player/scenario.js';
import { serverScene } from '#simulator/player/story/ensemble/single-server.js';
import type { Row } from '#simulator/player/story/story.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import type { ServerView } from '#simulator/player/views/server-view.js';

/** Seconds and milliseconds: `03.104`. */
const formatTime = (time: Date | number): string => new Date(time).toISOString().slice(17, 23);

function formatId(id: bigint): string {
  const { timestamp, count } = parseSnowflake(id);
  return `${formatTime(timestamp)}-${count}`;
}

export const setBackStep = (clockMs: number): NarratedStep => ({
  kind: 'set-back',
  what: `The clock of w1 is set back from ${formatTime(clockMs + 6)} to ${formatTime(clockMs)}.`,
  why: 'Time synchronization or an operator can do this. The same milliseconds will now occur a second time.',
  status: `clock: ${formatTime(clockMs)}`,
  state: 'waiting',
  arrows: [],
});

/** @param ids those of all payments so far, including this one */
export function paymentStep(ids: readonly bigint[], clockMs: number, isReserved: boolean): NarratedStep {
  const rows = ids.map((id, index): Row => {
    const isShared = ids.indexOf(id) !== ids.lastIndexOf(id);
    return { key: `${index}`, text: `payment ${index + 1}`, note: formatId(id), tone: isShared ? 'bad' : 'plain' };
  });
  const [number, id = 0n] = [ids.length, ids.at(-1)];
  const first = ids.indexOf(id) + 1;
  const duplicates = number - new Set(ids).size;
  const isAhead = parseSnowflake(id).timestamp.getTime() > clockMs;
  const reasons: Readonly<Record<number, string>> = {
    1: isReserved
      ? 'An ID is the time in seconds, and a counter that restarts every millisecond. w1 uses only times that it has reserved on zoo1.'
      : 'An ID is the time in seconds, and a counter that restarts every millisecond. w1 needs only its own clock to make one.',
    4: 'As long as the clock moves forward, each ID is higher than the one before.',
    5:
      first < number
        ? 'The generator assumes that each millisecond occurs only once.'
        : isAhead
          ? 'The generator never goes back. While its clock is behind, it keeps its last timestamp and raises the counter.'
          : 'The clock is ahead of every timestamp that w1 has used.',
    8:
      duplicates > 0
        ? 'The clock has passed its old reading, but the duplicates are already out.'
        : 'No ID has been repeated.',
  };
  const why = reasons[number];
  return {
    rows,
    status: `clock: ${formatTime(clockMs)}`,
    state: first < number ? 'failed' : 'normal',
    what: `Payment ${number} gets the ID ${formatId(id)}${first < number ? `, which payment ${first} already has` : ''}.`,
    ...(why !== undefined && { why }),
  };
}

const reservationRows = ({ znodes }: ServerView): Row[] =>
  znodes
    .filter(({ path }) => /^\/payout\/ids\/\w+\/\d+$/.test(path))
    .map(({ path, owner }) => ({
      key: path,
      text: path,
      note: owner ? `leased by ${owner}` : 'reserved time',
      tone: 'plain',
    }));

export const clockStory: StoryPlan<EnsembleRun> = {
  question: 'Are IDs that are made from a clock always unique?',
  opening: (run) =>
    `The worker w1 makes a payment every 2 ms, and each needs an ID. It ${run.choice('w1 uses') === 'its clock alone' ? 'could reserve timestamps on the ZooKeeper server zoo1, but does not' : 'reserves timestamps on the ZooKeeper server zoo1'}.`,
  scene: (run, frame) => serverScene(run, frame, 'reservations', reservationRows),
  ending: (run) => ({
    what: `${run.outcome?.replace('every', 'Every')}.`,
    why:
      run.choice('w1 uses') === 'its clock alone'
        ? 'A wall clock can go backward, so it cannot guarantee uniqueness. The generator has to remember which timestamps it has used.'
        : 'The generator never reuses a timestamp. Its reservation in ZooKeeper extends that to the next process with this worker ID.',
  }),
};
