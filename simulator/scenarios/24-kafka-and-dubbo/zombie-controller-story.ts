/** The story of `zombie-controller`. */
import { CONTROLLER_EPOCH_PATH, CONTROLLER_PATH } from '#24-kafka-and-dubbo/kafka-layout.js';
import { byCount, listNames } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import type { NarratedStep } from '#simulator/player/scenario.js';
import { notesOf } from '#simulator/player/story/clients.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { expiries, serverScene, viewAt } from '#simulator/player/story/ensemble/single-server.js';
import { groupsOf, type Moment, only } from '#simulator/player/story/moment.js';
import type { Caption, Card, Row, Scene } from '#simulator/player/story/story.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import type { ServerView } from '#simulator/player/views/server-view.js';

/** What a broker does with a request. `reverted`: it applies one whose epoch is stale. */
type Verdict = 'accepted' | 'rejected' | 'reverted';

export function deliveryStep(verdict: Verdict, from: string, to: string, epoch: number, leader: string): NarratedStep {
  const tone = verdict === 'reverted' ? 'bad' : 'plain';
  const rows: Row[] = [
    { key: 'epoch', text: `obeys epoch ${epoch}`, note: '', tone },
    { key: 'leader', text: `data leader: ${leader}`, note: '', tone },
  ];
  const label = `epoch ${epoch}${verdict === 'rejected' ? ' rejected' : ''}`;
  return {
    kind: verdict,
    what: `${from} announces that ${leader} leads the partition, in a request with epoch ${epoch}.`,
    focus: [from],
    arrows:
      from === to ? [] : [{ from, to, label, tone: verdict === 'accepted' ? 'request' : 'failure', isLost: false }],
    ...(verdict !== 'rejected' && { rows }),
  };
}

const controllerIn = (view: ServerView | null): string | null =>
  view?.znodes.find(({ path }) => path === CONTROLLER_PATH)?.owner ?? null;
const epochIn = (view: ServerView | null): string =>
  view?.znodes.find(({ path }) => path === CONTROLLER_EPOCH_PATH)?.data.replaceAll('"', '') ?? '0';
const brokersIn = (view: ServerView | null): string[] =>
  (view?.znodes ?? []).flatMap(({ path, owner }) => (path.startsWith('/brokers/ids/') ? (owner ?? []) : []));

export const zombieStory: StoryPlan<EnsembleRun> = {
  question: 'Can a controller that has been replaced still give orders?',
  opening:
    'w1, w2 and w3 are brokers: servers of the message system Kafka. Through ZooKeeper, they elect a controller, which decides who leads each slice of the data (a partition).',
  moments: (run) => [
    ...elections(run),
    ...announcements(run),
    ...only(faults(run), 'freeze')
      .filter(({ focus }) => focus.includes('w1'))
      .map((pause) => ({
        ...pause,
        what: pause.what.replace(/\.$/, ', just as it is about to send more requests.'),
        why: 'A paused process sends no signs of life (heartbeats). After 4 s without one, ZooKeeper ends its session.',
      })),
    ...expiries(run),
  ],
  scene,
  ending,
};

function elections(run: EnsembleRun): Moment[] {
  const epochs = run.frames.map((_, frame) => (controllerIn(viewAt(run, frame)) ? epochIn(viewAt(run, frame)) : null));
  return epochs.flatMap((epoch, frame) => {
    const name = controllerIn(viewAt(run, frame));
    if (name === null || epochs.indexOf(epoch) !== frame) return [];
    const why =
      epoch === '1'
        ? 'The broker that creates /controller wins. That record is ephemeral: ZooKeeper deletes it if its creator falls silent. The epoch counts the elections.'
        : 'Every election raises the epoch, so the newer of two controllers always has the higher one.';
    const arrows = [{ from: name, to: 'zoo1', label: 'create', tone: 'request', isLost: false } as const];
    return [
      {
        kind: 'controller',
        frame,
        focus: [name],
        arrows,
        what: `${name} becomes the controller, in epoch ${epoch}.`,
        why,
      },
    ];
  });
}

