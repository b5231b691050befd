import { useHistory, useLocation } from '@docusaurus/router';
import { useBaseUrlUtils } from '@docusaurus/useBaseUrl';
import { useEffect } from 'react';

/** For each former heading of a page, its text's place today: a fragment, or a URL path with a fragment. */
export type MovedSections = Readonly<Record<string, string>>;

/** Forwards a link to a former heading. Only the browser sees the fragment, so a redirect page could not do this. */
export function useMovedSections(moved: MovedSections): void {
  const history = useHistory();
  const { withBaseUrl } = useBaseUrlUtils();
  const anchor = useLocation().hash.slice(1);
  const target = Object.hasOwn(moved, anchor) ? withBaseUrl(moved[anchor] as string) : null;
  useEffect(() => {
    // The query can describe a simulation on this page.
    if (target !== null) history.replace(target.startsWith('#') ? history.location.search + target : target);
  }, [history, target]);
}
