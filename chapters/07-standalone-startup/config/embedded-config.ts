/** Keys of zoo.cfg that a program gives, as the texts that would stand in the file. */

import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { settings } from '#07-standalone-startup/config/server-settings.js';
import { findWrongOption, type OptionKind } from '#runtime/option-validation.js';

/** As the text in zoo.cfg, or as what it stands for: a number, or whether something is on. */
export type ConfigValue = string | number | boolean;

export const configValue: OptionKind = {
  allowed: 'a text, a number, true or false',
  matches: (value) => ['string', 'number', 'boolean'].includes(typeof value),
};

/** @throws {ConfigError} when options are not as the table says */
export function checkOptions(where: string, options: unknown, table: Readonly<Record<string, OptionKind>>): void {
  const wrong = findWrongOption(options, table);
  if (wrong !== null) throw new ConfigError(`${where}: ${wrong}`);
}

/** What zoo.cfg would say. A key without a value is left out, as an option is. */
export function configTexts(config: Readonly<Record<string, ConfigValue>>): Record<string, string> {
  checkOptions('config', config, Object.fromEntries(Object.keys(config).map((key) => [key, configValue])));
  const given = Object.entries(config).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([key, value]) => [key, configText(key, value)]));
}

/** Some keys say yes and no, where others say true and false. */
function configText(key: string, value: ConfigValue): string {
  if (typeof value !== 'boolean') return String(value);
  const type = settings().find(([, setting]) => setting.key === key || setting.property === key)?.[1].type;
  return ['yes', 'no'].find((word) => type?.read(word) === value) ?? String(value);
}
