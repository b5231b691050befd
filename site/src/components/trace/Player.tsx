/** Plays one trace: the lanes, the caption, the controls, and the current step in both implementations. */
import { memo, type ReactNode, useState } from 'react';
import type { PlayerStep, PlayerTrace } from '../../../generate/traces';
import Controls from '../simulation/Controls';
import shared from '../simulation/styles.module.css';
import Tabs from '../simulation/Tabs';
import Lanes from './Lanes';
import OurCode from './OurCode';
import Prose from './Prose';
import { CallStacks, Comparison } from './Sides';
import styles from './trace.module.css';
import { type Playback, usePlayback } from './use-playback';

interface Props {
  readonly trace: PlayerTrace;
  readonly chapter: string;
}

export default function Player({ trace: { name, steps }, chapter }: Props): ReactNode {
  const playback = usePlayback(steps);
  const { shown, step, position } = playback;
  const [tab, setTab] = useState<string>();
  const index = steps.indexOf(step);
  const code = <OurCode file={`${chapter}.${name}.code`} index={index} />;
  return (
    <>
      <Lanes steps={shown} allSteps={steps} position={position} onSeek={playback.seek} />
      <div className={styles.caption}>
        <div aria-live={playback.isPlaying ? 'off' : 'polite'} aria-atomic data-caption>
          <Caption step={step} />
        </div>
        <Spacers steps={steps} of={Caption} />
      </div>
      <Console playback={playback} detailCount={steps.filter(({ isDetail }) => isDetail).length} />
      <div className={styles.comparison}>
        <div data-comparison>
          <Comparison step={step} />
        </div>
        <Spacers steps={steps} of={Comparison} />
      </div>
      <div className={styles.more}>
        <Tabs
          label="More about this step"
          tabs={[
            { id: 'stacks', label: 'Call stacks', content: <CallStacks step={step} /> },
            { id: 'code', label: "Zoowalk's code", content: code },
          ]}
          selected={tab}
          onSelect={setTab}
        />
      </div>
    </>
  );
}

interface SpacerProps {
  readonly steps: readonly PlayerStep[];
  readonly of: (props: { readonly step: PlayerStep }) => ReactNode;
}

/** Invisible copies for all steps share a grid cell with the current one, so the cell's height never changes. */
const Spacers = memo(
  ({ steps, of: Content }: SpacerProps): ReactNode =>
    steps.map((step) => (
      <div key={steps.indexOf(step)} className={styles.spacer} aria-hidden>
        <Content step={step} />
      </div>
    )),
);

function Caption({ step: { on, apache, caption, stops, isDetail } }: { readonly step: PlayerStep }): ReactNode {
  const via = apache?.via;
  return (
    <>
      <p className={styles.place}>
        <span>
          <b>{on}</b> · {apache ? `Thread: ${apache.thread}` : 'Only in Zoowalk'}
          {via && (
            <span className={shared.hidden}>
              {via.kind === 'queue' ? `, through the queue ${via.name}` : `, on the message ${via.name}`} from{' '}
              {via.fromProcess} {via.fromThread}.
            </span>
          )}
        </span>{' '}
        {/* If the tour stops twice in one method, its table does not say which of the stops this is. */}
        {stops.length > 0 && (
          <span className={styles.stop}>{stops.length === 1 ? `Tour stop ${stops[0]}` : 'In the tour'}</span>
        )}
        {isDetail && stops.length === 0 && <span>Detail</span>}
      </p>
      <p>
        <Prose text={caption} />
      </p>
    </>
  );
}

function Console({ playback, detailCount }: { readonly playback: Playback; readonly detailCount: number }): ReactNode {
  return (
    <div className={styles.console}>
      <Controls
        cursor={playback.position + 1}
        first={1}
        last={playback.shown.length}
        atMs={null}
        isPlaying={playback.isPlaying}
        speed={playback.speed}
        onSeek={(number) => playback.seek(number - 1)}
        onPlay={playback.togglePlay}
        onSpeed={playback.setSpeed}
      >
        {detailCount > 0 && (
          <label className={styles.detailSwitch}>
            <input
              type="checkbox"
              checked={playback.hasDetail}
              onChange={(event) => playback.setDetail(event.target.checked)}
            />
            Show {detailCount} detail step{detailCount > 1 && 's'}
          </label>
        )}
      </Controls>
    </div>
  );
}
