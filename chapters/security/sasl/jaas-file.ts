/**
 * A parser for JAAS login configuration files, which hold a server's users and passwords, or a client's credentials.
 *
 *     Server {
 *       org.apache.zookeeper.server.auth.DigestLoginModule required
 *       user_bob="secret"
 *       user_alice="${alice.password}";   // expands to the value of -Dalice.password=…
 *     };
 *
 * As in Java, an unquoted word starts with a letter, `_`, `$` or `*` and contains only letters, digits and `.-_$*`.
 * Anything else needs double quotes, inside which a backslash starts an escape sequence.
 *
 * Errors give a line number but never quote the file, because the text may be a password.
 *
 * @apache server.auth.DigestLoginModule
 */
import type { Credentials } from '#security/sasl/digest-md5.js';

/** An invalid JAAS file. The message gives the location and the fix. */
export class JaasError extends Error {
  override readonly name = 'JaasError';
}

export interface LoginModule {
  /** For error messages: `jaas.conf, line 3`. */
  readonly location: string;
  readonly className: string;
  readonly options: ReadonlyMap<string, string>;
}

/** The file's sections by name. */
export type LoginContexts = ReadonlyMap<string, readonly LoginModule[]>;

/**
 * @param name the file's name in error messages
 * @param propertyOf looks up the system property for a `${name}` in a value; returns undefined if it is not set
 * @throws {JaasError}
 */
export function parseJaasFile(
  text: string,
  name: string,
  propertyOf: (property: string) => string | undefined = () => undefined,
): LoginContexts {
  return new JaasParser(tokenize(text, name), name, propertyOf).contexts();
}

const USER_PREFIX = 'user_';

/**
 * Maps the user names of a server section to their passwords.
 * @throws {JaasError}
 */
export function usersOf(modules: readonly LoginModule[]): ReadonlyMap<string, string> {
  const users = new Map<string, string>();
  for (const { options } of modules.map(rejectKerberos)) {
    for (const [name, value] of options) {
      if (name.startsWith(USER_PREFIX)) users.set(name.slice(USER_PREFIX.length), value);
    }
  }
  return users;
}

/**
 * The credentials in a client section.
 * @throws {JaasError}
 */
export function credentialsOf(modules: readonly LoginModule[]): Credentials {
  for (const { options } of modules.map(rejectKerberos)) {
    const [username, password] = [options.get('username'), options.get('password')];
    if (username !== undefined && password !== undefined) return { username, password };
  }
  const [first] = modules;
  if (first === undefined) throw new JaasError('the section has no login module');
  throw new JaasError(`${first.location}: the login module needs username="…" and password="…"`);
}

/**
 * The path in a value of `java.security.auth.login.config`. Java accepts a file URL, and a leading `=` that means "use
 * only this file", which is always the case here.
 */
export const jaasFilePath = (value: string): string => value.replace(/^=/, '').replace(/^file:(\/\/(?=\/))?/, '');

const DIGEST_MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';

/** Any other module, such as Kafka's PlainLoginModule, only holds options: the mechanism is still DIGEST-MD5. */
function rejectKerberos(module: LoginModule): LoginModule {
  if (!module.className.endsWith('.Krb5LoginModule')) return module;
  throw new JaasError(
    `${module.location}: Kerberos (GSSAPI) is not supported. Use ${DIGEST_MODULE} with passwords, or TLS with certificates`,
  );
}

// ---------------------------------------------------------------------------------------------- grammar

interface Token {
  /** A quoted string is a `word` too. */
  readonly kind: 'word' | '{' | '}' | ';' | '=' | 'end';
  readonly text: string;
  readonly line: number;
}

const FLAGS = ['required', 'requisite', 'sufficient', 'optional'];

class JaasParser {
  private readonly tokens: Iterator<Token, never>;
  private readonly name: string;
  private readonly propertyOf: (property: string) => string | undefined;
  private token: Token;

  constructor(tokens: Iterator<Token, never>, name: string, propertyOf: (property: string) => string | undefined) {
    this.tokens = tokens;
    this.name = name;
    this.propertyOf = propertyOf;
    this.token = tokens.next().value;
  }

