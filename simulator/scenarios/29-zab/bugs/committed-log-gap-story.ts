/** The story of a leader whose committed log lacks a transaction. */

import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { together, withServerCards } from '#simulator/player/story/ensemble/editing.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import {
  cellOf,
  describeValues,
  isCommitted,
  logOf,
  nameOf,
  valuesAt,
} from '#simulator/player/story/ensemble/members.js';
import { outcomeOf, zxidOf } from '#simulator/player/story/ensemble/requests.js';
import { synchronizations } from '#simulator/player/story/ensemble/synchronization.js';
import { because, entriesOf, except, only } from '#simulator/player/story/moment.js';
import type { Row, Scene } from '#simulator/player/story/story.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import { introduce, lastFrame, verdict } from '#simulator/scenarios/29-zab/bugs/bug-story.js';

const DIFF_MEANING =
  'zoo4 can reach the leader again. A DIFF holds the writes that a server has missed, which the leader takes from its cache.';

export const committedLogGapStory: StoryPlan<EnsembleRun> = {
  question: 'Can a server catch up with the leader, and still miss a write?',
  opening: introduce(
    'Five servers store a value, batch=7, and log changes to it. A leader helps others catch up from a cache of recent changes.',
    {
      bug: 'a server does not cache the writes that it gets while catching up.',
      fix: 'a server also caches the writes that it gets while catching up.',
    },
  ),
  scene,
  moments(run) {
    const [write, receipt] = run.calls;
    const [first, second] = only(faults(run), 'crash');
    return [
      ...because(
        together(run, first, only(faults(run), 'partition')[0]),
        'A server that is down or cut off misses writes, and has to catch up later.',
      ),
      ...because(
        outcomeOf(run, write),
        'A write succeeds once a majority, here three of five, has it on disk. A green entry has also been applied.',
        ({ kind }) => kind === 'result',
      ),
      ...except(synchronizations(run), 'diverged').map((moment) => ({
        ...moment,
        what: moment.what.replace('create receipt', '/receipt'),
        why: moment.kind === 'caught-up' && moment.focus.includes('zoo4') ? DIFF_MEANING : moment.why,
      })),
      ...because(
        together(run, second, only(leadership(run), 'elected')[0]),
        "From now on, a server that is behind depends on the new leader's cache.",
      ),
      ...because(
        outcomeOf(run, receipt),
        'This is a second, unrelated write. The leader caches it as usual, and a server that is still down misses it too.',
        ({ kind }) => kind === 'result',
      ),
      ...only(faults(run), 'restart'),
    ];
  },
  ending(run) {
    const frame = lastFrame(run);
    return {
      what: `In the end, ${describeValues(frame)}.`,
      why: verdict(run, new Set(valuesAt(frame).values()).size > 1, {
        damage:
          "The log of zoo1 ends in /receipt, as the leader's does, so it looks up to date, and no later DIFF will fill the gap. Every applied write must go into the cache.",
        fix: 'Every write that zoo4 applied went into its cache, so its DIFF was complete.',
      }),
    };
  },
};

/** Five cards leave room only for short rows, so each write has a note only if something is amiss. */
function scene(run: EnsembleRun, index: number): Scene {
  const frame = run.frameAt(index);
  const isUncached = entriesOf(run, 'program').some(
    (note) => note.entry.step?.kind === 'uncached' && note.frame <= index,
  );
  const writes = run.calls.flatMap((call) => zxidOf(run, call) ?? []);
  return withServerCards(run, index, (_, member) => {
    const log = logOf(frame, member);
    const rows = writes.flatMap((zxid, position): Row[] => {
      const row = { key: String(zxid), text: position === 0 ? 'batch=8' : '/receipt' };
      if (!log.includes(zxid))
        return isCommitted(frame, zxid) && log.some((later) => later > zxid)
          ? [{ ...row, note: 'missing', tone: 'bad' }]
          : [];
      return [{ ...row, note: '', tone: cellOf(frame, member, zxid)?.isCommitted ? 'good' : 'plain' }];
    });
    const cache: Row = { key: 'cache', text: 'cache:', note: rows[1]?.text ?? 'none', tone: 'bad' };
    if (isUncached && member.id === 4) return { rows: [...rows, cache] };
    const stale: Row = { key: 'value', text: 'serves', note: 'batch=7', tone: 'bad' };
    const isStale = rows[0]?.note === 'missing' && valuesAt(frame).get(nameOf(member)) === 'batch=7';
    return { rows: isStale ? [...rows, stale] : rows };
  });
}
