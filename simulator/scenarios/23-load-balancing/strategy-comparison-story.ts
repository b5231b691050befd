/** The story of `strategy-comparison`. One card stands for both shops. */

import { countOf, formatDuration } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import type { NarratedStep } from '#simulator/player/scenario.js';
import { notesOf } from '#simulator/player/story/clients.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { serverScene, viewAt, withoutClients } from '#simulator/player/story/ensemble/single-server.js';
import { entriesOf, firstFrame, type Moment } from '#simulator/player/story/moment.js';
import type { Card, Row, Scene } from '#simulator/player/story/story.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import type { ServerView } from '#simulator/player/views/server-view.js';
import type { Worker } from '#simulator/workloads/request-workload.js';

export const SWITCHING = 'random, then least loaded';

const AT_RANDOM = 'The shops pick a worker at random, however busy it is.';
const RULES: Readonly<Record<string, string>> = {
  random: AT_RANDOM,
  [SWITCHING]: AT_RANDOM,
  'round robin': 'The shops take the workers in turn, however busy they are.',
  'least loaded': 'Each shop picks the worker that owes it the fewest replies.',
  'best of two choices': 'Each shop draws two workers, and picks the one that owes it fewer replies.',
  'consistent hashing by seller': "The shops send each seller's requests to the same worker, however busy it is.",
};
const LOAD_AWARE = [SWITCHING, 'least loaded', 'best of two choices'];

/** One block for every four requests. */
const bar = (queueLength: number): string => '▮'.repeat(Math.min(14, Math.ceil(queueLength / 4)));

export const queueStep = ({ queueLength, received }: Worker): NarratedStep => ({
  status: `${queueLength} unanswered`,
  state: queueLength > 10 ? 'failed' : 'normal',
  rows: [
    { key: 'received', text: `of ${received} requests`, note: '', tone: 'plain' },
    { key: 'queue', text: bar(queueLength), note: '', tone: queueLength > 10 ? 'bad' : 'plain' },
  ],
});

/** The workers at one instant. */
export type Counts = readonly { readonly name: string; readonly received: number; readonly queueLength: number }[];

/**
 * Only some reports are steps.
 * @param before the counts one second earlier
 */
export function reportStep(now: Counts, before: Counts, elapsedMs: number, strategy: string): NarratedStep {
  const sent = now.map(({ received }, index) => received - (before[index]?.received ?? 0));
  const [first = 0, second = 0, queueLength = 0] = now.map((worker) => worker.queueLength);
  const share = `In the last second, w3 got ${sent[2]} of ${sent.reduce((sum, count) => sum + count)} requests.`;
  const why = {
    250: RULES[strategy],
    1000: `${share} Each waits for all those ahead of it, even if the other workers are idle.`,
    2000: `${share} ${sent[2] === 0 ? 'It only works off its queue.' : 'The length of its queue determines their latency.'}`,
  }[elapsedMs];
  const others = first + second;
  return {
    kind: 'report',
    focus: ['w3'],
    what: `After ${formatDuration(elapsedMs)}, w3 has ${countOf(queueLength, 'unanswered request')}. The other two have ${others === 0 ? 'none' : `${others} in total`}.`,
    arrows: now.flatMap(({ name: to }, index) =>
      sent[index] === 0 ? [] : [{ from: 'shops', to, label: 'requests', tone: 'request', isLost: false } as const],
    ),
    ...(why !== undefined && { why }),
  };
}

export const STARTS: NarratedStep = {
  kind: 'started',
  focus: ['shops'],
  arrows: [{ from: 'zoo1', to: 'shops', label: 'worker list', tone: 'reply', isLost: false }],
  what: 'The shops have read the list from zoo1, and start to send 150 requests per second in total.',
  why: 'ZooKeeper only says which workers exist. Each shop chooses a worker for each request, and calls it directly.',
};

export const SWITCHES: NarratedStep = {
  kind: 'switched',
  focus: ['shops'],
  arrows: [],
  what: 'The shops switch to the strategy "least loaded".',
  why: 'Now each shop sends a request to the worker that owes it the fewest replies. It needs only its own counts for that.',
};

const registrations = (view: ServerView | null): Row[] =>
  (view?.znodes ?? [])
    .flatMap(({ path, owner }) => (path.startsWith('/services/') && owner !== null ? [owner] : []))
    .sort()
    .map((owner) => ({ key: owner, text: `${owner}:8080`, note: 'registered', tone: 'plain' }));

function registered(run: EnsembleRun): Moment[] {
  const frame = firstFrame(run, (_, index) => registrations(viewAt(run, index)).length === 3);
  const why =
    'Each adds its address to a list, as an ephemeral znode: it stays there only while the worker is in touch.';
  return frame === null
    ? []
    : [{ kind: 'registered', frame, focus: ['zoo1'], what: 'The three workers register with zoo1.', why }];
}

function scene(run: EnsembleRun, frame: number): Scene {
  const { cards, links } = withoutClients(run, serverScene(run, frame, '/services/payout', registrations), [
    'shop1',
    'shop2',
  ]);
  const has = (kind: string): boolean => notesOf(run, kind).some((note) => note.frame <= frame);
  const strategy = run.choice('strategy').split(', then ')[has('switched') ? 1 : 0];
  const status = has('started') ? `strategy: ${strategy}` : 'no workers known';
  const shops: Card = {
    name: 'shops',
    label: 'two shops',
    kind: 'client',
    state: 'normal',
    status,
    heading: '',
    rows: [],
  };
  const isSlow = run.choice('w3') === 'is five times as slow';
  const program = (card: Card): Card => ({
    ...card,
    label: card.name === 'w3' && isSlow ? 'w3 (slow)' : card.label,
    ...(!/unanswered|down|paused/.test(card.status) && {
      state: 'normal',
      status: card.name.startsWith('w') ? 'idle' : 'shop',
    }),
  });
  return { links, cards: [...cards.map((card) => (card.kind === 'client' ? program(card) : card)), shops] };
}

/** How many requests w3 has left unanswered, at each of its reports. */
const queueLengths = (run: EnsembleRun): number[] =>
  entriesOf(run, 'program').flatMap(({ entry }) => {
    const count = /^(\d+) unanswered/.exec(entry.step?.status ?? '')?.[1];
    return entry.machine === 'w3' && count !== undefined ? [Number(count)] : [];
  });

function describeResult(run: EnsembleRun): string {
  const lengths = queueLengths(run);
  const peak = `The queue of w3 reached ${Math.max(0, ...lengths)}`;
  return notesOf(run, 'switched').length > 0 && (lengths.at(-1) ?? 0) < Math.max(...lengths)
    ? `${peak}, and has shrunk to ${lengths.at(-1)} by the end of the run.`
    : `${peak}, and ${run.outcome}.`;
}

export const strategyStory: StoryPlan<EnsembleRun> = {
  question: 'Can one bad worker slow down a service that has capacity to spare?',
  opening: (run) =>
    `Two shops call three workers. A healthy worker handles about 100 requests per second. In this run, w3 ${run.choice('w3')}.`,
  moments: (run) => [...registered(run), ...faults(run).filter(({ focus }) => focus.join() === 'w3')],
  scene,
  ending: (run) => ({
    what: describeResult(run),
    why: LOAD_AWARE.includes(run.choice('strategy'))
      ? 'A bad worker slows the service down if the shops ignore load. Counting unanswered requests steers around it, without being told which one it is.'
      : 'A strategy that ignores load is good only while all workers are healthy. It is better to pick the worker with the fewest unanswered requests.',
  }),
};
