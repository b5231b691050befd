/** What protects a store from those who believe to have a lock that they have lost. */
export class Fence {
  private highestToken = 0n;

  /** @returns false when somebody with a later token was here before */
  accept(token: bigint): boolean {
    if (token < this.highestToken) return false;
    this.highestToken = token;
    return true;
  }
}
