/** A scenario in which power is lost after a write reaches the log file but before its fsync completes. */

import type { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { faults } from '#simulator/player/story/standalone/faults.js';
import { appended, withLogRow } from '#simulator/player/story/standalone/log.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { after, answerTo, callsTo, replyTo, requestOf } from '#simulator/player/story/standalone/requests.js';
import { sceneOf } from '#simulator/player/story/standalone/scene.js';

const CONFIG = '/payout/config';

export const powerLossDuringWrite: ServerStory = {
  title: 'Power loss during a write',
  description:
    'w1 changes /payout/config from batch=100 to batch=200. Power is lost during the fsync of the log. After the restart, w3 reads the node.',
  clients: ['w1', 'w3'],
  shows: { disk: true, log: true },
  async run({ zoo, connect, wait, timeFsyncs, narrate }) {
    await zoo.start();
    const w1 = await connect('w1');
    await w1.create('/payout');
    await w1.create('/payout/config', 'batch=100');
    timeFsyncs();
    const crashed = crashDuringNextSync(zoo);
    const writeResult = w1.setData('/payout/config', 'batch=200').then(
      () => 'ok',
      () => 'ConnectionLoss',
    );
    await crashed;
    // Gives the outage a frame of its own.
    await wait(0);
    await zoo.restart();
    const w3 = await connect('w3');
    const { data } = await w3.getData('/payout/config');
    narrate('w3', `reads ${data?.toString()}`);
    return `w1: ${await writeResult}; w3 reads ${data?.toString()}`;
  },
  story: {
    question: 'The power fails in the middle of a write. Does the write survive?',
    opening:
      'w1 and w3 are clients. w1 is going to change /payout/config from batch=100 to batch=200, and w3 will read it afterward.',
    start: after('create', CONFIG),
    scene: sceneOf({
      ...withLogRow('batch=200'),
      status: ({ client, call }) =>
        client === 'w3' && call ? { state: 'normal', status: `read ${call.end?.value}` } : undefined,
    }),
    moments(run) {
      const [write] = callsTo(run, 'setData', CONFIG);
      return [
        ...requestOf(run, write, {
          what: 'w1 asks the server to write batch=200.',
          why: 'The server must log a write before it changes the znode or replies. This is a write-ahead log.',
        }),
        ...appended(run, 'batch=200', (isDurable) => ({
          what: `The server appends the write to its log, and ${isDurable ? 'fsyncs it' : 'starts an fsync'}.`,
          why: 'While an fsync is under way, the disk may have all of the record, a part of it, or nothing.',
        })),
        ...faults(run),
        ...replyTo(run, write),
        ...answerTo(run, callsTo(run, 'getData', CONFIG)[0], {
          OK: {
            why: 'Recovery drops an incomplete last record of the log, so a write is never half applied.',
          },
        }),
      ];
    },
    ending(run) {
      const error = callsTo(run, 'setData', CONFIG)[0]?.end?.error;
      return {
        what: `w1 got ${error ?? 'OK'}, and after the restart w3 read ${callsTo(run, 'getData', CONFIG)[0]?.end?.value}.`,
        why: 'A write without a reply may or may not survive, and either result is correct. With another seed, the run can end the other way.',
      };
    },
  },
};

/** Falls before the end of the fsync, which takes at least twice this long. */
const CRASH_AFTER_WRITE_MS = 0.05;

function crashDuringNextSync(zoo: SimulatedServer): Promise<void> {
  return new Promise((resolve) => {
    const stopListening = zoo.simulation.onEvent((event) => {
      if (event.kind !== 'write') return;
      stopListening();
      zoo.simulation.schedule(CRASH_AFTER_WRITE_MS, () => {
        zoo.crash();
        resolve();
      });
    });
  });
}
