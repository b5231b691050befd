/**
 * Rejects arguments after a call's options. Other clients take a mode, a watcher or a callback there, and JavaScript
 * would drop it: `create(path, data, undefined, CreateMode.EPHEMERAL)` would create a persistent node.
 */
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { describeValue } from '#runtime/option-validation.js';

/** @throws {InvalidArgumentError} unless all of `extra` is undefined */
export function checkNoExtraArguments(call: string, extra: readonly unknown[]): void {
  const argument = extra.find((value) => value !== undefined);
  if (argument === undefined) return;
  const hint = typeof argument === 'function' ? ', and await the result instead of passing a callback' : '';
  throw new InvalidArgumentError(
    `${call}: unexpected extra argument (${describeValue(argument)}); pass all options in one object${hint}`,
  );
}
