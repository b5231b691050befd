/**
 * Catches what is written to the console, from now on. What is kept has a limit, so that code that prints without end
 * costs nobody's memory.
 */

const MAX_CAPTURED_CHARS = 4000;

/** Of the process: a file may be loaded twice. */
const KEY = Symbol.for('zoowalk.lab.printed');

export class OutputCapture {
  private text = '';
  private omittedChars = 0;

  /** Catches from now on; when somebody does already, what they have caught is shared. */
  static start(): OutputCapture {
    const existing = (globalThis as { [KEY]?: OutputCapture })[KEY];
    if (existing) return existing;
    const capture = new OutputCapture();
    Object.assign(globalThis, { [KEY]: capture });
    for (const stream of [process.stdout, process.stderr]) {
      stream.write = ((chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
        capture.append(typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString());
        const done = rest.find((value) => typeof value === 'function') as (() => void) | undefined;
        // At once: in a loop without end nothing that is put off would ever be done.
        done?.();
        return true;
      }) as typeof stream.write;
    }
    return capture;
  }

  /** @returns what was printed since the last call */
  drain(): string {
    const text =
      this.omittedChars === 0 ? this.text : `${this.text}\n… ${this.omittedChars} more characters were printed`;
    this.text = '';
    this.omittedChars = 0;
    return text;
  }

  private append(text: string): void {
    const remaining = MAX_CAPTURED_CHARS - this.text.length;
    this.text += text.slice(0, remaining);
    this.omittedChars += Math.max(0, text.length - remaining);
  }
}
