/** A sequence diagram of what happens among real servers, drawn when it is over. */
import type { DiagramEntry } from '../grading/result.js';
import { sequenceDiagram } from '../report/sequence-diagram.js';
import { terminalPaint } from '../report/terminal.node.js';

/** Of what is said in one scene. */
const MOST_MESSAGES = 24;

export class LivePicture {
  private readonly entries: DiagramEntry[] = [];
  private readonly startedMs = performance.now();
  private readonly mostMessages: number;
  private messages = 0;

  constructor(mostMessages = MOST_MESSAGES) {
    this.mostMessages = mostMessages;
  }

  /** What comes now, as a heading. */
  scene(text: string): void {
    this.messages = 0;
    this.add('note', '', '', text);
  }

  event(who: string, text: string): void {
    this.add('event', who, '', text);
  }

  message(from: string, to: string, text: string, isLost = false): void {
    if (++this.messages <= this.mostMessages) this.add('packet', from, to, text, isLost);
  }

  lines(): string[] {
    return sequenceDiagram(this.entries, terminalPaint({ ascii: process.argv.includes('--ascii') }));
  }

  private add(kind: DiagramEntry['kind'], from: string, to: string, text: string, isLost = false): void {
    this.entries.push({ atMs: performance.now() - this.startedMs, kind, from, to, text, isLost });
  }
}
