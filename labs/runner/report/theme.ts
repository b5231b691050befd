/** Terminal colors and symbols. No information is conveyed by color alone. */
import { styleText } from 'node:util';

export interface Terminal {
  readonly width: number;
  readonly hasColor: boolean;
  /** Whether box-drawing characters and check marks are available. Otherwise ASCII is used. */
  readonly hasUnicode: boolean;
}

type TextStyle = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan';

export class Theme {
  readonly terminal: Terminal;
  readonly symbols: Symbols;

  constructor(terminal: Terminal) {
    this.terminal = terminal;
    this.symbols = terminal.hasUnicode ? UNICODE : ASCII;
  }

  bold = (text: string): string => this.style('bold', text);
  dim = (text: string): string => this.style('dim', text);
  bad = (text: string): string => this.style('red', text);
  good = (text: string): string => this.style('green', text);
  warn = (text: string): string => this.style('yellow', text);
  name = (text: string): string => this.style('cyan', text);

  private style(style: TextStyle, text: string): string {
    // `hasColor` has already decided, so skip Node's own detection.
    return this.terminal.hasColor ? styleText(style, text, { validateStream: false }) : text;
  }
}

export interface Symbols {
  readonly passed: string;
  readonly failed: string;
  readonly open: string;
  readonly lane: string;
  readonly line: string;
  readonly right: string;
  readonly left: string;
  readonly lost: string;
  readonly event: string;
  readonly rule: string;
}

const UNICODE: Symbols = {
  passed: '✓',
  failed: '✗',
  open: '·',
  lane: '│',
  line: '─',
  right: '▶',
  left: '◀',
  lost: '×',
  event: '●',
  rule: '─',
};

const ASCII: Symbols = {
  passed: 'ok',
  failed: 'x',
  open: '.',
  lane: '|',
  line: '-',
  right: '>',
  left: '<',
  lost: 'x',
  event: '*',
  rule: '-',
};

/**
 * Wraps text between words. Continuation lines keep the indentation of the original line.
 * @param breaksWords whether to split a word that is longer than a line; false keeps paths copyable
 */
export function wrap(text: string, width: number, breaksWords = true): string[] {
  return text.split('\n').flatMap((line) => {
    const indent = /^ */.exec(line)?.[0] ?? '';
    const availableWidth = Math.max(10, width - indent.length);
    return wrapLine(line.slice(indent.length), availableWidth, breaksWords).map((part) => indent + part);
  });
}

function wrapLine(text: string, width: number, breaksWords: boolean): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = '';
    }
    line = line === '' ? word : `${line} ${word}`;
    while (breaksWords && line.length > width) {
      lines.push(line.slice(0, width));
      line = line.slice(width);
    }
  }
  return [...lines, line];
}

/** Truncates to a width, ending with an ellipsis. */
export const truncate = (text: string, width: number): string =>
  text.length <= width ? text : `${text.slice(0, Math.max(0, width - 1))}…`;
