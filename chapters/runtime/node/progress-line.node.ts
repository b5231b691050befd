/** A progress line that is overwritten in place. It prints nothing unless stderr is a terminal. */
export class ProgressLine {
  private readonly isVisible: boolean;

  constructor(isEnabled = true) {
    this.isVisible = isEnabled && process.stderr.isTTY === true;
  }

  show(text: string): void {
    if (this.isVisible) process.stderr.write(`\r\x1b[K… ${text.slice(0, (process.stderr.columns ?? 80) - 4)}`);
  }

  clear(): void {
    if (this.isVisible) process.stderr.write('\r\x1b[K');
  }
}
