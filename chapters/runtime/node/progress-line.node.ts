/** What goes on, in one line that is written over and over; nothing when nobody watches. */
export class ProgressLine {
  private readonly isShown: boolean;

  constructor(isWanted = true) {
    this.isShown = isWanted && process.stderr.isTTY === true;
  }

  show(text: string): void {
    if (this.isShown) process.stderr.write(`\r\x1b[K… ${text.slice(0, (process.stderr.columns ?? 80) - 4)}`);
  }

  clear(): void {
    if (this.isShown) process.stderr.write('\r\x1b[K');
  }
}
