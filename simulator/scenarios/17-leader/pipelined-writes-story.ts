/** The story of four writes that are in flight at once. A step tells several writes together. */

import type { Zxid } from '#06-network-protocol/ids.js';
import { listNames } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { together, withServerCards } from '#simulator/player/story/ensemble/editing.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import { isCommitted, isDurable, nameOf } from '#simulator/player/story/ensemble/members.js';
import { pathOf, zxidOf } from '#simulator/player/story/ensemble/requests.js';
import { synchronizations } from '#simulator/player/story/ensemble/synchronization.js';
import { because, except, type Moment, only } from '#simulator/player/story/moment.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

export const pipelinedWritesStory: StoryPlan<EnsembleRun> = {
  question: 'Must the leader finish one write before it starts the next?',
  opening: (run) =>
    `w1, a client of the leader, is about to set batch to 8, 9, 10 and 11, without waiting for replies.${run.choice('followers') === 'zoo2 has a slow disk' ? ' The disk of zoo2 is slow.' : ''}`,
  // Without the setup's write, each of the four keeps its row.
  scene: (run, index) =>
    withServerCards(run, index, ({ rows }) => ({ rows: rows.filter(({ text }) => text !== 'batch=7') })),
  moments(run) {
    const [first = [], ...later] = run.calls.map((call) => pathOf(run, call));
    return [
      ...only(faults(run), 'partition'),
      ...because(
        together(run, ...only(first, 'request', 'proposal')),
        'A proposal asks each follower to log the write. Meanwhile, the next requests of w1 are free to arrive.',
        ({ kind }) => kind === 'proposal',
      ),
      ...laterProposals(run),
      ...fsyncs(run),
      ...commits(run),
      ...replies(run),
      ...only([first, ...later].flat(), 'error').slice(0, 1),
      ...only(leadership(run), 'step-down', 'established'),
      ...except(synchronizations(run), 'diverged'),
    ];
  },
  ending(run) {
    const zxids = writesOf(run).map(({ zxid }) => zxid);
    const inFlight = run.frames.map(
      (frame) => frame.logs.rows.filter(({ zxid }) => zxids.includes(zxid) && !isCommitted(frame, zxid)).length,
    );
    const successCount = run.calls.filter(({ end }) => end?.error === null).length;
    return {
      what: `${successCount} of the 4 writes succeeded, with up to ${Math.max(...inFlight)} in flight at once.`,
      why:
        successCount === 0
          ? 'A leader can propose and log any number of writes, but only a quorum can commit them.'
          : 'This is pipelining. The writes share their round trips and fsyncs, and FIFO connections keep them in order.',
    };
  },
};

interface Write {
  readonly data: string;
  readonly zxid: Zxid;
  readonly path: readonly Moment[];
}

const writesOf = (run: EnsembleRun): Write[] =>
  run.calls.flatMap((call) => {
    const zxid = zxidOf(run, call);
    return zxid === null ? [] : [{ data: call.data, zxid, path: pathOf(run, call) }];
  });

/** Tells the writes' moments of one kind in a single step, as far as they are about the same machine. */
function merge(writes: readonly Write[], kind: string, verb: string, why: string): Moment[] {
  const all = writes.flatMap(({ data, path }) => only(path, kind).map((moment) => ({ ...moment, data })));
  const merged = all.filter(({ focus }) => focus[0] === all[0]?.focus[0]).sort((a, b) => a.frame - b.frame);
  const last = merged.at(-1);
  if (last === undefined) return [];
  const count = merged.length > 1 ? ` ×${merged.length}` : '';
  const arrows = (last.arrows ?? []).map((arrow) => ({ ...arrow, label: `${arrow.label}${count}` }));
  return [{ ...last, what: `${last.focus[0]} ${verb} ${listNames(merged.map(({ data }) => data))}.`, why, arrows }];
}

const frameOf = (write: Write | undefined, kind: string): number =>
  only(write?.path ?? [], kind)[0]?.frame ?? Number.POSITIVE_INFINITY;

function laterProposals(run: EnsembleRun): Moment[] {
  const [first, ...later] = writesOf(run);
  const early = later.filter(
    (write) =>
      first && !isCommitted(run.frameAt(Math.min(frameOf(write, 'proposal'), run.frames.length - 1)), first.zxid),
  );
  const why = `${first?.data} is not committed yet. The leader does not wait for it, because it has already fixed the order of the writes.`;
  const arrows = early.flatMap(({ path }) => only(path, 'request')).flatMap((request) => request.arrows ?? []);
  const requests = arrows.map((arrow) => ({ ...arrow, label: `${early.length} more` }));
  return merge(early, 'proposal', 'also proposes', why).map((moment) => ({
    ...moment,
    arrows: [...requests, ...(moment.arrows ?? [])],
  }));
}

/** The first fsync after the proposals that covers several writes, and that of a slow zoo2. */
function fsyncs(run: EnsembleRun): Moment[] {
  const writes = writesOf(run);
  const all = run.frames.flatMap((current, frame) =>
    current.servers.flatMap((member) => {
      const before = run.frameAt(frame - 1);
      const covered = writes.filter(({ zxid }) => isDurable(current, member, zxid) && !isDurable(before, member, zxid));
      if (covered.length === 0 || !member.isServing) return [];
      const what = `One fsync puts ${listNames(covered.map(({ data }) => data))} on the disk of ${nameOf(member)}.`;
      const isLate = writes.every(({ zxid }) => isCommitted(before, zxid));
      return [{ kind: 'fsync', frame, focus: [nameOf(member)], what, why: '', count: covered.length, isLate }];
    }),
  );
  const proposed = laterProposals(run)[0]?.frame ?? 0;
  const shared = all.filter(({ count, isLate, frame }) => count > 1 && !isLate && frame >= proposed).slice(0, 1);
  const slow = all.filter(({ focus }) => focus[0] === 'zoo2').slice(0, 1);
  return [
    ...because(
      shared,
      'An fsync forces the log to disk. It covers all the writes that were waiting when it began, which is called group commit.',
    ),
    ...because(
      slow.filter(({ isLate }) => isLate),
      'That is its first fsync, and every write is committed already. A quorum does not wait for the slowest server.',
    ),
  ];
}

function commits(run: EnsembleRun): Moment[] {
  const writes = writesOf(run);
  const isFirst = (write: Write): boolean => frameOf(write, 'commit') === frameOf(writes[0], 'commit');
  return [
    ...merge(
      writes.filter(isFirst),
      'commit',
      'commits',
      'A write is committed, or final, once two of the three servers have it on disk. It does not have to wait for the writes behind it.',
    ),
    ...merge(
      writes.filter((write) => !isFirst(write)),
      'commit',
      'goes on to commit',
      'Commits must follow the order of the log, so the committed writes are always a prefix of it.',
    ),
  ];
}

const replies = (run: EnsembleRun): Moment[] =>
  merge(
    writesOf(run),
    'result',
    'has its replies to',
    "A client's replies come in the order of its requests, which is called FIFO client order.",
  );
