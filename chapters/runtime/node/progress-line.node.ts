/** What goes on, in one line that is written over and over; nothing when nobody watches. */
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
