/** Keys of zoo.cfg that a program gives, as the texts that would stand in the file. */

import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { settings } from '#07-standalone-startup/config/server-settings.js';
import { type OptionValidator, validateOptions } from '#runtime/option-validation.js';

/** As the text in zoo.cfg, or as what it stands for: a number, or whether something is on. */
export type ConfigValue = string | number | boolean;

export const configValueOption: OptionValidator = {
  expected: 'a text, a number, true or false',
  matches: (value) => ['string', 'number', 'boolean'].includes(typeof value),
};

/** @throws {ConfigError} when options are not as the table says */
export function checkOptions(
  context: string,
  options: unknown,
  table: Readonly<Record<string, OptionValidator>>,
): void {
  const problem = validateOptions(options, table);
  if (problem !== null) throw new ConfigError(`${context}: ${problem}`);
}

/** What zoo.cfg would say. A key without a value is left out, as an option is. */
export function toConfigProperties(config: Readonly<Record<string, ConfigValue>>): Record<string, string> {
  checkOptions('config', config, Object.fromEntries(Object.keys(config).map((key) => [key, configValueOption])));
  const defined = Object.entries(config).filter(([, value]) => value !== undefined);
  return Object.fromEntries(defined.map(([key, value]) => [key, formatConfigValue(key, value)]));
}

/** Some keys say yes and no, where others say true and false. */
function formatConfigValue(key: string, value: ConfigValue): string {
  if (typeof value !== 'boolean') return String(value);
  const type = settings().find(([, setting]) => setting.key === key || setting.property === key)?.[1].type;
  return ['yes', 'no'].find((word) => type?.parse(word) === value) ?? String(value);
}
