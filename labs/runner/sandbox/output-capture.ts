/** Captures console output up to a limit, so that code that prints endlessly cannot exhaust memory. */

const MAX_CAPTURED_CHARS = 4000;

export class OutputCapture {
  private text = '';
  private omittedChars = 0;

  /** @returns what was printed since the last call */
  drain(): string {
    const text =
      this.omittedChars === 0 ? this.text : `${this.text}\n… ${this.omittedChars} more characters were printed`;
    this.text = '';
    this.omittedChars = 0;
    return text;
  }

  append(text: string): void {
    const remaining = MAX_CAPTURED_CHARS - this.text.length;
    this.text += text.slice(0, remaining);
    this.omittedChars += Math.max(0, text.length - remaining);
  }
}
