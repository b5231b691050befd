/**
 * What a function of the library may be given, as a table beside the type. TypeScript holds its users to the type; the
 * table holds everybody else to it, who would otherwise get the default in silence for an option that they misspelt.
 */

/** What an option may be. */
export interface OptionValidator {
  /** To follow "must be": `a function`. */
  readonly expected: string;
  matches(value: unknown): boolean;
  /** Whether it can't be left out. */
  readonly isRequired?: boolean;
}

/** A row for each option. */
export type OptionSchema<Options> = { readonly [Name in keyof Options]-?: OptionValidator };

/**
 * @param options what came from the caller
 * @returns the first thing that is wrong, in words; null when nothing is
 */
export function validateOptions(options: unknown, schema: Readonly<Record<string, OptionValidator>>): string | null {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    return `an object is needed, not ${describeValue(options)}`;
  }
  for (const name of Object.keys(options)) {
    if (!Object.hasOwn(schema, name)) return `"${name}" is unknown; known are ${Object.keys(schema).join(', ')}`;
  }
  for (const [name, validator] of Object.entries(schema)) {
    const value = (options as Readonly<Record<string, unknown>>)[name];
    if (value === undefined && !validator.isRequired) continue;
    if (!validator.matches(value)) return `${name} must be ${validator.expected}, not ${describeValue(value)}`;
  }
  return null;
}

/** A value as errors name it. Texts are not shown: one of them may be a password. */
export function describeValue(value: unknown): string {
  if (Array.isArray(value)) return 'an array';
  if (value === null || !['string', 'object', 'function', 'symbol'].includes(typeof value)) return String(value);
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}

export const required = (validator: OptionValidator): OptionValidator => ({ ...validator, isRequired: true });

export const aFunction: OptionValidator = { expected: 'a function', matches: (value) => typeof value === 'function' };
export const aBoolean: OptionValidator = { expected: 'true or false', matches: (value) => typeof value === 'boolean' };
export const aString: OptionValidator = { expected: 'a text', matches: (value) => typeof value === 'string' };
export const anArray: OptionValidator = { expected: 'an array', matches: Array.isArray };

/** For what is looked at in another place. */
export const anything: OptionValidator = { expected: 'anything', matches: () => true };

export function integerInRange(min: number, max: number): OptionValidator {
  return {
    expected: `a whole number from ${min} to ${max}`,
    matches: (value) => Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
  };
}
