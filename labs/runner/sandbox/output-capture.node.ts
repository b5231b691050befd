/** Captures console output up to a limit, so that code that prints endlessly cannot exhaust memory. */

const MAX_CAPTURED_CHARS = 4000;

/** A global key, because this module may be loaded twice. */
const KEY = Symbol.for('zoowalk.lab.printed');

export class OutputCapture {
  private text = '';
  private omittedChars = 0;

  /** Starts capturing, or returns the capture that is already active. */
  static start(): OutputCapture {
    const existing = (globalThis as { [KEY]?: OutputCapture })[KEY];
    if (existing) return existing;
    const capture = new OutputCapture();
    Object.assign(globalThis, { [KEY]: capture });
    for (const stream of [process.stdout, process.stderr]) {
      stream.write = ((chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
        capture.append(typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString());
        const done = rest.find((value) => typeof value === 'function') as (() => void) | undefined;
        // Call back synchronously: during an infinite loop, deferred callbacks would never run.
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
