/** Collects the events of real servers and renders them as a sequence diagram. */

import { formatSequenceDiagram } from '#simulator/diagram/sequence-diagram.js';
import type { DiagramEntry } from '../grading/result.js';
import { terminalTheme } from '../report/terminal.node.js';

/** Per section. */
const MAX_MESSAGES = 24;

export class LiveDiagram {
  private readonly entries: DiagramEntry[] = [];
  private readonly startedMs = performance.now();
  private readonly maxMessages: number;
  private messageCount = 0;

  constructor(maxMessages = MAX_MESSAGES) {
    this.maxMessages = maxMessages;
  }

  /** Starts a section with a heading. */
  section(text: string): void {
    this.messageCount = 0;
    this.add('note', '', '', text);
  }

  event(machine: string, text: string): void {
    this.add('event', machine, '', text);
  }

  message(from: string, to: string, text: string, isLost = false): void {
    if (++this.messageCount <= this.maxMessages) this.add('packet', from, to, text, isLost);
  }

  lines(): string[] {
    return formatSequenceDiagram(this.entries, terminalTheme({ ascii: process.argv.includes('--ascii') }));
  }

  private add(kind: DiagramEntry['kind'], from: string, to: string, text: string, isLost = false): void {
    this.entries.push({ atMs: performance.now() - this.startedMs, kind, from, to, text, isLost });
  }
}
