/**
 * Compares the security settings that a script asks for with those that it delivers. Without an access setting, clients
 * that were meant to be kept out may get in, so only those can prevent startup.
 */
import type { Log } from '#00-introduction/world.js';
import type { ConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { isZooKeeperProperty, type JvmProperties } from '#07-standalone-startup/config/jvm-flags.js';

export interface Delivery {
  readonly properties: JvmProperties;
  /** The properties that zoo.cfg or an option sets, which cannot be lost. */
  readonly explicit: readonly string[];
  /** Those of the shell if the program is the server, and vice versa. */
  readonly forOtherProgram: JvmProperties;
  readonly program: string;
  readonly log: Pick<Log, 'warn'>;
}

const SECURITY_PROPERTY = /auth|sasl(?!\.client\.username)|ssl|secure|https|audit\.(enable|impl)|fips/i;
const SERVER_ACCESS_SETTING = /login\.config|SASLAuth$|enforce\.auth|authProvider|clientAuth|trustStore\.location/i;
const CLIENT_ACCESS_SETTING = /client\.secure|trustStore\.location/;

/** Matches `name=value` if it lets clients do more than the default. */
export const RELAXES_SECURITY =
  /^[^=]*(skipACL(?!=no)|\.super|letAnySasl|whitelist=.*\*|(FailedClients|forwardedfor)=true|clientAuth=(none|want)|Verification=false)/i;

export const withoutComments = (text: string): string => text.replace(/(^|\s)#.*/g, '$1');

/**
 * A missing flag alone proves nothing, even after an error, because a condition may have excluded it.
 * @throws {ConfigError} if an error left an access setting empty, or cut short a script that names one
 */
export function checkScript(
  { script, errors, isIncomplete }: { script: ConfigFile; errors: string; isIncomplete: boolean },
  { properties, explicit, forOtherProgram, program, log }: Delivery,
): void {
  const access = program === 'client' ? CLIENT_ACCESS_SETTING : SERVER_ACCESS_SETTING;
  const missing = new Set<string>();
  for (const [, name = '', asked] of withoutComments(script.text).matchAll(/[-–—]D([\w.-]+)=["']*([^\s"';,)]+)/g)) {
    const { value } = properties.get(name) ?? {};
    const isElsewhere = explicit.includes(name) || (value === undefined && forOtherProgram.has(name));
    if (isElsewhere || openness(name, asked) >= 0 || openness(name, value) < 0) continue;
    if (access.test(name) && errors !== '' && (isIncomplete || value === '')) {
      throw refusal(name, `of an error in ${script.name} (${errors})`);
    }
    if (!value) missing.add(`-D${name}`);
  }
  if (errors !== '') log.warn(`some JVM flags may be missing because of an error in ${script.name} (${errors})`);
  if (missing.size > 0) log.warn(`${script.name} names ${[...missing].join(', ')}, but passes no value for it to Java`);
}

/** A container's environment often keeps the quotes that a shell would remove, and Java would not start with them. */
export function checkVariable(name: string, text = '', inherited: string | undefined, delivery: Delivery): void {
  const errors = delivery.program === 'server' && /(^|\s)["'–—]/.test(text) ? 'a stray quote or dash' : '';
  if (errors || text === inherited) checkScript({ script: { name, text }, errors, isIncomplete: true }, delivery);
}

/** `zoowalk server` has the properties of `zkServer.sh start`, but also replaces `start-foreground`. */
export function checkForeground(foreground: JvmProperties, { properties, explicit, log }: Delivery): void {
  for (const name of findWeakerSettings(properties, foreground).filter((name) => !explicit.includes(name))) {
    const isLost = SERVER_ACCESS_SETTING.test(name) && openness(name, foreground.get(name)?.value) < 0;
    if (isLost) throw refusal(name, 'a script makes it depend on $1 or $2');
    log.warn(`a script makes -D${name} depend on $1 or $2; using the value for zkServer.sh start`);
  }
}

/** Names the properties that may leave the server more open with `chosen` than with `other`. */
export function findWeakerSettings(chosen: JvmProperties, other: JvmProperties): string[] {
  return [...new Set([...chosen.keys(), ...other.keys()])].filter((name) => {
    const [value, otherValue] = [chosen.get(name)?.value, other.get(name)?.value];
    return value !== otherValue && openness(name, value) > Math.min(openness(name, otherValue), 0);
  });
}

const refusal = (name: string, reason: string): ConfigError =>
  new ConfigError(`-D${name} would be lost because ${reason}; correct that, or pass the value as a -D option`);

/** Positive if the value relaxes security, and negative if it adds a protection. Java reads `true,` as false. */
function openness(name: string, value: string = ''): number {
  if (value === '' || !isZooKeeperProperty(name)) return 0;
  if (RELAXES_SECURITY.test(`${name}=${value}`)) return 1;
  return SECURITY_PROPERTY.test(name) && !/^(false$|true.)/i.test(value) ? -1 : 0;
}
