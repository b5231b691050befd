/** Tells the runs of the small protocols. Each protocol describes its own nodes, steps and ending. */
import type { NodeFrame, ProtocolRun, ProtocolScenario } from '#simulator/player/protocol-run.js';
import { type Fault, findFaults } from '#simulator/player/story/faults.js';
import { condense, entriesOf, type Moment } from '#simulator/player/story/moment.js';
import { clusterAt } from '#simulator/player/story/protocol/majority.js';
import type { Caption, Card, Scene, Story } from '#simulator/player/story/story.js';
import { type StoryPlan, tellStory } from '#simulator/player/story/tell-story.js';

export interface ProtocolPlan extends Pick<StoryPlan<ProtocolRun>, 'question' | 'opening' | 'start'> {
  /** The state and status are used only while the node is running. */
  card(node: NodeFrame, run: ProtocolRun, frame: number): Pick<Card, 'state' | 'status' | 'heading' | 'rows'>;
  /** The cards of machines that the simulation only stands in for. */
  clients?(run: ProtocolRun, frame: number): Card[];
  moments(run: ProtocolRun): Moment[];
  explainFault(run: ProtocolRun, fault: Fault): string;
  /** Must hold after any faults. */
  ending(run: ProtocolRun): Caption;
}

/** A scenario with the plan of its story. */
export interface ProtocolStory extends ProtocolScenario {
  readonly story: ProtocolPlan;
}

export function tellProtocol(run: ProtocolRun, plan: ProtocolPlan): Story {
  const { question, opening, start = () => -1 } = plan;
  return tellStory(
    run,
    { question, opening, start },
    {
      scene: (_, frame) => sceneAt(run, plan, frame),
      narration: () => momentsOf(run, plan),
      upsets: () => [],
      finalState: () => ({ ...plan.ending(run), isTrouble: false }),
    },
  );
}

function momentsOf(run: ProtocolRun, plan: ProtocolPlan): Moment[] {
  const { links } = clusterAt(run.frameAt(-1));
  const faults = findFaults(run, links).map((fault) => ({ ...fault, why: plan.explainFault(run, fault) }));
  const steps: Moment[] = [];
  for (const moment of [...plan.moments(run), ...faults].sort((a, b) => a.frame - b.frame)) {
    const previous = steps.at(-1);
    const next = { entryIndex: lastEntryOf(run, moment), ...moment };
    if (previous && belongTogether(run, previous, moment)) {
      const why = moment.kind === 'crash' ? moment.why || previous.why : moment.why;
      const subject = `${previous.focus.join()} `;
      const what =
        previous.what.startsWith(subject) && next.what.startsWith(subject)
          ? next.what.replace(subject, 'Then it ')
          : next.what;
      steps.splice(
        -1,
        1,
        ...condense([moment.kind === 'crash' ? beforeCrash(previous) : previous, { ...next, what, why }]),
      );
    } else steps.push(next);
  }
  return steps;
}

/** The picture shows the node as down, so its last messages must not look as if they came afterward. */
const beforeCrash = (moment: Moment): Moment => ({
  ...moment,
  arrows: (moment.arrows ?? []).map((arrow) => ({ ...arrow, label: `before crash: ${arrow.label}` })),
});

/** One step tells a node's last action with its scripted crash, and its scripted restart with its next action. */
function belongTogether(run: ProtocolRun, first: Moment, second: Moment): boolean {
  if (!first.focus.some((name) => second.focus.includes(name))) return false;
  if (second.kind === 'crash') return first.frame === second.frame;
  return first.kind === 'restart' && !run.actionFrames.includes(first.frame - 1);
}

/** The latest message or log record of a node in focus. */
const lastEntryOf = (run: ProtocolRun, { frame, focus }: Moment): number =>
  entriesOf(run, 'protocolMessage', 'disk').findLast(
    ({ entry, frame: at }) => at <= frame && focus.includes(entry.kind === 'disk' ? entry.machine : entry.from),
  )?.entryIndex ?? -1;

function sceneAt(run: ProtocolRun, plan: ProtocolPlan, frame: number): Scene {
  const cards = run.frameAt(frame).nodes.map(
    (node): Card => ({
      name: node.name,
      label: node.name,
      kind: 'server',
      ...plan.card(node, run, frame),
      ...(node.isRunning ? {} : { state: 'down', status: 'down' }),
    }),
  );
  return { cards: [...cards, ...(plan.clients?.(run, frame) ?? [])], links: clusterAt(run.frameAt(frame)).links };
}
