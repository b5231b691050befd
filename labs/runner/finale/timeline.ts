/** How a play went: when each client was told of its writes, and what happened meanwhile. */

export interface Course {
  readonly durationMs: number;
  /** By the name of the client. */
  readonly writes: ReadonlyMap<string, readonly Acknowledged[]>;
  readonly events: readonly Event[];
}

export interface Acknowledged {
  readonly atMs: number;
  /** So many writes, all at once. */
  readonly count: number;
}

export interface Event {
  readonly atMs: number;
  /** `server 3 is killed`. */
  readonly text: string;
}

/** In which of so many equal parts of the whole time something was. */
export const partOf = ({ durationMs }: Course, atMs: number, parts: number): number =>
  Math.min(parts - 1, Math.floor((atMs / durationMs) * parts));

/** @returns how many writes a client was told of in each of so many equal parts of the whole time */
export function writesInParts(course: Course, name: string, parts: number): number[] {
  const counts = new Array<number>(parts).fill(0);
  for (const { atMs, count } of course.writes.get(name) ?? []) {
    const part = partOf(course, atMs, parts);
    counts[part] = (counts[part] ?? 0) + count;
  }
  return counts;
}
