/**
 * Runtime validation of the options passed to the public API. Each options type has a schema beside it. Without one, a
 * JavaScript caller who misspells an option would silently get the default.
 */
import { suggestion } from '#runtime/spelling.js';

/** Validates the value of one option. */
export interface OptionValidator {
  /** Completes the phrase "must be …" in the error message, such as `a function`. */
  readonly expected: string;
  matches(value: unknown): boolean;
  /** Whether omitting the option is an error. */
  readonly isRequired?: boolean;
}

/** One validator for each option. */
export type OptionSchema<Options> = { readonly [Name in keyof Options]-?: OptionValidator };

/**
 * @param options the caller's unvalidated value
 * @returns a description of the first problem, or null if the options are valid
 */
export function validateOptions(options: unknown, schema: Readonly<Record<string, OptionValidator>>): string | null {
  if (!isOptionsObject(options)) {
    return `expected an object, not ${builtInClassOf(options) ?? describeValue(options)}`;
  }
  for (const name of Object.keys(options)) {
    if (Object.hasOwn(schema, name)) continue;
    const names = Object.keys(schema);
    return `unknown option "${name}"; valid options are ${names.join(', ')}${suggestion(name, names)}`;
  }
  // This runs for most requests, and `Object.entries` would allocate an array per option.
  for (const name of Object.keys(schema)) {
    const validator = schema[name] as OptionValidator;
    const value = (options as Readonly<Record<string, unknown>>)[name];
    if (value === undefined && !validator.isRequired) continue;
    if (!validator.matches(value)) return `${name} must be ${validator.expected}, not ${describeValue(value)}`;
  }
  return null;
}

/** Whether a value can hold options. */
export function isOptionsObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && builtInClassOf(value) === undefined;
}

/** Instances of these classes have no enumerable properties, so they would pass for empty options. */
const BUILT_IN_CLASSES: ReadonlySet<unknown> = new Set(['AbortSignal', 'Promise', 'Map', 'Set', 'Date']);

function builtInClassOf(value: unknown): string | undefined {
  const type = (value as object | null | undefined)?.constructor;
  return type !== Object && BUILT_IN_CLASSES.has(type?.name) ? `an instance of ${type?.name}` : undefined;
}

/** Describes a value for an error message. The contents of strings are omitted, because they may be passwords. */
export function describeValue(value: unknown): string {
  if (Array.isArray(value)) return 'an array';
  if (value === null || !['string', 'object', 'function', 'symbol'].includes(typeof value)) return String(value);
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}

export const required = (validator: OptionValidator): OptionValidator => ({ ...validator, isRequired: true });

export const aFunction: OptionValidator = { expected: 'a function', matches: (value) => typeof value === 'function' };
export const aBoolean: OptionValidator = { expected: 'true or false', matches: (value) => typeof value === 'boolean' };
export const aString: OptionValidator = { expected: 'a string', matches: (value) => typeof value === 'string' };
export const anArray: OptionValidator = { expected: 'an array', matches: Array.isArray };

/** For options that are validated elsewhere. */
export const anything: OptionValidator = { expected: 'anything', matches: () => true };

export function integerInRange(min: number, max: number): OptionValidator {
  return {
    expected: `an integer from ${min} to ${max}`,
    matches: (value) => Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
  };
}
