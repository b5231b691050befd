/** The finale as a picture to keep: whose parts are in the servers, and how the clients fared. It is an SVG, for any browser. */

import { type Piece, partsOfServer } from './server-diagram.js';
import { type Course, partOf, writesInParts } from './timeline.js';

const WIDTH = 900;
const MARGIN = 32;
const LABEL_WIDTH = 120;
const LEFT = MARGIN + LABEL_WIDTH;
const ROOM = WIDTH - LEFT - MARGIN;
const ROW = 28;
const BAR_HEIGHT = 20;
/** Each of them is one bar, or none. */
const PARTS = ROOM / 4;
/** In the boxes all letters are as wide as this, since nobody can measure a text here. */
const LETTER = 7.3;
/** For those to whom it is shown. */
const NAMES: Readonly<Record<string, string>> = { 'our client': "Zoowalk's client", 'your client': 'my client' };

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

export interface Keepsake {
  readonly pieces: readonly Piece[];
  readonly course: Course;
  /** `23 December 2026`. */
  readonly day: string;
  /** What was proved, in a sentence. */
  readonly proof: string;
}

export function keepsake({ pieces, course, day, proof }: Keepsake): string {
  const page = new Page();
  const own = pieces.filter(({ isYours }) => isYours).length;
  page.down(24).text(MARGIN, 'My ZooKeeper', 'title');
  page.down(ROW).text(MARGIN, `${own} of its ${pieces.length} parts are written by me. ${day}`, 'quiet');
  drawServer(page, pieces);
  drawCourse(page, course);
  page.down(ROW + 8).text(MARGIN, proof, 'head');
  return page.svg();
}

function drawServer(page: Page, pieces: readonly Piece[]): void {
  for (const { title, floors } of partsOfServer(pieces)) {
    page.down(ROW + 12).text(MARGIN, title, 'head');
    for (const floor of floors) {
      page.down(ROW).text(MARGIN, floor.name, 'quiet');
      let x = LEFT;
      for (const { number, title: name, isYours } of floor.pieces) {
        const text = `${number} ${name}`;
        const width = text.length * LETTER + 16;
        if (x + width > WIDTH - MARGIN) {
          page.down(ROW);
          x = LEFT;
        }
        const whose = isYours ? 'yours' : 'ours';
        page.box(x, width, whose).text(x + 8, text, `on-${whose}`);
        x += width + 6;
      }
    }
  }
}

function drawCourse(page: Page, course: Course): void {
  const seconds = Math.round(course.durationMs / 1000);
  page.down(ROW + 12).text(MARGIN, `${seconds} seconds, and the writes that each client was told of`, 'head');
  page.down(ROW);
  const top = page.y;
  for (const name of course.writes.keys()) {
    page.down(ROW).text(MARGIN, NAMES[name] ?? name, 'quiet');
    const counts = writesInParts(course, name, PARTS);
    const most = Math.max(1, ...counts);
    for (const [part, count] of counts.entries()) page.bar(placeOf(part), (count / most) * BAR_HEIGHT);
  }
  let free = 0;
  for (const [index, { atMs }] of course.events.entries()) {
    const x = placeOf(partOf(course, atMs, PARTS));
    page.line(x, top + 6);
    free = Math.max(free, x - 4);
    page.text(free, `${index + 1}`, 'number', top);
    free += 12;
  }
  page.down(ROW).text(MARGIN, course.events.map(({ text }, index) => `${index + 1} ${text}`).join('    '), 'quiet');
}

const placeOf = (part: number): number => LEFT + (part * ROOM) / PARTS;

/** Things are drawn at the height that has been reached. */
class Page {
  /** The line on which the text stands. */
  y = MARGIN;
  private readonly shapes: string[] = [];

  down(height: number): this {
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

  /** From there down to where the page is. */
  line(x: number, top: number): void {
    this.add(`<path d="M${x} ${top}V${this.y + 4}" class="event"/>`);
  }

  svg(): string {
    const height = this.y + MARGIN;
    const head = `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}">`;
    return [head, `<style>${STYLE}\n</style>`, ...this.shapes, '</svg>', ''].join('\n');
  }

  private add(shape: string): this {
    this.shapes.push(shape);
    return this;
  }
}
