/** A FIFO queue with amortized O(1) `shift`. */
export class Fifo<T> {
  private items: (T | undefined)[] = [];
  private head = 0;

  get length(): number {
    return this.items.length - this.head;
  }

  push(item: T): void {
    this.items.push(item);
  }

  /** Returns the oldest item without removing it. */
  peek(): T | undefined {
    return this.items[this.head];
  }

  /** Returns the newest item without removing it. */
  last(): T | undefined {
    return this.items.at(-1);
  }

  /** Returns all items, oldest first. */
  toArray(): T[] {
    return this.items.slice(this.head) as T[];
  }

  /** Removes and returns the oldest item. */
  shift(): T | undefined {
    if (this.head === this.items.length) return undefined;
    const item = this.items[this.head];
    this.items[this.head++] = undefined;
    if (this.head === this.items.length) {
      this.items.length = 0;
      this.head = 0;
    } else if (this.head >= COMPACTION_THRESHOLD && this.head * 2 >= this.items.length) {
      this.items = this.items.slice(this.head);
      this.head = 0;
    }
    return item;
  }
}

const COMPACTION_THRESHOLD = 1024;
