/** The story of a snapshot that is taken while the tree changes. */

import type { NarratedStep } from '#simulator/player/scenario.js';
import type { ScenarioRun } from '#simulator/player/scenario-run.js';
import { packetArrow } from '#simulator/player/story/clients.js';
import { entriesOf, type Moment, only } from '#simulator/player/story/moment.js';
import { faults } from '#simulator/player/story/standalone/faults.js';
import {
  after,
  answerTo,
  callsTo,
  mergeMoments,
  packetsLike,
  relabel,
} from '#simulator/player/story/standalone/requests.js';
import { sceneOf, treeRows } from '#simulator/player/story/standalone/scene.js';
import type { Row } from '#simulator/player/story/story.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

export const NODES = ['/payout/w1', '/payout/w2'] as const;
export const LARGE_PATH = '/payout/w1-notes';

export const SNAPSHOT_STARTED: NarratedStep = {
  kind: 'snapshot-started',
  arrows: [],
  why: 'It copies the znodes to a file one by one, starting with /payout/w1. Stopping all writes for that long would stall its clients.',
};
export const SNAPSHOT_FINISHED: NarratedStep = {
  kind: 'snapshot-finished',
  arrows: [],
  why: 'Each znode is saved as it was when its turn came, so a snapshot can hold half of a transaction, and its values need not add up to 100.',
};
export const LOG_DELETED: NarratedStep = {
  kind: 'log-deleted',
  arrows: [],
  why: 'It is a tempting mistake, because the snapshot looks like a complete copy of the data.',
};

export const story: StoryPlan<ScenarioRun> = {
  question: 'The server keeps accepting writes while it takes a snapshot. Can it recover from that snapshot?',
  opening:
    'Two records in memory (znodes), /payout/w1 and /payout/w2, say how many orders each worker has to pay. Together, they must always hold 100.',
  start: after('create', NODES[1]),
  scene: sceneOf({
    heading: 'memory and files',
    rows: (run, index) => [
      ...treeRows(run, index)
        .filter(({ key }) => key !== '/payout' && key !== LARGE_PATH)
        .map((row) => ({ ...row, note: row.tone === 'removed' ? row.note : `${row.note} orders` })),
      ...snapshotRows(run, index),
      ...logRows(run, index),
    ],
    status: ({ run, client, call }) =>
      client === 'w2' && call ? { state: 'normal', status: `read ${valuesRead(run).join(' and ')}` } : undefined,
  }),
  moments(run) {
    const reads = NODES.flatMap((path) => only(answerTo(run, callsTo(run, 'getData', path)[0]), 'result'));
    return [
      ...move(run),
      ...faults(run),
      ...mergeMoments(relabel(reads.length === 2 ? reads : [], 'get both', valuesRead(run).join(' and ')), () => ({
        what: `w2 reads both znodes, and gets ${valuesRead(run).join(' and ')}.`,
        why:
          run.choice('transaction log') === 'intact'
            ? 'The server loaded the snapshot, and then repeated every logged change since the snapshot began. Setting a value that the snapshot already has does no harm.'
            : 'With no log to replay, the server has nothing but the snapshot.',
      })),
    ];
  },
  ending(run) {
    const values = valuesRead(run);
    const total = Number(values[0]) + Number(values[1]);
    const sum = Number.isNaN(total) ? values.join(' and ') : `${values.join(' + ')} = ${total}`;
    return {
      what: `After the restart, the workers have ${sum} orders${total === 100 ? ', as they should' : ' instead of 100'}.`,
      why: 'A fuzzy snapshot is not a picture of one instant. It yields a consistent state only together with the log.',
    };
  },
};

const valuesRead = (run: ScenarioRun): string[] =>
  NODES.map((path) => callsTo(run, 'getData', path)[0]?.end?.value ?? '');

/** The text of the script's note, once it has been made. */
const noteAt = (run: ScenarioRun, step: NarratedStep, index: number): string | undefined =>
  entriesOf(run, 'program').find(({ entry, frame }) => entry.step === step && frame <= index)?.entry.text;

function snapshotRows(run: ScenarioRun, index: number): Row[] {
  const row = { key: 'snapshot', text: 'snapshot' };
  const contentsAt = (frame: number) => noteAt(run, SNAPSHOT_FINISHED, frame)?.match(/w\d=\w+/g);
  const contents = contentsAt(index);
  if (contents) return [{ ...row, note: contents.join(', '), tone: 'plain' }];
  // The first slice, which holds w1, is copied as the snapshot starts.
  const first = contentsAt(run.frames.length)?.[0];
  const note = first === undefined ? 'unfinished' : `${first}, w2 not yet`;
  return noteAt(run, SNAPSHOT_STARTED, index) ? [{ ...row, note, tone: 'pending' }] : [];
}

function logRows(run: ScenarioRun, index: number): Row[] {
  const hasMove = ({ files }: ScenarioRun['frames'][number]): boolean =>
    files.some(({ path, lines }) => path.includes('/log.') && lines.some((line) => line.includes(' multi')));
  const row = { key: 'log', text: 'log' };
  if (hasMove(run.frameAt(index))) return [{ ...row, note: 'set w1=40, w2=60', tone: 'good' }];
  return noteAt(run, LOG_DELETED, index) ? [{ ...row, note: 'deleted', tone: 'removed' }] : [];
}

function move(run: ScenarioRun): Moment[] {
  const [[request], [reply]] = [packetsLike(run, 'multi ['), packetsLike(run, 'multi ok')];
  if (request === undefined || reply === undefined) return [];
  return [
    {
      kind: 'move',
      frame: reply.frame,
      entryIndex: reply.entryIndex,
      focus: ['w1'],
      what: 'w1 moves 60 orders to w2, in one transaction that sets both znodes.',
      why: 'Clients see both changes or neither. The log, a file of all changes, records the resulting values, 40 and 60, and not "move 60".',
      arrows: [{ ...packetArrow(run, request), label: 'set 40 and 60' }, packetArrow(run, reply)],
    },
  ];
}
