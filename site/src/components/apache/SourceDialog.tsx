/** A whole file of Apache's source, at one of its lines, with links to its counterparts in Zoowalk. */
import Link from '@docusaurus/Link';
import { type ReactNode, Suspense, useEffect, useId, useLayoutEffect, useRef } from 'react';
import { frameUrl } from '../../../../traces/java-frame';
import SourceCode from '../../reference/viewer/SourceCode';
import { useData } from '../../use-data';
import LongName from '../LongName';
import styles from './apache.module.css';
import { APACHE_INDEX, type ApacheIndex, counterpartsAt, type JavaPlace, placeOfUrl, type Target } from './format';
import { Credit, GitHubLink, useJavaFile, WithoutJava } from './java-file';

interface Props {
  readonly target: Target;
  readonly onClose: () => void;
}

export default function SourceDialog({ target, onClose }: Props): ReactNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const title = 'name' in target ? target.name : placeOfUrl(target.url)?.path.replace(/^org\/apache\//, '');
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: Escape closes a dialog
    <dialog
      ref={dialog}
      className={styles.dialog}
      aria-labelledby={id}
      onClose={onClose}
      // Only the backdrop belongs to no child.
      onClick={(event) => event.target === dialog.current && dialog.current.close()}
    >
      <div>
        <div className={styles.bar}>
          <h2 id={id}>
            <LongName name={title ?? ''} />
          </h2>
          <button type="button" onClick={() => dialog.current?.close()}>
            Close
          </button>
        </div>
        <Suspense fallback={<p className={styles.withoutJava}>The code is loading …</p>}>
          <File target={target} />
        </Suspense>
      </div>
    </dialog>
  );
}

function File({ target }: Pick<Props, 'target'>): ReactNode {
  const index = useData<ApacheIndex>(APACHE_INDEX);
  const names = typeof index === 'string' ? {} : index.names;
  const place = 'url' in target ? placeOfUrl(target.url) : (names[target.name] ?? null);
  const url = 'url' in target ? target.url : place && urlOf(place);
  const file = useJavaFile(place?.path);
  if (typeof file === 'string' || place === null)
    return <WithoutJava status={typeof file === 'string' ? file : 'missing'} url={url} />;
  const counterparts = counterpartsAt(file, place.line ?? 0);
  return (
    <>
      {counterparts.length > 0 && (
        <p className={styles.links} data-counterparts>
          In Zoowalk:
          {counterparts.map(({ label, href }) => (
            // A page of the site takes the place of the dialog's entry in the history.
            <Link key={href} to={href} replace={href.startsWith('/') || undefined}>
              {label}
            </Link>
          ))}
        </p>
      )}
      <Lines {...place} text={file.text} />
      <p className={styles.links}>
        <Credit /> {url !== null && <GitHubLink url={url} />}
      </p>
    </>
  );
}

function Lines({ path, line, text }: JavaPlace & { readonly text: string }): ReactNode {
  const scroller = useRef<HTMLElement>(null);
  // Not a layout effect, which would run before the dialog has opened.
  useEffect(() => {
    const element = scroller.current as HTMLElement;
    const top = element.querySelector<HTMLElement>('[data-named]')?.offsetTop ?? 0;
    element.scrollTop = top - element.clientHeight / 4;
    element.focus();
  }, []);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable
    <section ref={scroller} className={styles.file} aria-label="Java source" tabIndex={0}>
      <SourceCode path={path} text={text}>
        {(draw, count) =>
          Array.from({ length: count }, (_, index) => draw(index + 1, index + 1 === line ? { 'data-named': '' } : {}))
        }
      </SourceCode>
    </section>
  );
}

const urlOf = ({ path, line }: JavaPlace): string | null =>
  frameUrl({ className: path.replace(/\.java$/, '').replaceAll('/', '.'), method: '', line: line ?? 1 }, {});
