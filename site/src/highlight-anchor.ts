/**
 * Marks the place that the address names, such as a row of facts or a line of a file: the browser's own `:target` does
 * not follow a link inside the site.
 */
import type { ClientModule } from '@docusaurus/types';

const MARK = 'data-named';

const places: ClientModule = {
  onRouteDidUpdate({ location: { hash } }) {
    document.querySelector(`[${MARK}]`)?.removeAttribute(MARK);
    document.getElementById(decodeURIComponent(hash.slice(1)))?.setAttribute(MARK, '');
  },
};

export default places;
