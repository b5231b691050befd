/** A simulation of any kind. It tells the run as a story, and plays its packets on request. */
import type { RunLink } from '@simulator/player/run-link.js';
import { actionFrameOf } from '@simulator/player/story/action-frame.js';
import type { Link } from '@simulator/player/story/story.js';
import { lazy, type ReactNode, type RefObject, Suspense, useEffect, useId, useMemo, useRef, useState } from 'react';
import Faults from './Faults';
import Footer from './Footer';
import Placeholder from './Placeholder';
import type { ScenarioKind } from './requests';
import { useLinkedRun, useRunInUrl } from './run-url';
import PrintedStory from './story/PrintedStory';
import Stage from './story/Stage';
import { firstStepFrom, type StoryPlayback, useStory } from './story/use-story';
import styles from './styles.module.css';
import type { Action, Run } from './use-run';

const PacketPlayer = lazy(() => import('./packets/PacketPlayer'));
const StepPackets = lazy(() => import('./packets/StepPackets'));

export interface PanelProps {
  readonly world: ScenarioKind;
  readonly scenario: string;
  readonly seed: number;
  /** The options that the panel opens with, if they are not the scenario's defaults. */
  readonly choices?: Readonly<Record<string, string>>;
  /** The tab that is open beside the packets. It also puts the state above the messages. */
  readonly view?: string;
  /** Shows all actions, and an input in which the reader types client operations. */
  readonly freePlay?: boolean;
  /** Makes the title a heading of level 2, for a panel that precedes its page's first section. */
  readonly topLevel?: boolean;
  /** The run needs the reader's file, so it offers no link to share. */
  readonly isOwnCode?: boolean;
}

export default function Panel(props: PanelProps): ReactNode {
  const { link, linkProblem } = useLinkedRun(props.scenario);
  const inputs = link?.inputs ?? { seed: props.seed, choices: props.choices ?? {}, actions: [] };
  const story = useStory(props.world, props.scenario, inputs, link?.mode === 'story' ? link.step : 0);
  const { run, failure } = story;
  if (failure !== null) {
    return (
      <div className={styles.failed} role="alert">
        <p>The simulation failed: {failure}</p>
        <button type="button" className={styles.button} onClick={() => story.restart({ choices: {} })}>
          Start over
        </button>
      </div>
    );
  }
  return run === null ? (
    <Placeholder />
  ) : (
    <LoadedPanel {...props} story={story} run={run} link={link} linkProblem={linkProblem} />
  );
}

interface LoadedProps extends PanelProps {
  readonly story: StoryPlayback;
  readonly run: Run;
  readonly link: RunLink | null;
  readonly linkProblem: string | null;
}

function LoadedPanel(props: LoadedProps): ReactNode {
  const { scenario, freePlay = false, story, run, link, linkProblem } = props;
  const { inputs, steps, index } = story;
  /** Null while the story is shown. */
  const [packetFrame, setPacketFrame] = useState(link?.mode === 'packets' ? link.step : null);
  const [view, setView] = useState(link?.view ?? null);
  const frame = packetFrame === null ? null : Math.min(packetFrame, run.frames.length - 1);
  const query = useRunInUrl({
    scenario,
    inputs,
    view,
    mode: frame === null ? 'story' : 'packets',
    step: frame ?? index,
  });
  const panel = useRef<HTMLElement>(null);
  useScrollToLink(panel, link !== null);
  const titleId = useId();
  const Title = freePlay || props.topLevel ? 'h2' : 'h3';
  // In free play, the last step is the state that the reader has made, and not the answer to a question.
  const shownSteps = useMemo(
    () => (freePlay ? steps.map((step) => (step.kind === 'ending' ? { ...step, kind: 'state' } : step)) : steps),
    [steps, freePlay],
  );

  const showPackets = (isShown: boolean): void => {
    const storyFrame = steps[index]?.frame ?? 0;
    story.seek(frame === null || frame === storyFrame ? index : firstStepFrom(steps, frame));
    setPacketFrame(isShown ? (frame ?? storyFrame) : null);
  };
  return (
    <section ref={panel} className={styles.panel} aria-labelledby={titleId} data-scenario={scenario}>
      <header className={styles.titleBar}>
        <Title id={titleId}>{run.title}</Title>
        <ModeSwitch showsPackets={frame !== null} onSwitch={showPackets} />
      </header>
      {linkProblem && (
        <p className={styles.linkProblem}>
          The link to this run is incomplete: {linkProblem}. This is the default run.
        </p>
      )}
      {frame === null ? (
        <StoryMode {...props} story={{ ...story, steps: shownSteps }} />
      ) : (
        <Suspense fallback={<Placeholder />}>
          <PacketPlayer
            scenario={scenario}
            freePlay={freePlay}
            run={run}
            inputs={inputs}
            load={story.load}
            cursor={frame}
            onCursor={setPacketFrame}
            view={view ?? props.view}
            onView={setView}
            isStateFirst={run.world !== 'server' || props.view !== undefined}
          />
        </Suspense>
      )}
      <Footer
        scenario={scenario}
        run={run}
        inputs={inputs}
        query={props.isOwnCode ? null : query}
        hasTally={!freePlay}
        onRestart={(changes) => {
          story.restart(changes);
          if (frame !== null) setPacketFrame(0);
        }}
      />
      <PrintedStory title={run.title} steps={shownSteps} />
    </section>
  );
}

