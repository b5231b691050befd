/**
 * Notices a security property that a script names but does not deliver. The script was written for Apache's server, and
 * may depend on a program, a file or a user that is different here.
 */
import type { Log } from '#00-introduction/world.js';
import type { ConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { isZooKeeperProperty } from '#07-standalone-startup/config/jvm-flags.js';

const SECURITY_PROPERTY = /auth|sasl(?!\.client\.username)|ssl|secure|https|audit\.(enable|impl)|fips/i;

/**
 * @param errors what the script wrote to standard error
 * @throws {ConfigError} if a property is missing and the script had errors. Otherwise a condition may have excluded it.
 */
export function checkLostSettings(
  { name, text }: ConfigFile,
  errors: string,
  isDelivered: (property: string) => boolean,
  log: Pick<Log, 'warn'>,
): void {
  const named = new Set(text.replace(/(^|\s)#.*/g, '').match(/(?<=-D)[\w.-]+(?==["']*[^\s"'])/g));
  const lost = [...named].filter((key) => isZooKeeperProperty(key) && SECURITY_PROPERTY.test(key) && !isDelivered(key));
  const problem = `${name} names -D${lost.join(', -D')}, but puts no value for it into the JVM flags`;
  if (lost.length > 0 && errors !== '') {
    throw new ConfigError(`${problem} (${errors}); correct the script, or pass the value as a -D option`);
  }
  if (lost.length > 0) log.warn(problem);
  if (errors !== '') log.warn(`some JVM flags may be missing, because ${name} reported: ${errors}`);
}
