/**
 * Reads the `-D` words in the environment variables through which Apache ZooKeeper's JVM gets its system properties.
 * Operators often keep the security settings there, so a server that ignored them would run unprotected.
 *
 * As in Java, the last value of a property wins. All other JVM flags are ignored.
 */

export type Environment = Readonly<Record<string, string | undefined>>;

export interface JvmProperty {
  readonly value: string;
  /** For error messages: the variable that set the property. */
  readonly source: string;
}

export type JvmProperties = ReadonlyMap<string, JvmProperty>;

/** The JVM reads these itself, and honors quotes in them. A script splits its own variables at all whitespace. */
const BEFORE_COMMAND_LINE = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS'];
const AFTER_COMMAND_LINE = ['_JAVA_OPTIONS'];

/** In increasing precedence, as `zkServer.sh` passes them. Kafka's `zookeeper-server-start.sh` uses the first two. */
export const SERVER_FLAG_VARIABLES = ['KAFKA_OPTS', 'EXTRA_ARGS', 'SERVER_JVMFLAGS', 'JVMFLAGS'];
/** In increasing precedence, as `zkCli.sh` passes them. */
export const CLIENT_FLAG_VARIABLES = ['CLIENT_JVMFLAGS', 'JVMFLAGS'];

/** @param scriptVariables the variables that the start script puts on the JVM's command line */
export function readJvmProperties(environment: Environment, scriptVariables: readonly string[]): JvmProperties {
  const properties = new Map<string, JvmProperty>();
  for (const source of [...BEFORE_COMMAND_LINE, ...scriptVariables, ...AFTER_COMMAND_LINE]) {
    const text = environment[source] ?? '';
    const words = scriptVariables.includes(source) ? text.split(/\s+/) : splitQuotedWords(text);
    for (const [name, value] of parsePropertyOptions(words)) properties.set(name, { value, source });
  }
  return properties;
}

export const isPropertyOption = (arg: string): boolean => /^-D./.test(arg);

/** Collects the `-Dkey=value` arguments, and ignores all others. */
export function parsePropertyOptions(args: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    args.filter(isPropertyOption).map((arg) => {
      const [, key = '', value = ''] = /^-D([^=]*)=?(.*)$/s.exec(arg) ?? [];
      return [key, value];
    }),
  );
}

/** Whether Apache ZooKeeper reads the property. It ignores one that is named after a zoo.cfg key, such as `dataDir`. */
export const isZooKeeperProperty = (name: string): boolean =>
  /^(zookeeper|jute|znode|readonlymode)\./.test(name) || name === 'java.security.auth.login.config';

function splitQuotedWords(text: string): string[] {
  const words = text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'));
}
