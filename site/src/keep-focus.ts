/**
 * When a button that has the focus is removed or disabled, the nearest element around it takes the focus. The browser would
 * give it to the body, where a screen reader loses its place and the panel's keys no longer work.
 */
import ExecutionEnvironment from '@docusaurus/ExecutionEnvironment';

let observer: MutationObserver | undefined;

function watch(button: HTMLButtonElement, ancestors: readonly HTMLElement[]): void {
  observer = new MutationObserver(() => {
    if (button.isConnected && !button.matches(':disabled')) return;
    observer?.disconnect();
    const nearest = ancestors.find((ancestor) => ancestor.isConnected);
    if (nearest !== undefined) focus(nearest);
  });
  observer.observe(document.body, { subtree: true, childList: true, attributeFilter: ['disabled'] });
}

function focus(element: HTMLElement): void {
  if (!element.hasAttribute('tabindex')) {
    element.tabIndex = -1;
    element.addEventListener('blur', () => element.removeAttribute('tabindex'), { once: true });
  }
  element.focus({ preventScroll: true });
}

if (ExecutionEnvironment.canUseDOM) {
  // A click on plain text moves the focus without a `focusin`.
  addEventListener('pointerdown', () => observer?.disconnect());
  addEventListener('focusin', (event) => {
    observer?.disconnect();
    const [target, ...ancestors] = event.composedPath().filter((each) => each instanceof HTMLElement);
    if (target instanceof HTMLButtonElement) watch(target, ancestors);
  });
}
