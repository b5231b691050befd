/**
 * Only in the build of `npm run site`. Following a link loads no HTML, so a tab that was open during a `git pull` would keep
 * showing the old book. Instead, each navigation compares the build's stamp (scripts/site/local-build.node.ts) with the first.
 */
import type { ClientModule } from '@docusaurus/types';
import siteConfig from '@generated/docusaurus.config';

let firstStamp: string | undefined;

export default {
  onRouteUpdate({ location: next, previousLocation }) {
    if (next.pathname === previousLocation?.pathname) return;
    fetch(`${siteConfig.baseUrl}.built-book`)
      .then(async (response) => {
        const stamp = await response.text();
        firstStamp ??= stamp;
        if (stamp !== firstStamp) location.reload();
      })
      // The server has been stopped.
      .catch(() => {});
  },
} satisfies ClientModule;
