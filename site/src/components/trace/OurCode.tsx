import { type ReactNode, useLayoutEffect, useRef } from 'react';
import type { StepListing, TraceCode } from '../../../generate/traces';
import Snippet from '../Snippet';
import stepCode from '../simulation/step-code.module.css';
import styles from './trace.module.css';
import { useDownload } from './use-download';

/** Zoowalk's function for a step. The code is downloaded when this is first shown. */
export default function OurCode({ file, index }: { readonly file: string; readonly index: number }): ReactNode {
  const code = useDownload<TraceCode>(file);
  if (code === 'loading') return <p className={styles.note}>The code is loading …</p>;
  if (code === 'failed')
    return <p className={styles.note}>The code did not load. Select the other tab, and then this one.</p>;
  const listing = code[0]?.[index];
  if (!listing) return <p className={styles.note}>Zoowalk has no such step.</p>;
  // The key hides a revealed lab answer again when another function is shown.
  return <Listing key={listing.snippet['data-symbol']} {...listing} />;
}

function Listing({ snippet, line }: StepListing): ReactNode {
  const container = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const pre = container.current?.querySelector('pre');
    const marked = pre?.querySelectorAll('.token-line')[line - 1];
    if (!pre || !marked) return;
    pre.scrollTop += marked.getBoundingClientRect().top - pre.getBoundingClientRect().top - pre.clientHeight / 3;
  }, [line]);
  return (
    <div ref={container} className={styles.code}>
      <div className={stepCode.code}>
        <Snippet {...snippet} markedLine={line} />
      </div>
    </div>
  );
}