function ModeSwitch(props: {
  readonly showsPackets: boolean;
  readonly onSwitch: (showsPackets: boolean) => void;
}): ReactNode {
  return (
    <div className={styles.modes}>
      {[false, true].map((isPackets) => (
        <button
          key={`${isPackets}`}
          type="button"
          aria-pressed={isPackets === props.showsPackets}
          onClick={() => props.onSwitch(isPackets)}
        >
          {isPackets ? 'Packets' : 'Story'}
        </button>
      ))}
    </div>
  );
}

function StoryMode({ scenario, freePlay = false, story, run }: LoadedProps): ReactNode {
  const { steps, index, inputs } = story;
  const [showsPackets, setShowsPackets] = useState(false);
  const [showsFaults, setShowsFaults] = useState(false);
  const stage = useRef<HTMLDivElement>(null);
  const step = steps[index];
  // Free play begins when the stage is set: before that, the clients have no sessions.
  const frame = freePlay && inputs.actions.length === 0 ? run.frames.length - 1 : (step?.frame ?? 0);
  const onAct = (action: Action): void => {
    const afterFrame = Math.max(frame, step ? actionFrameOf(step, run.frames) : 0);
    story.act(action, { afterFrame, plays: freePlay });
    // On a phone, the buttons are a screen below the picture.
    stage.current?.firstElementChild?.scrollIntoView({ block: 'nearest' });
  };
  const toggleLink = ({ from, to, state }: Link): void =>
    onAct({ kind: state === 'cut' ? 'heal link' : 'cut link', from, to });
  const canCut = (freePlay || showsFaults) && hasNetwork(run);
  const faults = <Faults run={run} frame={frame} freePlay={freePlay} onAct={onAct} canCutLinks={hasNetwork(run)} />;
  return (
    <>
      <div ref={stage}>
        <Stage story={story} onLinkClick={canCut ? toggleLink : undefined} />
      </div>
      {freePlay ? (
        <div className={styles.section}>{faults}</div>
      ) : (
        <details className={styles.section} onToggle={(event) => setShowsFaults(event.currentTarget.open)}>
          <summary>Inject a fault at this step</summary>
          {faults}
        </details>
      )}
      <details className={styles.section} onToggle={({ currentTarget }) => setShowsPackets(currentTarget.open)}>
        <summary>Packets and code of this step</summary>
        {showsPackets && (
          <Suspense fallback={<p className={styles.nothing}>The packets are loading …</p>}>
            <StepPackets scenario={scenario} run={run} index={index} choices={inputs.choices} />
          </Suspense>
        )}
      </details>
    </>
  );
}

/** Whether the picture's links are the network's. One card may also stand for a whole ensemble. */
const hasNetwork = ({ world, story }: Run): boolean =>
  world !== 'server' && story.steps[0]?.scene.cards.filter(({ kind }) => kind === 'server').length !== 1;

/** Shows the title too, unless that pushes the controls off the screen. */
function useScrollToLink(panel: RefObject<HTMLElement | null>, isLinked: boolean): void {
  useEffect(() => {
    if (!isLinked) return;
    panel.current?.scrollIntoView({ behavior: 'instant' });
    panel.current?.querySelector('[data-stage]')?.scrollIntoView({ block: 'nearest', behavior: 'instant' });
  }, [panel, isLinked]);
}
