/**
 * Marks the place that the address names, such as a row of facts or a line of a file: the browser's own `:target` does
 * not follow a link inside the site.
 */
import type { ClientModule } from '@docusaurus/types';

const TARGET_ATTRIBUTE = 'data-named';

const highlightAnchor: ClientModule = {
  onRouteDidUpdate({ location: { hash } }) {
    document.querySelector(`[${TARGET_ATTRIBUTE}]`)?.removeAttribute(TARGET_ATTRIBUTE);
    document.getElementById(decodeURIComponent(hash.slice(1)))?.setAttribute(TARGET_ATTRIBUTE, '');
  },
};

export default highlightAnchor;
