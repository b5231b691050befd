// @ts-check
/**
 * The two measurements that Mermaid asks of a browser and that jsdom lacks: the size of an HTML label, and the bounding
 * box of an SVG element. Text is measured in the font file that the site serves.
 */
import { readFileSync } from 'node:fs';
import { create } from 'fontkit';
import { svgPathBbox } from 'svg-path-bbox';

/** @typedef {{ x: number, y: number, width: number, height: number }} Box */

/** The size of every label, in all kinds of diagram. */
export const FONT_SIZE_PX = 16;

const FONT_FILE = '@fontsource-variable/source-sans-3/files/source-sans-3-latin-wght-normal.woff2';
const fontFile = /** @type {import('fontkit').Font} */ (create(readFileSync(new URL(import.meta.resolve(FONT_FILE)))));
const font = fontFile.getVariation({ wght: 400 });

/**
 * Stands in for `getBoundingClientRect` on a label, which is one line for each `<br>` unless Mermaid has told it to wrap.
 * @param {HTMLElement} label
 * @returns {Box}
 */
export function labelBox(label) {
  const { whiteSpace, maxWidth, lineHeight } = label.style;
  const limitPx = Number.parseFloat(maxWidth) || Number.POSITIVE_INFINITY;
  const wraps = whiteSpace === 'break-spaces';
  const lines = linesOf(label).flatMap((line) => (wraps ? wrap(line, limitPx) : [line]));
  const widestPx = Math.max(0, ...lines.map((line) => textWidthPx(line.trim())));
  // A word that is longer than the limit widens a label that wraps.
  const width = wraps ? Math.max(widestPx, limitPx) : Math.min(widestPx, limitPx);
  return { x: 0, y: 0, width, height: lines.length * FONT_SIZE_PX * (Number(lineHeight) || 1.5) };
}

/**
 * Stands in for `getBBox`.
 * @param {Element} element
 * @returns {Box}
 */
export function boundingBox(element) {
  /** @type {(name: string) => number} */
  const number = (name) => Number.parseFloat(element.getAttribute(name) ?? '') || 0;
  switch (element.localName) {
    case 'svg':
    case 'g':
    case 'a':
      return union(Array.from(element.children, boxInParent));
    case 'rect':
    case 'foreignObject':
      return { x: number('x'), y: number('y'), width: number('width'), height: number('height') };
    case 'circle':
    case 'ellipse': {
      const [rx, ry] = [number('rx') || number('r'), number('ry') || number('r')];
      return { x: number('cx') - rx, y: number('cy') - ry, width: 2 * rx, height: 2 * ry };
    }
    case 'line':
      return pathBox(`M${number('x1')},${number('y1')} ${number('x2')},${number('y2')}`);
    case 'polygon':
      return pathBox(`M${element.getAttribute('points')}`);
    case 'path':
      return pathBox(element.getAttribute('d') || 'M0,0');
    case 'text':
    case 'tspan':
      return textBox(element.textContent ?? '', number('x'), number('y'));
    default:
      return union([]);
  }
}

/**
 * Rounds to 1/64 px, so that sums are exact. The layout tests whether an arrow's end is on a node's border, and drops the
 * arrow if a rounding error puts the end inside.
 * @type {(box: Box) => Box}
 */
export function snapped({ x, y, width, height }) {
  /** @type {(px: number) => number} */
  const snap = (px) => Math.round(px * 64) / 64;
  return { x: snap(x), y: snap(y), width: snap(width), height: snap(height) };
}

/** @type {(text: string) => number} */
const textWidthPx = (text) => (font.layout(text).advanceWidth * FONT_SIZE_PX) / font.unitsPerEm;

/** @type {(text: string, x: number, baseline: number) => Box} */
function textBox(text, x, baseline) {
  if (text === '') return union([]);
  const scale = FONT_SIZE_PX / font.unitsPerEm;
  const [ascentPx, descentPx] = [Math.round(font.ascent * scale), Math.round(-font.descent * scale)];
  return { x, y: baseline - ascentPx, width: textWidthPx(text), height: ascentPx + descentPx };
}

/** @type {(label: HTMLElement) => string[]} */
function linesOf(label) {
  const copy = /** @type {HTMLElement} */ (label.cloneNode(true));
  for (const lineBreak of copy.querySelectorAll('br')) lineBreak.replaceWith('\n');
  return copy.textContent ? copy.textContent.split('\n') : [];
}

/**
 * Breaks a line after spaces and hyphens. With `white-space: break-spaces`, a trailing space must fit too.
 * @type {(line: string, limitPx: number) => string[]}
 */
function wrap(line, limitPx) {
  /** @type {string[]} */
  const lines = [];
  for (const word of line.split(/(?<=[ -])/)) {
    const last = lines.at(-1);
    if (last !== undefined && textWidthPx(last + word) <= limitPx) lines[lines.length - 1] = last + word;
    else lines.push(word);
  }
  return lines;
}

/** @type {(path: string) => Box} */
function pathBox(path) {
  const [left, top, right, bottom] = svgPathBbox(path);
  return { x: left, y: top, width: right - left, height: bottom - top };
}

/**
 * Mermaid positions elements with `translate` only.
 * @type {(element: Element) => Box}
 */
function boxInParent(element) {
  const box = boundingBox(element);
  const offsets = /translate\(([^)]*)\)/.exec(element.getAttribute('transform') ?? '')?.[1] ?? '';
  const [dx = 0, dy = 0] = offsets
    .trim()
    .split(/[\s,]+/)
    .map(Number);
  return { ...box, x: box.x + dx, y: box.y + dy };
}

/** @type {(boxes: Box[]) => Box} */
function union(boxes) {
  const drawn = boxes.filter(({ width, height }) => width > 0 || height > 0);
  if (drawn.length === 0) return { x: 0, y: 0, width: 0, height: 0 };
  const x = Math.min(...drawn.map((box) => box.x));
  const y = Math.min(...drawn.map((box) => box.y));
  const right = Math.max(...drawn.map((box) => box.x + box.width));
  const bottom = Math.max(...drawn.map((box) => box.y + box.height));
  return { x, y, width: right - x, height: bottom - y };
}
