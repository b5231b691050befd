/**
 * Highlights the element that the URL fragment names, such as a fact or a source line. CSS `:target` is not updated on
 * client-side navigation.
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
