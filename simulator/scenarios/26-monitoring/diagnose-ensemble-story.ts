/** The story of a diagnosis: the servers reveal one metric per step, and the ending names the fault. */

import type { Call } from '#simulator/player/call-recorder.js';
import { formatDuration } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { exchangeOf } from '#simulator/player/story/clients.js';
import { withServerCards } from '#simulator/player/story/ensemble/editing.js';
import { outcomeOf } from '#simulator/player/story/ensemble/requests.js';
import { entriesOf, type Moment, only } from '#simulator/player/story/moment.js';
import type { Caption, Row } from '#simulator/player/story/story.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

/** In the order in which the script reports them. */
const METRICS = {
  updatelatency: {
    name: 'write latency',
    why: "updatelatency is the slowest of the three writes, measured on the client's server. This is what clients feel. Under 10 ms is normal here.",
  },
  ack_latency: {
    name: 'ACK latency',
    why: 'This is how long a server takes to confirm a write (its ACK), including time queued behind earlier saves. Real ZooKeeper times only the ACKs that a commit waits for.',
  },
  fsynctime: {
    name: 'fsync time',
    why: 'An fsync saves to the disk. A slow ACK with a slow fsync points to the disk, and one with a fast fsync to the network. Make your diagnosis before the next step.',
  },
} as const;

const FAULTS: Readonly<Record<string, Caption>> = {
  A: {
    what: 'zoo1 has a slow disk.',
    why: 'It replies as soon as zoo2 and zoo3 have saved a write, so clients hardly notice. Such a fault stays hidden until another server fails.',
  },
  B: {
    what: 'zoo1 has a slow network.',
    why: 'Its ACKs are late although its disk is fast. Only its own clients notice, because their writes cross the slow link.',
  },
  C: {
    what: 'zoo1 has a slow disk, and zoo2 lost power before the writes.',
    why: 'The only quorum left includes the slow disk, so every write waits for it, even on the leader.',
  },
  D: {
    what: 'The scenario injected no fault.',
    why: 'These are the figures of a healthy ensemble. Know yours, so that you can recognize a change.',
  },
};

export const diagnoseEnsembleStory: StoryPlan<EnsembleRun> = {
  question: 'Can you tell from three metrics what is wrong with these three servers?',
  opening:
    'w1 is a client of zoo1, and w2 of the leader. Each writes three times. A write waits until two of the servers (a quorum) have saved it.',
  scene(run, index) {
    const known = readingsOf(run).filter(({ frame }) => frame <= index);
    return withServerCards(run, index, ({ name }) => ({
      heading: 'maximum, in ms',
      rows: Object.keys(METRICS).map((text): Row => {
        const readings = known.filter(({ metric }) => metric === text);
        const valueMs = readings.find(({ server }) => server === name)?.valueMs;
        // A server without clients has no writes to time, and reports 0.
        const note = readings.length === 0 ? '?' : valueMs ? String(valueMs) : 'n/a';
        return { key: text, text, note, tone: (valueMs ?? 0) > SLOW_MS ? 'bad' : 'plain' };
      }),
    }));
  },
  moments(run) {
    const [first, second] = run.calls.filter(({ method }) => method === 'setData');
    return [
      ...timed(
        run,
        first,
        'A write through a follower travels to the leader and back. Any two of the three servers can save it, so it need not wait for the disk of zoo1.',
      ),
      ...timed(run, second, 'A write through the leader waits only for the fastest quorum.'),
      ...Object.entries(METRICS).flatMap(([metric, { name, why }]): Moment[] => {
        const readings = readingsOf(run).filter((reading) => reading.metric === metric);
        const [worst] = readings.toSorted((a, b) => b.valueMs - a.valueMs);
        if (worst === undefined) return [];
        const what = `The highest ${name} is that of ${worst.server}: ${worst.valueMs} ms.`;
        return [{ kind: 'metric', frame: worst.frame, focus: [worst.server], what, why }];
      }),
    ];
  },
  ending: (run) => FAULTS[run.choice('case')] ?? { what: 'This case has no fault.', why: '' },
};

/** The threshold of the chapter's alert for slow fsyncs. */
const SLOW_MS = 20;

interface Reading {
  readonly frame: number;
  readonly metric: string;
  /** The server that it is about. The leader reports the ACK latency of each. */
  readonly server: string;
  readonly valueMs: number;
}

const readingsOf = (run: EnsembleRun): Reading[] =>
  entriesOf(run, 'program').flatMap(({ entry, frame }) =>
    [...entry.text.matchAll(/max_(?:(\d)_)?(\w+) (\d+)/g)].map(([, id, metric = '', value]) => ({
      frame,
      metric,
      valueMs: Number(value),
      server: id ? `zoo${id}` : entry.machine,
    })),
  );

function timed(run: EnsembleRun, call: Call | undefined, why: string): Moment[] {
  const request = call && exchangeOf(run, call).request;
  if (request === undefined) return [];
  return only(outcomeOf(run, call), 'result').map((moment) => {
    const duration = formatDuration(run.frameAt(moment.frame).atMs - request.entry.atMs);
    return {
      ...moment,
      what: `The first write of ${request.entry.from}, through ${request.entry.to}, takes ${duration}.`,
      why,
    };
  });
}
