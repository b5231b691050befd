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
  /** One character for each level of a timeline. */
  readonly levels: string;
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
  levels: '·▁▂▃▄▅▆▇█',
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
  levels: '.__--==##',
};

export { truncate, wrap } from '#runtime/fit-text.js';
