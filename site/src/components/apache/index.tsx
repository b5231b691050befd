/**
 * Opens Apache's source in place. One listener serves every link to it, whichever component has drawn the link. The links
 * themselves lead to GitHub, for a new tab and for a reader without JavaScript.
 */
import clsx from 'clsx';
import { lazy, type ReactNode, Suspense, useEffect } from 'react';
import LongName from '../LongName';
import styles from './apache.module.css';
import { leaveDialogEntry, useDialogHistory } from './dialog-history';
import { isJavaName, placeOfUrl, type Target } from './format';

const SourceDialog = lazy(() => import('./SourceDialog'));

export default function ApacheSource(): ReactNode {
  const [target, open] = useDialogHistory();
  useEffect(() => {
    const onClick = (event: MouseEvent): void => {
      const clicked = targetOf(event);
      if (clicked === null) return;
      event.preventDefault();
      open(clicked);
    };
    document.addEventListener('click', onClick);
    return () => document.removeEventListener('click', onClick);
  }, [open]);
  return <Suspense>{target !== null && <SourceDialog target={target} onClose={leaveDialogEntry} />}</Suspense>;
}

function targetOf({ target, ctrlKey, metaKey, shiftKey, altKey }: MouseEvent): Target | null {
  const element = (target as Element).closest<HTMLElement>('a:not([data-leaves-site]), [data-apache-name]');
  const [name, url] = [element?.dataset.apacheName, element?.getAttribute('href') ?? ''];
  if (name !== undefined) return { name };
  return placeOfUrl(url) === null || ctrlKey || metaKey || shiftKey || altKey ? null : { url };
}

/** A name from an `@apache` tag. Its file is known only once the build has the source, so it has no URL. */
export function ApacheName({ name }: { readonly name: string }): ReactNode {
  if (!isJavaName(name)) return <LongName name={name} />;
  return (
    <button type="button" className={clsx('link-button', styles.name)} data-apache-name={name} aria-haspopup="dialog">
      <LongName name={name} />
    </button>
  );
}
