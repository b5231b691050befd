/** The story of `strategy-comparison`. One card stands for both shops. */
import type { Worker } from '#23-load-balancing/simulation/request-workload.js';
import { formatDuration } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import type { NarratedStep } from '#simulator/player/scenario.js';
import { notesOf } from '#simulator/player/story/clients.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { serverScene, viewAt, withoutClients } from '#simulator/player/story/ensemble/single-server.js';
import { entriesOf, firstFrame, type Moment } from '#simulator/player/story/moment.js';
import type { Card, Row, Scene } from '#simulator/player/story/story.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import type { ServerView } from '#simulator/player/views/server-view.js';

const RULES: Readonly<Record<string, string>> = {
  random: 'The shops pick a worker at random, however busy it is.',
  'round robin': 'The shops take the workers in turn, however busy they are.',
  'least loaded': 'Each shop picks the worker that owes it the fewest replies.',
  'best of two choices': 'Each shop draws two workers, and picks the one that owes it fewer replies.',
  'consistent hashing by seller': "The shops send each seller's requests to the same worker, however busy it is.",
};
const LOAD_AWARE = ['least loaded', 'best of two choices'];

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

/** Only some reports are steps. */
export function reportStep(workers: ReadonlyMap<string, Worker>, elapsedMs: number, strategy: string): NarratedStep {
  const all = [...workers.values()];
  const { received = 0, queueLength = 0 } = workers.get('w3') ?? {};
  const total = all.reduce((sum, worker) => sum + worker.received, 0);
  const why = {
    250: RULES[strategy],
    1000: `So far, w3 has been sent ${received} of ${total} requests, and has answered ${received - queueLength}.`,
    2000: 'A request waits for all those ahead of it, so the length of a queue determines the latency.',
  }[elapsedMs];
  const others = all.reduce((sum, worker) => sum + worker.queueLength, 0) - queueLength;
  return {
    kind: 'report',
    focus: ['w3'],
    what: `After ${formatDuration(elapsedMs)}, w3 has ${queueLength} unanswered ${queueLength === 1 ? 'request' : 'requests'}. The other two have ${others === 0 ? 'none' : `${others} in total`}.`,
    arrows: [...workers.keys()].map((to) => ({
      from: 'shops',
      to,
      label: 'requests',
      tone: 'request',
      isLost: false,
    })),
    ...(why !== undefined && { why }),
  };
}

export const STARTS: NarratedStep = {
  kind: 'started',
  focus: ['shops'],
  arrows: [],
  what: 'The shops have read the list from zoo1, and start to send 150 requests per second.',
  why: 'ZooKeeper only says which workers exist. Each shop chooses a worker for each request, and calls it directly.',
};

const registrations = (view: ServerView | null): Row[] =>
  (view?.znodes ?? [])
    .flatMap(({ path, owner }) => (path.startsWith('/services/') && owner !== null ? [owner] : []))
    .sort()
    .map((owner) => ({ key: owner, text: `${owner}:8080`, note: 'registered', tone: 'plain' }));

function registered(run: EnsembleRun): Moment[] {
  const frame = firstFrame(run, (_, index) => registrations(viewAt(run, index)).length === 3);
  const why = 'Each creates an ephemeral znode with its address, which lasts as long as its session.';
  return frame === null
    ? []
    : [{ kind: 'registered', frame, focus: ['zoo1'], what: 'The three workers register with zoo1.', why }];
}

function scene(run: EnsembleRun, frame: number): Scene {
  const { cards, links } = withoutClients(run, serverScene(run, frame, '/services/payout', registrations), [
    'shop1',
    'shop2',
  ]);
  const hasStarted = notesOf(run, 'started').some((note) => note.frame <= frame);
  const status = hasStarted ? `strategy: ${run.choice('strategy')}` : 'no workers known';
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

/** The most unanswered requests that w3 has reported. */
function longestQueue(run: EnsembleRun): number {
  const reports = entriesOf(run, 'program').filter(({ entry }) => entry.machine === 'w3');
  return Math.max(
    0,
    ...reports.map(({ entry }) => Number(/^(\d+) unanswered/.exec(entry.step?.status ?? '')?.[1] ?? 0)),
  );
}

export const strategyStory: StoryPlan<EnsembleRun> = {
  question: 'Can one bad worker slow down a service that has capacity to spare?',
  opening: (run) =>
    `Two shops call three workers. A healthy worker handles about 100 requests per second. In this run, w3 ${run.choice('w3')}.`,
  moments: (run) => [...registered(run), ...faults(run).filter(({ focus }) => focus.join() === 'w3')],
  scene,
  ending: (run) => ({
    what: `The queue of w3 reached ${longestQueue(run)}, and ${run.outcome}.`,
    why: LOAD_AWARE.includes(run.choice('strategy'))
      ? 'A strategy that counts unanswered requests steers around a bad worker, without being told which one it is.'
      : 'A strategy that ignores load is good only while all workers are healthy. It is better to pick the worker with the fewest unanswered requests.',
  }),
};
