/** The resource's side of fencing: rejects requests from clients that have lost the lock without knowing it. */
export class Fence {
  highestToken = 0n;

  /** @returns false if a higher token has already been seen */
  accept(token: bigint): boolean {
    if (token < this.highestToken) return false;
    this.highestToken = token;
    return true;
  }
}
