/**
 * Highlights the element that the URL fragment names, such as a fact or a source line. CSS `:target` is not updated on
 * client-side navigation.
 */
import type { ClientModule } from '@docusaurus/types';

const TARGET_ATTRIBUTE = 'data-named';

/** @returns the element, or null if the page has none with that ID */
export function highlightAnchor(hash: string): HTMLElement | null {
  document.querySelector(`[${TARGET_ATTRIBUTE}]`)?.removeAttribute(TARGET_ATTRIBUTE);
  const target = document.getElementById(decodeURIComponent(hash.slice(1)));
  target?.setAttribute(TARGET_ATTRIBUTE, '');
  return target;
}

export default {
  onRouteDidUpdate({ location, previousLocation }) {
    const target = highlightAnchor(location.hash);
    // The browser has found nothing to scroll to in a page that was not prerendered.
    if (previousLocation === null && scrollY === 0) target?.scrollIntoView();
  },
} satisfies ClientModule;
