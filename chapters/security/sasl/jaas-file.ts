/**
 * The file in which Java programs have who logs in, and how: users and passwords of a server, or those of a client.
 *
 *     Server {
 *       org.apache.zookeeper.server.auth.DigestLoginModule required
 *       user_bob="secret"
 *       user_alice="${alice.password}";   // stands for what -Dalice.password=… says
 *     };
 *
 * Java reads it so: a word that has other characters than letters, digits and `.-_$*`, or that does not begin with a letter,
 * `_`, `$` or `*`, has to be in quotes; a backslash in quotes begins an escape, as in Java itself.
 *
 * An error says in which line something is wrong, and never what stands there: it may be a password.
 *
 * @apache server.auth.DigestLoginModule
 */
import type { Credentials } from '#security/sasl/digest-md5.js';

/** What is wrong with a file, where, and how to mend it. */
export class JaasError extends Error {
  override readonly name = 'JaasError';
}

export interface LoginModule {
  /** What errors call it: `jaas.conf, line 3`. */
  readonly location: string;
  readonly className: string;
  readonly options: ReadonlyMap<string, string>;
}

/** The sections of a file, by their names. */
export type LoginContexts = ReadonlyMap<string, readonly LoginModule[]>;

/**
 * @param name what errors call the file
 * @param propertyOf what stands for `${name}` in a value; undefined: there is no such property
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

/** Who may log in, and with which passwords. @throws {JaasError} */
export function usersOf(modules: readonly LoginModule[]): ReadonlyMap<string, string> {
  const users = new Map<string, string>();
  for (const { options } of modules.map(requireDigest)) {
    for (const [name, value] of options) {
      if (name.startsWith(USER_PREFIX)) users.set(name.slice(USER_PREFIX.length), value);
    }
  }
  return users;
}

/** As whom to log in. @throws {JaasError} */
export function credentialsOf(modules: readonly LoginModule[]): Credentials {
  for (const { options, location } of modules.map(requireDigest)) {
    const [username, password] = [options.get('username'), options.get('password')];
    if (username !== undefined && password !== undefined) return { username, password };
    throw new JaasError(`${location}: who logs in needs username="…" and password="…"`);
  }
  throw new JaasError('a section without a login module says nothing');
}

const DIGEST_MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';

function requireDigest(module: LoginModule): LoginModule {
  if (module.className === DIGEST_MODULE) return module;
  const isKerberos = module.className.endsWith('.Krb5LoginModule');
  throw new JaasError(
    isKerberos
      ? `${module.location}: Kerberos (GSSAPI) is not spoken here. Use ${DIGEST_MODULE} with passwords, or TLS with certificates`
      : `${module.location}: the only login module that there is here is ${DIGEST_MODULE}`,
  );
}

// ---------------------------------------------------------------------------------------------- grammar

interface Token {
  /** `word` is also what was in quotes. */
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
      const context = this.expect('word', 'the name of a section, such as Server');
      if (contexts.has(context)) throw this.error('there is another section of this name before', line);
      contexts.set(context, this.modules());
    }
    return contexts;
  }

  private modules(): LoginModule[] {
    const modules: LoginModule[] = [];
    this.expect('{', '{ behind the name of a section');
    while (this.token.kind !== '}') modules.push(this.module());
    this.expect('}', '}');
    this.expect(';', '; behind the } of a section');
    return modules;
  }

  private module(): LoginModule {
    const location = `${this.name}, line ${this.token.line}`;
    const className = this.expect('word', `a login module, such as ${DIGEST_MODULE}, or } at the end of the section`);
    const { line } = this.token;
    const flag = this.expect('word', 'required behind the login module');
    if (!FLAGS.includes(flag.toLowerCase())) throw this.error(`behind a login module stands ${FLAGS.join(', ')}`, line);
    const options = new Map<string, string>();
    while (this.token.kind !== ';') {
      const option = this.expect('word', 'NAME="value", or ; at the end of the options');
      this.expect('=', '= behind the name of an option');
      options.set(option, this.readExpandedValue());
    }
    this.expect(';', ';');
    return { location, className, options };
  }

  /** The value of an option, with what its `${…}` stand for. Double braces mean nothing. */
  private readExpandedValue(): string {
    const { line } = this.token;
    const value = this.expect('word', 'a value behind =, best in quotes');
    return value.replace(/\$\{\{.*?\}\}|\$\{([^}]*)\}/gs, (matchedText, property?: string) => {
      if (property === undefined) return matchedText;
      const propertyValue = property === '/' ? '/' : this.propertyOf(property);
      if (propertyValue === undefined) {
        throw this.error(`a value has \${NAME} in it, which stands for -DNAME=…, and there is none`, line);
      }
      return propertyValue;
    });
  }

  private expect(kind: Token['kind'], expected: string): string {
    const { token } = this;
    if (token.kind !== kind) {
      throw this.error(
        `${token.kind === 'end' ? 'the file ends' : 'something else stands'} where there must be ${expected}`,
      );
    }
    this.token = this.tokens.next().value;
    return token.text;
  }

  private error(message: string, line = this.token.line): JaasError {
    return new JaasError(`${this.name}, line ${line}: ${message}`);
  }
}

// ------------------------------------------------------------------------------------------------ words

const TOKEN =
  /(\s+|\/\/.*|\/\*[\s\S]*?\*\/)|([{};=])|([A-Za-z_$*\u00a0-\uffff][\w$*.\u00a0-\uffff-]*)|"((?:[^"\\\r\n]|\\.)*)"/y;

/** How to mend what begins no word. */
const HINTS: Readonly<Record<string, string>> = {
  '#': 'a comment begins with //, not with #',
  "'": 'a text has double quotes around it, not single ones',
  '"': 'a text in quotes ends in another line, or not at all; " in it is written \\"',
  '/': 'a comment begins with // or ends with */, and a path has to be in quotes',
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
        'what has characters other than letters, digits and .-_$*, or begins with a digit, has to be in quotes';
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
