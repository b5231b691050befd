/** Converts the configuration passed in by an embedding program to zoo.cfg properties. */

import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { settings } from '#07-standalone-startup/config/server-settings.js';
import { type OptionValidator, validateOptions } from '#runtime/option-validation.js';

/** Either the string that zoo.cfg would contain, or the number or boolean that it represents. */
export type ConfigValue = string | number | boolean;

export const configValueOption: OptionValidator = {
  expected: 'a string, a number, true or false',
  matches: (value) => ['string', 'number', 'boolean'].includes(typeof value),
};

/** @throws {ConfigError} if the options do not match the table */
export function checkOptions(
  context: string,
  options: unknown,
  table: Readonly<Record<string, OptionValidator>>,
): void {
  const problem = validateOptions(options, table);
  if (problem !== null) throw new ConfigError(`${context}: ${problem}`);
}

/** Converts the values to strings. As with other options, undefined values are omitted. */
export function toConfigProperties(config: Readonly<Record<string, ConfigValue>>): Record<string, string> {
  checkOptions('config', config, Object.fromEntries(Object.keys(config).map((key) => [key, configValueOption])));
  const defined = Object.entries(config).filter(([, value]) => value !== undefined);
  return Object.fromEntries(defined.map(([key, value]) => [key, formatConfigValue(key, value)]));
}

/** Some boolean keys take `yes` and `no` instead of `true` and `false`. */
function formatConfigValue(key: string, value: ConfigValue): string {
  if (typeof value !== 'boolean') return String(value);
  const type = settings().find(([, setting]) => setting.key === key || setting.property === key)?.[1].type;
  return ['yes', 'no'].find((word) => type?.parse(word) === value) ?? String(value);
}
