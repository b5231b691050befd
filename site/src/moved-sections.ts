/**
 * For each former anchor of a page, its text's place today: a fragment, or a URL path with a fragment. A `*` stands for
 * the number of a tour's step.
 */
export type MovedSections = Readonly<Record<string, string>>;

const STEP_NUMBER = /\d+[a-z]?$/;

/** @returns null if the anchor has not moved */
export function movedTo(moved: MovedSections, anchor: string): string | null {
  if (Object.hasOwn(moved, anchor)) return moved[anchor] as string;
  const [number] = STEP_NUMBER.exec(anchor) ?? [];
  if (number === undefined) return null;
  return moved[anchor.replace(STEP_NUMBER, '*')]?.replace('*', number) ?? null;
}
