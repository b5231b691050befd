import { useHistory, useLocation } from '@docusaurus/router';
import { useBaseUrlUtils } from '@docusaurus/useBaseUrl';
import { linkedScenario } from '@simulator/player/run-link.js';
import { type MovedSections, movedTo } from '@site/src/moved-sections';
import { useEffect } from 'react';

/** Forwards a link to a former heading. Only the browser sees the fragment, so a redirect page could not do this. */
export function useMovedSections(moved: MovedSections): void {
  const history = useHistory();
  const { withBaseUrl } = useBaseUrlUtils();
  const target = movedTo(moved, useLocation().hash.slice(1));
  useEffect(() => {
    if (target === null) return;
    const [path = '', hash] = target.split('#');
    const { pathname, search } = history.location;
    // A link to a run stays with its panel, whatever fragment was copied along with it.
    if (path !== '' && linkedScenario(search) !== null) return;
    history.replace({ pathname: path === '' ? pathname : withBaseUrl(path), search, hash });
  }, [history, withBaseUrl, target]);
}
