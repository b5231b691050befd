/** Keeps a run in the page's URL, and restores it from there. */
import { useHistory, useLocation } from '@docusaurus/router';
import { linkedScenario, type RunLink, RunLinkError, readRunLink, writeRunLink } from '@simulator/player/run-link.js';
import { useEffect, useEffectEvent, useRef, useState } from 'react';

/** Browsers limit how often a page may change its URL. A running clock or a dragged slider would exceed that. */
const URL_INTERVAL_MS = 400;

interface LinkedRun {
  /** Null unless the URL holds a valid run of this scenario. */
  readonly link: RunLink | null;
  readonly linkProblem: string | null;
}

/** Reads the URL once, because the panel itself changes it afterward. */
export function useLinkedRun(scenario: string): LinkedRun {
  return useState((): LinkedRun => {
    try {
      return {
        link: linkedScenario(location.search) === scenario ? readRunLink(location.search) : null,
        linkProblem: null,
      };
    } catch (error) {
      if (!(error instanceof RunLinkError)) throw error;
      return { link: null, linkProblem: error.message };
    }
  })[0];
}

/**
 * Makes the address bar follow the run, once the reader has changed something.
 * @returns the query of the run
 */
export function useRunInUrl(link: RunLink): string {
  const fullQuery = writeRunLink(useLocation().search, link);
  useQueryInUrl(writeRunLink('', link), fullQuery);
  return fullQuery;
}

/** @param fullQuery also has the page's other parameters, whose changes are not the reader's */
export function useQueryInUrl(query: string, fullQuery = query): void {
  const setQuery = useSetQuery();
  const written = useRef({ query, atMs: Number.NEGATIVE_INFINITY });
  const write = useEffectEvent((): void => {
    written.current = { query, atMs: performance.now() };
    setQuery(fullQuery);
  });
  useEffect(() => {
    if (query === written.current.query) return;
    const timer = setTimeout(write, Math.max(0, written.current.atMs + URL_INTERVAL_MS - performance.now()));
    return () => clearTimeout(timer);
  }, [query]);
}

/** After a click on a link, the address is already the next page's, while this page stays until that one has loaded. */
export function useSetQuery(): (query: string) => void {
  const [router, { key, pathname }] = [useHistory(), useLocation()];
  return (query) => {
    if (router.location.key === key) history.replaceState(history.state, '', pathname + query);
  };
}
