/** The options that the recipes' constructors have in common, and their validation. */
import type { ACL } from '#05-jute/records/data.js';
import { checkArgument, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { aString, type OptionSchema, type OptionValidator } from '#runtime/option-validation.js';

/** Options that every recipe accepts. */
export interface RecipeOptions {
  /**
   * The ACL of every node that the recipe creates, including missing parents. Existing nodes keep their ACL. Default:
   * the `defaultAcl` option of `connect`.
   */
  readonly acl?: readonly ACL[];
}

/** Options for `Mutex`, `ReadWriteLock` and `Semaphore`. */
export interface LockOptions extends RecipeOptions {
  /** Identifies this contender in `contenders()`. Default: an empty string. */
  readonly holder?: string;
  /**
   * The library whose znode layout to use. With `kazoo`, the recipe can be shared with kazoo's recipe of the same kind
   * and path, which needs no configuration. All clients should use the same format. Default: `curator`.
   */
  readonly format?: 'curator' | 'kazoo';
}

export const RECIPE_OPTIONS: OptionSchema<RecipeOptions> = {
  acl: { expected: 'a non-empty array', matches: (value) => Array.isArray(value) && value.length > 0 },
};
export const FORMAT_OPTION: OptionValidator = {
  expected: 'kazoo or curator',
  matches: (value) => value === 'kazoo' || value === 'curator',
};
export const LOCK_OPTIONS: OptionSchema<LockOptions> = { holder: aString, format: FORMAT_OPTION, ...RECIPE_OPTIONS };

/**
 * Validates a constructor argument that is either an options object or a string.
 * @param shorthand the option that a string stands for
 * @throws {InvalidArgumentError}
 */
export function parseOptions<Options extends object>(
  recipeName: string,
  options: Options | string,
  shorthand: keyof Options & string,
  schema: OptionSchema<Options>,
): Options {
  if (typeof options !== 'object') {
    checkArgument(shorthand, options, aString);
    return { [shorthand]: options } as Options;
  }
  checkOptions(`the options of ${recipeName}`, options, schema);
  return options;
}
