/** The landing page's ensemble. The server renders its first step, and it starts to move when the simulator arrives. */
import Head from '@docusaurus/Head';
import { type ReactNode, type RefObject, useEffect, useRef, useState } from 'react';
import Caption from '../components/simulation/story/Caption';
import Picture from '../components/simulation/story/Picture';
import styles from './live-ensemble.module.css';
import { type LiveEnsemble as Ensemble, useLiveEnsemble } from './use-live-ensemble';

/** The button is on screen before React is there to handle it, so this script marks a click for later. */
const EARLY_CLICK_SCRIPT = `addEventListener('click',function(e){var b=e.target.closest('[data-kill=early]');if(b)b.dataset.kill='pressed'})`;

export default function LiveEnsemble(): ReactNode {
  const container = useRef<HTMLElement>(null);
  const ensemble = useLiveEnsemble(useIsOnScreen(container));
  const { steps, isPlaying, isTouched, failure, stopped } = ensemble;
  // After the hook's own effect, whose request for the first run would otherwise overtake the kill.
  useEffect(() => {
    const button = container.current?.querySelector('[data-kill]');
    if (button?.getAttribute('data-kill') === 'pressed') ensemble.killLeader();
    button?.setAttribute('data-kill', 'ready');
  });
  return (
    <section ref={container} className={styles.live} aria-label="A live ensemble" data-live-ensemble>
      <div className={styles.picture}>
        <Picture steps={steps} index={steps.length - 1} shownRef={ensemble.shownRef} />
      </div>
      <div className={styles.caption}>
        {failure === null ? (
          <Caption steps={steps.slice(-1)} index={0} isPlaying={isPlaying && !isTouched} />
        ) : (
          <p role="alert">The simulation failed: {failure}. Reload the page to try again.</p>
        )}
      </div>
      <div className={styles.controls}>
        <KillButton ensemble={ensemble} />
        {stopped !== null && (
          <button type="button" className={styles.restart} onClick={() => ensemble.restart(stopped)}>
            Restart <small>{`zoo${stopped}`}</small>
          </button>
        )}
        <button type="button" className={styles.play} onClick={ensemble.togglePlay}>
          {isPlaying ? 'Stop' : 'Play'}
        </button>
        {isTouched && (
          <button type="button" onClick={ensemble.startOver}>
            Start over
          </button>
        )}
      </div>
    </section>
  );
}

function KillButton({ ensemble: { hasLeader, killLeader } }: { readonly ensemble: Ensemble }): ReactNode {
  return (
    <>
      <Head>
        <script>{EARLY_CLICK_SCRIPT}</script>
      </Head>
      {/* A disabled button would lose the focus. */}
      <button type="button" className={styles.kill} aria-disabled={!hasLeader} onClick={killLeader} data-kill="early">
        Kill the leader <small>{hasLeader ? 'ends its process' : 'there is none now'}</small>
      </button>
    </>
  );
}

function useIsOnScreen(element: RefObject<HTMLElement | null>): boolean {
  const [isOnScreen, setOnScreen] = useState(true);
  useEffect(() => {
    if (element.current === null) return;
    const observer = new IntersectionObserver((entries) => setOnScreen(entries.at(-1)?.isIntersecting ?? true));
    observer.observe(element.current);
    return () => observer.disconnect();
  }, [element]);
  return isOnScreen;
}
