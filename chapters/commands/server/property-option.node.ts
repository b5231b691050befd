/** The `-Dkey=value` option of `zoowalk server` and `zoowalk ensemble`. */
import { InvalidArgumentError, Option } from 'commander';

export type Properties = Record<string, string>;

export const propertyOption = (description: string): Option =>
  new Option('-D <key=value>', description).argParser(addProperty);

/** @throws {InvalidArgumentError} if the key is empty */
function addProperty(text: string, previous: Properties = {}): Properties {
  const equals = text.indexOf('=');
  // As in Java, a property without a value is the empty string.
  const [key, value] = equals < 0 ? [text, ''] : [text.slice(0, equals), text.slice(equals + 1)];
  if (key === '') throw new InvalidArgumentError('Expected -Dkey=value.');
  return { ...previous, [key]: value };
}
