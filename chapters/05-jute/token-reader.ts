/**
 * A cursor over the tokens of one .jute file, with one token of lookahead. It also builds the syntax errors, which give
 * the position, what was found, what was expected and how to fix it.
 */

import { KEYWORDS, type Token, tokenize } from '#05-jute/lexer.js';
import { JuteError, type Position } from '#05-jute/parsing/jute-error.js';

export class TokenReader {
  readonly path: string;
  private readonly tokens: readonly Token[];
  private next = 0;

  /**
   * @param path the file name to use in error messages
   * @throws {JuteError} if the text cannot be tokenized
   */
  constructor(path: string, text: string) {
    this.path = path;
    this.tokens = tokenize(path, text);
  }

  /** Returns the next token without consuming it. At the end of the file, it always returns `end of file`. */
  peek(): Token {
    return this.tokens[this.next] as Token;
  }

  /**
   * Consumes the next token, which must be of the given kind.
   * @param hint added to the error message, such as `The syntax of a vector is: vector<type>`
   * @throws {JuteError} if the token is of another kind
   */
  expect(kind: Token['kind'], hint: string): Token {
    const token = this.peek();
    if (token.kind !== kind) throw this.unexpected(token, kind === 'identifier' ? 'a name' : describeKind(kind), hint);
    if (kind !== 'end of file') this.next++;
    return token;
  }

  /** Consumes a name that may contain dots, such as `org.apache.zookeeper`. */
  expectDottedName(hint: string): string {
    let name = this.expect('identifier', hint).text;
    while (this.peek().kind === '.') {
      this.expect('.', '');
      name += `.${this.expect('identifier', 'A dot must be followed by a name, as in org.apache.zookeeper').text}`;
    }
    return name;
  }

  /** Creates the error for an unexpected token. @param expected what is valid here, such as `a type` */
  unexpected(token: Token, expected: string, hint: string): JuteError {
    const isReserved = expected === 'a name' && (KEYWORDS as readonly string[]).includes(token.kind);
    const reserved = isReserved ? ` '${token.text}' is a keyword, so choose another name.` : '';
    return this.error(token, `found ${describeToken(token)}, expected ${expected}. ${hint}${reserved}`.trim());
  }

  /** @param at the token or syntax tree node at which to report the error */
  error(at: { readonly position: Position }, problem: string): JuteError {
    return new JuteError(this.path, at.position, problem);
  }

  /** Returns the name of the class being parsed, or null before the first class. */
  currentClassName(): string | null {
    const consumed = this.tokens.slice(0, this.next);
    const last = consumed.findLastIndex((token) => token.kind === 'class');
    return last === -1 ? null : (this.tokens[last + 1]?.text ?? null);
  }

  /** Returns the line of a later declaration of class `name`, or null if there is none. */
  findLaterClassLine(name: string): number | null {
    const index = this.tokens.findIndex(
      (token, i) => i >= this.next && token.kind === 'class' && this.tokens[i + 1]?.text === name,
    );
    return this.tokens[index]?.position.line ?? null;
  }
}

/** Describes a token for an error message. */
export function describeToken(token: Token): string {
  if (token.kind === 'end of file') return 'the end of the file';
  return token.kind === 'string' ? `"${token.text}"` : `'${token.text}'`;
}

function describeKind(kind: Token['kind']): string {
  return kind === 'string' ? 'a quoted file name' : `'${kind}'`;
}
