// @ts-check
/**
 * Runs Mermaid on jsdom. Mermaid needs a global `window`, which would make Docusaurus take the build for a browser, so
 * it gets a thread of its own. The file is JavaScript because Node.js 20 starts it without a compiler.
 */
import { parentPort } from 'node:worker_threads';
import { JSDOM } from 'jsdom';
import { boundingBox, FONT_SIZE_PX, labelBox, snapped } from './measure.mjs';

/** A diagram stops shrinking, and scrolls instead, when its labels have this size. */
const MIN_LABEL_PX = 11;
const KINDS = ['flowchart', 'sequence', 'state', 'block'];

const { window } = new JSDOM('', { pretendToBeVisual: true });
Object.assign(globalThis, { window, document: window.document, CSSStyleSheet: window.CSSStyleSheet });
Object.assign(window.SVGElement.prototype, {
  /** @this {Element} */
  getBBox() {
    return snapped(boundingBox(this));
  },
});
Object.assign(window.HTMLElement.prototype, {
  /** @this {HTMLElement} */
  getBoundingClientRect() {
    return snapped(labelBox(this));
  },
});

// Mermaid looks for the DOM as it loads.
const { default: mermaid } = await import('mermaid');
const { default: elkLayouts } = await import('@mermaid-js/layout-elk');
mermaid.registerLayoutLoaders(elkLayouts);
// Mermaid copies its whole configuration for every label, so the settings of other kinds of diagram are emptied.
for (const [kind, settings] of Object.entries(mermaid.mermaidAPI.defaultConfig)) {
  if (settings?.useMaxWidth === undefined || KINDS.includes(kind)) continue;
  for (const key of Object.keys(settings)) delete settings[key];
}
mermaid.initialize({
  startOnLoad: false,
  suppressErrorRendering: true,
  // src/components/diagram/palette.css replaces the theme's colors.
  theme: 'neutral',
  layout: 'elk',
  fontFamily: 'var(--zw-font-ui)',
  fontSize: FONT_SIZE_PX,
  // Rounded shapes take random control points, which would change a page's hash with every build.
  handDrawnSeed: 1,
  // Mermaid's default spacing makes even small diagrams too wide for a phone.
  sequence: { width: 100, height: 44, actorMargin: 24, diagramMarginX: 8 },
  block: { padding: 5 },
});

parentPort?.on('message', (/** @type {import('./render').RenderRequest} */ { source, id, replyTo }) => {
  render(source, id).then(
    (svg) => replyTo.postMessage({ svg }),
    (error) => replyTo.postMessage({ error: String(error?.message ?? error) }),
  );
});

/** @type {(source: string, id: string) => Promise<string>} */
async function render(source, id) {
  const holder = window.document.createElement('div');
  holder.innerHTML = (await mermaid.render(id, source)).svg;
  const svg = /** @type {SVGSVGElement} */ (holder.firstElementChild);
  const naturalWidthPx = Number(svg.getAttribute('viewBox')?.split(' ')[2]);
  svg.style.minWidth = `${Math.ceil((naturalWidthPx * MIN_LABEL_PX) / FONT_SIZE_PX)}px`;
  for (const element of svg.querySelectorAll('*')) compact(element);
  return svg.outerHTML;
}

/**
 * Removes the digits and data that no reader sees.
 * @type {(element: Element) => void}
 */
function compact(element) {
  element.removeAttribute('data-points');
  for (const attribute of element.attributes) attribute.value = attribute.value.replace(/(\.\d\d)\d+/g, '$1');
}
