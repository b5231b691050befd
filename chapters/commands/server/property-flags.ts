/** The `-D` flags that a user may have typed, for detecting one that npm took. */
import { settings } from '#07-standalone-startup/config/server-settings.js';

const SYSTEM_PROPERTY_PREFIXES = ['zookeeper', 'jute', 'java'];

export function propertyFlags(): string[] {
  const keys = [...SYSTEM_PROPERTY_PREFIXES, ...settings().flatMap(([, { key }]) => key ?? [])];
  return ['-D', ...keys.map((key) => `-D${key}`)];
}
