/**
 * Gives the open dialog an entry in the browser's history, so that Back closes it. The router must not see that entry come and
 * go: after any navigation, Docusaurus scrolls to the top or to the fragment, and a tour moves the focus to its open step.
 */
import ExecutionEnvironment from '@docusaurus/ExecutionEnvironment';
import { useHistory, useLocation } from '@docusaurus/router';
import { useEffect, useRef, useState } from 'react';
import type { Target } from './format';

interface DialogEntry {
  readonly target: Target;
  /** The URL of the entry before it. */
  readonly pageUrl: string;
}

const currentEntry = (): DialogEntry | null => history.state?.javaDialog ?? null;

let onPopState: ((event: PopStateEvent) => void) | null = null;
// This file is a client module, so this listener is added before the router's and runs first.
if (ExecutionEnvironment.canUseDOM) addEventListener('popstate', (event) => onPopState?.(event));

/** @returns what the dialog shows, or null while it is closed, and a function that opens it */
export function useDialogHistory(): readonly [Target | null, (target: Target) => void] {
  const [entry, setEntry] = useState<DialogEntry | null>(null);
  const opener = useRef<HTMLElement | null>(null);
  const [router, route] = [useHistory(), useLocation()];
  // biome-ignore lint/correctness/useExhaustiveDependencies: each navigation leads to another entry
  useEffect(() => setEntry(currentEntry()), [route]);
  useEffect(() => {
    onPopState = (event) => {
      const isSameRoute = event.state?.key === router.location.key && location.pathname === router.location.pathname;
      const opensOrCloses = currentEntry() !== null || location.href === entry?.pageUrl;
      if (!isSameRoute || !opensOrCloses) return;
      event.stopImmediatePropagation();
      keepPlace(opener.current);
      setEntry(currentEntry());
    };
    return () => {
      onPopState = null;
    };
  }, [entry, router]);
  const open = (target: Target): void => {
    // A second click can arrive while the dialog's code is still loading.
    if (currentEntry() !== null) return;
    opener.current = document.activeElement as HTMLElement | null;
    history.pushState({ ...history.state, javaDialog: { target, pageUrl: location.href } satisfies DialogEntry }, '');
    setEntry(currentEntry());
  };
  return [entry?.target ?? null, open];
}

export function leaveDialogEntry(): void {
  if (currentEntry() !== null) history.back();
}

/** After the event, Chromium can scroll to the URL's fragment and focus it. This undoes both before the next frame. */
function keepPlace(opener: HTMLElement | null): void {
  const top = scrollY;
  requestAnimationFrame(() => {
    opener?.focus({ preventScroll: true });
    scrollTo({ top, behavior: 'instant' });
  });
}
