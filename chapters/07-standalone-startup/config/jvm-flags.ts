/**
 * Reads the `-D` words in the environment variables through which Apache ZooKeeper's JVM gets its system properties.
 * Operators often keep the security settings there, so a server that ignored them would run unprotected.
 *
 * As in Java, the last value of a property wins. Options files are expanded, and all other JVM flags are ignored.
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
export const JAVA_FLAG_VARIABLES: readonly string[] = [...BEFORE_COMMAND_LINE, ...AFTER_COMMAND_LINE];

/** In increasing precedence. `zkServer.sh` passes the last two, and Kafka's `zookeeper-server-start.sh` the others. */
export const SERVER_FLAG_VARIABLES = [
  'KAFKA_HEAP_OPTS',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_JMX_OPTS',
  'KAFKA_LOG4J_OPTS',
  'KAFKA_OPTS',
  'EXTRA_ARGS',
  'SERVER_JVMFLAGS',
  'JVMFLAGS',
];
/** In increasing precedence, as `zkCli.sh` passes them. */
export const CLIENT_FLAG_VARIABLES = ['CLIENT_JVMFLAGS', 'JVMFLAGS'];

/** `zkServer.sh` turns this variable into a property. */
export const NO_AUTOCREATE_VARIABLE = 'ZOO_DATADIR_AUTOCREATE_DISABLE';

/**
 * @param scriptVariables the variables that the start script puts on the JVM's command line
 * @param readFile reads the file that `@path` or `-XX:VMOptionsFile=path` names. Default: such files are skipped.
 */
export function readJvmProperties(
  environment: Environment,
  scriptVariables: readonly string[],
  readFile: (path: string, variable: string) => string = () => '',
): JvmProperties {
  const properties = new Map<string, JvmProperty>();
  if (environment[NO_AUTOCREATE_VARIABLE]) {
    properties.set('zookeeper.datadir.autocreate', { value: 'false', source: NO_AUTOCREATE_VARIABLE });
  }
  for (const source of [...BEFORE_COMMAND_LINE, ...scriptVariables, ...AFTER_COMMAND_LINE]) {
    const text = environment[source] ?? '';
    const words = scriptVariables.includes(source) ? text.split(/\s+/) : splitQuotedWords(text);
    const flags = expandOptionsFiles(words, (path) => readFile(path, source));
    for (const [name, value] of parsePropertyOptions(flags)) properties.set(name, { value, source });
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

/** An argument file may name a VM options file, but neither kind nests. */
function expandOptionsFiles(words: readonly string[], readFile: (path: string) => string): string[] {
  const option = '-XX:VMOptionsFile=';
  return words
    .flatMap((word) => (/^@[^@]/.test(word) ? splitArgumentFile(readFile(word.slice(1))) : word))
    .flatMap((word) => (word.startsWith(option) ? splitQuotedWords(readFile(word.slice(option.length))) : word));
}

/** The end of a line closes a quote, unless a backslash continues the line. */
const QUOTED_ARGUMENT = /(["'])((?:\\\r?\n|\\.|(?!\1)[^\\\r\n])*)\1?/g;
const COMMENT_OR_ARGUMENT = new RegExp(`#.*|(?:${QUOTED_ARGUMENT.source}|[^\\s#])+`, 'g');
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', f: '\f' };

function splitArgumentFile(text: string): string[] {
  const unquote = (_match: string, _quote: string, content: string): string =>
    content.replace(/\\(?:[\r\n]\s*|(.))/g, (_, character = '') => ESCAPES[character] ?? character);
  const words = (text.match(COMMENT_OR_ARGUMENT) ?? []).filter((word) => !word.startsWith('#'));
  return words.map((word) => word.replace(QUOTED_ARGUMENT, unquote));
}

function splitQuotedWords(text: string): string[] {
  const words = text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'));
}
