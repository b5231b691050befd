/**
 * What a function of the library may be given, as a table beside the type. TypeScript holds its users to the type; the
 * table holds everybody else to it, who would otherwise get the default in silence for an option that they misspelt.
 */

/** What an option may be. */
export interface OptionKind {
  /** To follow "must be": `a function`. */
  readonly allowed: string;
  matches(value: unknown): boolean;
  /** Whether it can't be left out. */
  readonly isRequired?: boolean;
}

/** A row for each option. */
export type OptionTable<Options> = { readonly [Name in keyof Options]-?: OptionKind };

/**
 * @param options what came from the caller
 * @returns the first thing that is wrong, in words; null when nothing is
 */
export function findWrongOption(options: unknown, table: Readonly<Record<string, OptionKind>>): string | null {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    return `an object is needed, not ${inWords(options)}`;
  }
  for (const name of Object.keys(options)) {
    if (!Object.hasOwn(table, name)) return `"${name}" is unknown; known are ${Object.keys(table).join(', ')}`;
  }
  for (const [name, kind] of Object.entries(table)) {
    const value = (options as Readonly<Record<string, unknown>>)[name];
    if (value === undefined && !kind.isRequired) continue;
    if (!kind.matches(value)) return `${name} must be ${kind.allowed}, not ${inWords(value)}`;
  }
  return null;
}

/** A value as errors name it. Texts are not shown: one of them may be a password. */
export function inWords(value: unknown): string {
  if (Array.isArray(value)) return 'an array';
  if (value === null || !['string', 'object', 'function', 'symbol'].includes(typeof value)) return String(value);
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}

export const required = (kind: OptionKind): OptionKind => ({ ...kind, isRequired: true });

export const aFunction: OptionKind = { allowed: 'a function', matches: (value) => typeof value === 'function' };
export const aBoolean: OptionKind = { allowed: 'true or false', matches: (value) => typeof value === 'boolean' };
export const aText: OptionKind = { allowed: 'a text', matches: (value) => typeof value === 'string' };
export const anArray: OptionKind = { allowed: 'an array', matches: Array.isArray };

/** For what is looked at in another place. */
export const anything: OptionKind = { allowed: 'anything', matches: () => true };

export function wholeNumber(min: number, max: number): OptionKind {
  return {
    allowed: `a whole number from ${min} to ${max}`,
    matches: (value) => Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
  };
}
