/** Renders the finale as an SVG: which components the learner wrote, and each client's write throughput. */

import { type Component, groupComponents } from './server-diagram.js';
import { bucketOf, type Timeline, writesPerBucket } from './timeline.js';

const WIDTH = 900;
const MARGIN = 32;
const LABEL_WIDTH = 120;
const LEFT = MARGIN + LABEL_WIDTH;
const CHART_WIDTH = WIDTH - LEFT - MARGIN;
const ROW_HEIGHT = 28;
const BAR_HEIGHT = 20;
/** Each time bucket is at most one bar. */
const BUCKETS = CHART_WIDTH / 4;
/** The width of a monospace character in the boxes. Text cannot be measured here. */
const CHAR_WIDTH = 7.3;
/** Client names from the learner's point of view, since the image is meant to be shared. */
const DISPLAY_NAMES: Readonly<Record<string, string>> = {
  'our client': "Zoowalk's client",
  'your client': 'my client',
};

const STYLE = `
  svg { background: #fff; font: 13px system-ui, sans-serif; fill: #1c2430 }
  .title { font-size: 26px; font-weight: 700 }
  .head { font-weight: 700 }
  .quiet { fill: #6b7686 }
  .ours { fill: none; stroke: #b9c1cc }
  .yours { fill: #17794a }
  .on-ours, .on-yours { font: 12px monospace }
  .on-ours { fill: #6b7686 }
  .on-yours { fill: #fff }
  .event { stroke: #c2371f; stroke-dasharray: 3 3 }
  .number { fill: #c2371f; font-weight: 700 }
  @media (prefers-color-scheme: dark) {
    svg { background: #14181f; fill: #e6eaf0 }
    .quiet, .on-ours { fill: #94a0b2 }
    .ours { stroke: #4a5464 }
  }`;

export interface FinaleSvgOptions {
  readonly components: readonly Component[];
  readonly timeline: Timeline;
  /** `23 December 2026`. */
  readonly date: string;
  /** One sentence on what was verified. */
  readonly summary: string;
}

export function renderFinaleSvg({ components, timeline, date, summary }: FinaleSvgOptions): string {
  const canvas = new SvgCanvas();
  const learnerCount = components.filter(({ isYours }) => isYours).length;
  canvas.moveDown(24).text(MARGIN, 'My ZooKeeper', 'title');
  canvas
    .moveDown(ROW_HEIGHT)
    .text(MARGIN, `I wrote ${learnerCount} of its ${components.length} components. ${date}`, 'quiet');
  drawServer(canvas, components);
  drawTimeline(canvas, timeline);
  canvas.moveDown(ROW_HEIGHT + 8).text(MARGIN, summary, 'head');
  return canvas.toSvg();
}

function drawServer(canvas: SvgCanvas, components: readonly Component[]): void {
  for (const { title, layers } of groupComponents(components)) {
    canvas.moveDown(ROW_HEIGHT + 12).text(MARGIN, title, 'head');
    for (const layer of layers) {
      canvas.moveDown(ROW_HEIGHT).text(MARGIN, layer.name, 'quiet');
      let x = LEFT;
      for (const { number, title: name, isYours } of layer.components) {
        const text = `${number} ${name}`;
        const width = text.length * CHAR_WIDTH + 16;
        if (x + width > WIDTH - MARGIN) {
          canvas.moveDown(ROW_HEIGHT);
          x = LEFT;
        }
        const owner = isYours ? 'yours' : 'ours';
        canvas.box(x, width, owner).text(x + 8, text, `on-${owner}`);
        x += width + 6;
      }
    }
  }
}

function drawTimeline(canvas: SvgCanvas, timeline: Timeline): void {
  const seconds = Math.round(timeline.durationMs / 1000);
  canvas.moveDown(ROW_HEIGHT + 12).text(MARGIN, `Acknowledged writes per client over ${seconds} seconds`, 'head');
  canvas.moveDown(ROW_HEIGHT);
  const top = canvas.y;
  for (const name of timeline.writes.keys()) {
    canvas.moveDown(ROW_HEIGHT).text(MARGIN, DISPLAY_NAMES[name] ?? name, 'quiet');
    const counts = writesPerBucket(timeline, name, BUCKETS);
    const max = Math.max(1, ...counts);
    for (const [bucket, count] of counts.entries()) canvas.bar(bucketX(bucket), (count / max) * BAR_HEIGHT);
  }
  let nextFreeX = 0;
  for (const [index, { atMs }] of timeline.events.entries()) {
    const x = bucketX(bucketOf(timeline, atMs, BUCKETS));
    canvas.line(x, top + 6);
    nextFreeX = Math.max(nextFreeX, x - 4);
    canvas.text(nextFreeX, `${index + 1}`, 'number', top);
    nextFreeX += 12;
  }
  canvas
    .moveDown(ROW_HEIGHT)
    .text(MARGIN, timeline.events.map(({ text }, index) => `${index + 1} ${text}`).join('    '), 'quiet');
}

const bucketX = (bucket: number): number => LEFT + (bucket * CHART_WIDTH) / BUCKETS;

/** Draws shapes at a current vertical position. */
class SvgCanvas {
  /** The current text baseline. */
  y = MARGIN;
  private readonly shapes: string[] = [];

  moveDown(height: number): this {
    this.y += height;
    return this;
  }

  text(x: number, text: string, style: string, y = this.y): this {
    const escaped = text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
    return this.add(`<text x="${x}" y="${y}" class="${style}" xml:space="preserve">${escaped}</text>`);
  }

  box(x: number, width: number, style: string): this {
    return this.add(`<rect x="${x}" y="${this.y - 16}" width="${width}" height="23" rx="5" class="${style}"/>`);
  }

  bar(x: number, height: number): void {
    if (height === 0) return;
    const y = (this.y + 4 - height).toFixed(1);
    this.add(`<rect x="${x}" y="${y}" width="3" height="${height.toFixed(1)}" class="yours"/>`);
  }

  /** Draws a vertical line from `top` to the current position. */
  line(x: number, top: number): void {
    this.add(`<path d="M${x} ${top}V${this.y + 4}" class="event"/>`);
  }

  toSvg(): string {
    const height = this.y + MARGIN;
    const head = `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}">`;
    return [head, `<style>${STYLE}\n</style>`, ...this.shapes, '</svg>', ''].join('\n');
  }

  private add(shape: string): this {
    this.shapes.push(shape);
    return this;
  }
}
