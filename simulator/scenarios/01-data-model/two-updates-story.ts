/** The story of two workers that increment the same counter. */

import type { Call } from '#simulator/player/call-recorder.js';
import type { ScenarioRun } from '#simulator/player/scenario-run.js';
import { exchangeOf } from '#simulator/player/story/clients.js';
import type { Moment } from '#simulator/player/story/moment.js';
import {
  after,
  answerTo,
  callsTo,
  recordOf,
  relabel,
  settledFrame,
} from '#simulator/player/story/standalone/requests.js';
import { sceneOf, sessionRows, treeRows, watchRows } from '#simulator/player/story/standalone/scene.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

const COUNTER = '/payout/done';

export const story: StoryPlan<ScenarioRun> = {
  question: 'Two workers add to the same counter at the same time. Do both additions count?',
  opening:
    'The znode /payout/done counts paid orders. w1 wants to add 10, and w2 wants to add 20. Each reads the count, and writes back the sum.',
  start: after('create', COUNTER),
  scene: sceneOf({
    rows: (run, index) => [
      ...treeRows(run, index).map((row) => {
        const znode = run.frameAt(index).server?.znodes.find(({ path }) => path === COUNTER && path === row.key);
        return znode ? { ...row, note: `${row.note} (version ${znode.version})` } : row;
      }),
      ...watchRows(run, index),
      ...sessionRows(run, index),
    ],
    status({ run, call }) {
      if (call?.method === 'setData') return { state: 'succeeded', status: `wrote ${call.data}` };
      return call?.method === 'getData'
        ? { state: 'normal', status: `read ${call.end?.value} (version ${versionAfter(run, call)})` }
        : undefined;
    },
  }),
  moments(run) {
    const writes = callsTo(run, 'setData', COUNTER);
    const reads = writes
      .flatMap((write) => readBefore(run, write) ?? [])
      .sort((a, b) => (settledFrame(run, a) ?? 0) - (settledFrame(run, b) ?? 0));
    return [...reads.flatMap((call) => tellRead(run, call, reads)), ...writes.flatMap((call) => tellWrite(run, call))];
  },
  ending(run) {
    const total = callsTo(run, 'getData', COUNTER).at(-1)?.end?.value;
    if (total !== '30')
      return {
        what: `The counter ends at ${total} instead of 30.`,
        why: 'Both writes succeeded, but one overwrote the other. Passing the version that was read prevents this lost update.',
      };
    return {
      what: `The counter ends at 30${run.allCalls.length === run.calls.length ? ', so both additions count' : ''}.`,
      why:
        run.choice('version') === 'any'
          ? 'That was luck: this time, one worker finished before the other one read. Try another seed.'
          : 'This is optimistic concurrency: take no lock, write only if the version is unchanged, and otherwise try again.',
    };
  },
};

const versionAfter = (run: ScenarioRun, call: Call): number | undefined =>
  recordOf(exchangeOf(run, call).reply).stat?.version;

/** The read from which a worker computed this write. */
const readBefore = ({ calls }: ScenarioRun, write: Call): Call | undefined =>
  calls.slice(0, calls.indexOf(write)).findLast(({ client }) => client === write.client);

function tellRead(run: ScenarioRun, call: Call, reads: readonly Call[]): Moment[] {
  const version = versionAfter(run, call);
  const earlier = reads.slice(0, reads.indexOf(call));
  const isRetry = earlier.some(({ client }) => client === call.client);
  const rival = earlier.find((other) => other.client !== call.client && versionAfter(run, other) === version);
  const reasons = [
    isRetry && 'The worker starts over, so that its new sum includes the write that it had missed.',
    rival && `${rival.client} has read the same, so neither sum will include the other worker's orders.`,
    earlier.length > 0 && 'The worker adds its own orders to this count.',
  ];
  const why =
    reasons.find((reason) => typeof reason === 'string') ??
    'Every znode has a version, which goes up by one with each change to its data.';
  const what = `${call.client} reads the counter${isRetry ? ' again' : ''}: ${call.end?.value}, at version ${version}.`;
  return relabel(answerTo(run, call, { OK: { what, why } }), 'read', `${call.end?.value}, v${version}`);
}

function tellWrite(run: ScenarioRun, call: Call): Moment[] {
  const { client, data } = call;
  const read = readBefore(run, call);
  const [seen = 0, version] = [read && versionAfter(run, read), versionAfter(run, call)];
  const isConditional = run.choice('version') !== 'any';
  const isRetry = callsTo(run, 'setData', COUNTER).find((other) => other.client === client) !== call;
  const attempt = `${client} writes ${data}, ${isConditional ? `on condition that the version is still ${seen}` : 'whatever the version is'}.`;
  const reasons = [
    version !== seen + 1 &&
      `The counter has changed since ${client} read it. That change is overwritten, and no client gets an error.`,
    isRetry && 'This time, no other write came between the read and the write.',
  ];
  const why =
    reasons.find((reason) => typeof reason === 'string') ??
    `The counter had not changed since ${client} read it, so the sum is right. The version is now ${version}.`;
  const label = isConditional ? `set ${data} if v${seen}` : `set ${data}`;
  return relabel(
    answerTo(run, call, {
      OK: { what: `${attempt} The server accepts.`, why },
      BadVersion: {
        what: `${attempt} The server refuses.`,
        why: `The version has moved on, so the sum is out of date. Writing it would have erased a change that ${client} never saw.`,
      },
    }),
    label,
  );
}
