/**
 * What each znode may contain, given the writes that were sent and acknowledged. A write without a reply may or may not have
 * taken effect, so a znode can have several possible values.
 */

/** A fingerprint of a znode's data, or null if the znode does not exist. */
export type Value = string | null;

export class ExpectedTree {
  private readonly possible: Map<string, readonly Value[]>;

  constructor(original?: ExpectedTree) {
    this.possible = new Map(original?.possible);
  }

  onSent(path: string, value: Value): void {
    this.possible.set(path, [...this.valuesOf(path), value]);
  }

  /** No other write to this path may be outstanding. */
  onAcknowledged(path: string, value: Value): void {
    this.possible.set(path, [value]);
  }

  /** Returns the znodes that exist, and whose writes have all been acknowledged. */
  settledPaths(): string[] {
    return [...this.possible].filter(([, values]) => values.length === 1 && values[0] !== null).map(([path]) => path);
  }

  /** Describes each znode that a server's tree gets wrong. */
  differencesFrom(actual: ReadonlyMap<string, string>): string[] {
    return [...new Set([...this.possible.keys(), ...actual.keys()])].flatMap((path) => {
      const values = this.valuesOf(path);
      if (values.includes(actual.get(path) ?? null)) return [];
      if (!actual.has(path)) return `${path} is missing`;
      return values.every((value) => value === null) ? `${path} should not exist` : `${path} has the wrong data`;
    });
  }

  private valuesOf(path: string): readonly Value[] {
    return this.possible.get(path) ?? [null];
  }
}