/** The copies of a request that arrive together are one step. */
function announcements(run: EnsembleRun): Moment[] {
  const notes = notesOf(run, 'accepted', 'rejected', 'reverted');
  const keyOf = ({ entry }: (typeof notes)[number]): string =>
    `${Math.round(entry.atMs)} ${entry.step?.kind} ${entry.step?.what}`;
  const groups = groupsOf(notes, keyOf);
  return groups.flatMap((group, index) => {
    const last = group.at(-1);
    if (last === undefined) return [];
    const { kind = '', what = '', focus = [] } = last.entry.step ?? {};
    const names = group.map(({ entry }) => entry.machine).sort();
    const isRepeat = groups.slice(0, index).some(([earlier]) => earlier.entry.step?.what === what);
    const reasons: Readonly<Record<string, string>> = {
      rejected: `${listNames(names)} ${byCount(names, 'rejects', 'reject')} it, having seen a higher epoch. The sender is a zombie: it does not know that it was replaced.`,
      reverted: `The sender has been replaced, but without a check of the epoch, ${listNames(names)} ${byCount(names, 'obeys', 'obey')} it.`,
      accepted: isRepeat
        ? `${listNames(names)} ${byCount(names, 'accepts', 'accept')} it, having seen no higher epoch.${names.includes('w1') && focus[0] !== 'w1' ? ' w1 is an ordinary broker now.' : ''}`
        : index === 0
          ? 'These requests go straight from broker to broker, so ZooKeeper cannot stop them.'
          : 'Each broker remembers the highest epoch that it has seen.',
    };
    const arrows = group.flatMap(({ entry }) => entry.step?.arrows ?? []);
    return [
      {
        kind,
        what: isRepeat ? what.replace('announces', 'announces again') : what,
        focus,
        arrows,
        frame: last.frame,
        entryIndex: last.entryIndex,
        why: reasons[kind] ?? '',
      },
    ];
  });
}

function scene(run: EnsembleRun, frame: number): Scene {
  const { cards, links } = serverScene(run, frame, 'znodes', (view) => [
    {
      key: 'controller',
      text: CONTROLLER_PATH,
      note: controllerIn(view) ?? 'none',
      tone: controllerIn(view) ? 'plain' : 'pending',
    },
    { key: 'epoch', text: CONTROLLER_EPOCH_PATH, note: epochIn(view), tone: 'plain' },
    { key: 'brokers', text: '/brokers/ids', note: brokersIn(view).join(' '), tone: 'plain' },
  ]);
  const view = viewAt(run, frame);
  const roleOf = (name: string): Pick<Card, 'state' | 'status'> => {
    if (controllerIn(view) === name) return { state: 'leader', status: 'controller' };
    const wasController = run.frames.slice(0, frame + 1).some((_, index) => controllerIn(viewAt(run, index)) === name);
    const isReplaced = view !== null && wasController && !brokersIn(view).includes(name);
    return isReplaced ? { state: 'failed', status: 'old controller' } : { state: 'normal', status: 'broker' };
  };
  const isRunning = ({ kind, state }: Card): boolean => kind === 'client' && state !== 'paused';
  return { links, cards: cards.map((card) => (isRunning(card) ? { ...card, ...roleOf(card.name) } : card)) };
}

function ending(run: EnsembleRun): Caption {
  if (notesOf(run, 'reverted').length > 0)
    return {
      what: 'Brokers obeyed a controller that had been replaced.',
      why: 'An election cannot silence the old controller. Only the receivers can, by checking the epoch of each request.',
    };
  if (notesOf(run, 'rejected').length > 0)
    return {
      what: 'The old controller still gave orders, but brokers rejected them.',
      why: 'An election cannot silence the old controller. The epoch is a fencing token: a rising number by which the receivers recognize old orders.',
    };
  return {
    what: 'No broker received a request from an outdated epoch.',
    why: 'A pause creates a zombie only if it outlasts the session, so that another broker takes over.',
  };
}