  contexts(): LoginContexts {
    const contexts = new Map<string, readonly LoginModule[]>();
    while (this.token.kind !== 'end') {
      const { line } = this.token;
      const context = this.expect('word', 'a section name, such as Server');
      if (contexts.has(context)) throw this.error('duplicate section name', line);
      contexts.set(context, this.modules());
    }
    return contexts;
  }

  private modules(): LoginModule[] {
    const modules: LoginModule[] = [];
    this.expect('{', '{ after the section name');
    while (this.token.kind !== '}') modules.push(this.module());
    this.expect('}', '}');
    this.expect(';', "; after the section's closing }");
    return modules;
  }

  private module(): LoginModule {
    const location = `${this.name}, line ${this.token.line}`;
    const className = this.expect('word', `a login module, such as ${DIGEST_MODULE}, or } to close the section`);
    const { line } = this.token;
    const flag = this.expect('word', 'a flag, such as required, after the login module');
    if (!FLAGS.includes(flag.toLowerCase()))
      throw this.error(`the flag after the login module must be one of ${FLAGS.join(', ')}`, line);
    const options = new Map<string, string>();
    while (this.token.kind !== ';') {
      const option = this.expect('word', 'NAME="value", or ; after the last option');
      this.expect('=', '= after the option name');
      options.set(option, this.readExpandedValue());
    }
    this.expect(';', ';');
    return { location, className, options };
  }

  /** Reads an option's value and expands each `${…}`. Double braces are left as they are. */
  private readExpandedValue(): string {
    const { line } = this.token;
    const value = this.expect('word', 'a value after =, preferably in double quotes');
    return value.replace(/\$\{\{.*?\}\}|\$\{([^}]*)\}/gs, (matchedText, property?: string) => {
      if (property === undefined) return matchedText;
      const propertyValue = property === '/' ? '/' : this.propertyOf(property);
      if (propertyValue === undefined) {
        throw this.error(`a value refers to \${NAME}, but that property is not set; pass -DNAME=…`, line);
      }
      return propertyValue;
    });
  }

  private expect(kind: Token['kind'], expected: string): string {
    const { token } = this;
    if (token.kind !== kind) {
      throw this.error(`expected ${expected}${token.kind === 'end' ? ', but the file ends' : ''}`);
    }
    this.token = this.tokens.next().value;
    return token.text;
  }

  private error(message: string, line = this.token.line): JaasError {
    return new JaasError(`${this.name}, line ${line}: ${message}`);
  }
}

// -------------------------------------------------------------------------------------------- tokenizer

const TOKEN =
  /(\s+|\/\/.*|\/\*[\s\S]*?\*\/)|([{};=])|([A-Za-z_$*\u00a0-\uffff][\w$*.\u00a0-\uffff-]*)|"((?:[^"\\\r\n]|\\.)*)"/y;

/** Error messages for characters at which no token matches. */
const HINTS: Readonly<Record<string, string>> = {
  '#': 'comments start with //, not #',
  "'": 'strings need double quotes, not single quotes',
  '"': 'unterminated string; close it on the same line, and write a " inside it as \\"',
  '/': 'a comment must start with // or end with */, and a path must be quoted',
};

function* tokenize(text: string, name: string): Generator<Token, never> {
  const pattern = new RegExp(TOKEN);
  let line = 1;
  for (let position = 0; position < text.length; position = pattern.lastIndex) {
    const match = pattern.exec(text);
    const character = text[position] as string;
    if (match === null) {
      const hint =
        HINTS[character] ??
        'a value must be quoted if it starts with a digit or has characters other than letters, digits and .-_$*';
      throw new JaasError(`${name}, line ${line}: ${hint}`);
    }
    const [matchedText, skipped, punctuation, word, quotedText] = match;
    if (skipped === undefined) {
      if (punctuation !== undefined) yield { kind: punctuation as Token['kind'], text: punctuation, line };
      else yield { kind: 'word', text: word ?? unescapeString(quotedText ?? ''), line };
    }
    line += matchedText.split(/\r\n|\r|\n/).length - 1;
  }
  for (;;) yield { kind: 'end', text: '', line };
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

const unescapeString = (text: string): string =>
  text.replace(/\\([0-3][0-7]{0,2}|[4-7][0-7]?|[\s\S])/g, (_, code: string) =>
    /^[0-7]/.test(code) ? String.fromCharCode(Number.parseInt(code, 8)) : (ESCAPES[code] ?? code),
  );
