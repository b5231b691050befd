/**
 * The lexer for .jute files. Whitespace only separates tokens. Comments are attached to the token that they document,
 * because the compiler copies them into the generated code.
 *
 * A comment before a token, with no blank line in between, is attached to that token. A trailing comment is attached to
 * the preceding token on its line, as in `int version; // the data version`. All other comments are dropped.
 */
import { JuteError, type Position } from '#05-jute/parsing/jute-error.js';

export const KEYWORDS = [
  'module',
  'class',
  'include',
  'byte',
  'boolean',
  'int',
  'long',
  'float',
  'double',
  'ustring',
  'buffer',
  'vector',
  'map',
] as const;
export type Keyword = (typeof KEYWORDS)[number];

export type Punctuation = '{' | '}' | '<' | '>' | ';' | ',' | '.';

export interface Token {
  readonly kind: Keyword | Punctuation | 'identifier' | 'string' | 'end of file';
  /** The source text of the token. For a string, the text between the quotes. */
  readonly text: string;
  readonly position: Position;
  /** The lines of the leading comment. */
  readonly commentBefore: readonly string[];
  /** The lines of the trailing comment that starts on the token's line. */
  commentAfter: readonly string[];
}

/**
 * @param path the file name to use in error messages
 * @returns the tokens, ending with `end of file`
 * @throws {JuteError} for an invalid character, an unterminated comment, or an unterminated or empty string
 */
export function tokenize(path: string, text: string): Token[] {
  return new Lexer(path, text).run();
}

const PUNCTUATION: ReadonlySet<string> = new Set<Punctuation>(['{', '}', '<', '>', ';', ',', '.']);
const IDENTIFIER = /[A-Za-z][A-Za-z0-9_]*/y;

interface Comment {
  readonly lines: readonly string[];
  readonly firstLine: number;
  readonly lastLine: number;
}

class Lexer {
  private readonly path: string;
  private readonly text: string;
  private readonly tokens: Token[] = [];
  /** The comments seen since the last token. */
  private comments: Comment[] = [];
  private offset = 0;
  private line = 1;
  private lineStart = 0;

  constructor(path: string, text: string) {
    this.path = path;
    // Some Windows editors start a file with a byte order mark.
    this.text = text.replace(/^\ufeff/, '');
  }

  run(): Token[] {
    while (this.offset < this.text.length) this.step();
    this.push('end of file', '', this.currentPosition());
    return this.tokens;
  }

  private step(): void {
    const character = this.text.charAt(this.offset);
    if (character === ' ' || character === '\t' || character === '\r') this.offset++;
    else if (character === '\n') this.newLine();
    else if (this.text.startsWith('//', this.offset)) this.lineComment();
    else if (this.text.startsWith('/*', this.offset)) this.blockComment();
    else if (character === '"') this.string();
    else if (PUNCTUATION.has(character)) {
      const position = this.currentPosition();
      this.offset++;
      this.push(character as Punctuation, character, position);
    } else this.identifierOrKeyword();
  }

  private identifierOrKeyword(): void {
    IDENTIFIER.lastIndex = this.offset;
    const text = IDENTIFIER.exec(this.text)?.[0];
    const position = this.currentPosition();
    if (text === undefined) {
      const quotedCharacter = JSON.stringify(String.fromCodePoint(this.text.codePointAt(this.offset) as number));
      throw new JuteError(
        this.path,
        position,
        `found ${quotedCharacter}, expected a name, a keyword or one of: { } < > ; , . Names consist of ASCII letters, ` +
          'digits and _, and start with a letter. Remove the character or move it into a comment.',
      );
    }
    this.offset += text.length;
    this.push(isKeyword(text) ? text : 'identifier', text, position);
  }

  private string(): void {
    const position = this.currentPosition();
    const end = this.text.indexOf('"', this.offset + 1);
    const endOfLine = this.text.indexOf('\n', this.offset);
    if (end === -1 || (endOfLine !== -1 && endOfLine < end)) {
      throw new JuteError(this.path, position, 'found an unterminated string. Close it with " on the same line.');
    }
    const value = this.text.slice(this.offset + 1, end);
    if (value === '') {
      throw new JuteError(this.path, position, 'found an empty string, expected a file name between the quotes.');
    }
    this.offset = end + 1;
    this.push('string', value, position);
  }

  private lineComment(): void {
    const end = this.text.indexOf('\n', this.offset);
    const stop = end === -1 ? this.text.length : end;
    const line = this.text.slice(this.offset + 2, stop).trim();
    this.comments.push({ lines: [line], firstLine: this.line, lastLine: this.line });
    this.offset = stop;
  }

  private blockComment(): void {
    const position = this.currentPosition();
    const end = this.text.indexOf('*/', this.offset + 2);
    if (end === -1) {
      throw new JuteError(this.path, position, 'found an unterminated comment. Close it with */.');
    }
    const lines = this.text.slice(this.offset + 2, end).split('\n');
    const firstLine = this.line;
    for (
      let offset = this.text.indexOf('\n', this.offset);
      offset !== -1 && offset < end;
      offset = this.text.indexOf('\n', offset + 1)
    ) {
      this.line++;
      this.lineStart = offset + 1;
    }
    this.offset = end + 2;
    // Strip the leading asterisks of a doc comment.
    const stripped = lines.map((line) => line.trim().replace(/^\*+\s?/, ''));
    this.comments.push({ lines: stripped, firstLine, lastLine: this.line });
  }

  private newLine(): void {
    this.offset++;
    this.line++;
    this.lineStart = this.offset;
  }

  private push(kind: Token['kind'], text: string, position: Position): void {
    const previous = this.tokens.at(-1);
    const comments = this.comments;
    this.comments = [];
    // A comment between two tokens on one line belongs to the second: in `int a; /* first */ int b;`, to `int b`.
    if (previous !== undefined && previous.position.line !== position.line) {
      const after = comments.filter((comment) => comment.firstLine === previous.position.line);
      previous.commentAfter = linesOf(after);
      comments.splice(0, after.length);
    }
    this.tokens.push({
      kind,
      text,
      position,
      commentBefore: adjacentComments(comments, position.line),
      commentAfter: [],
    });
  }

  private currentPosition(): Position {
    return { line: this.line, column: this.offset - this.lineStart + 1 };
  }
}

/** Returns the lines of the comments that directly precede the token on `line`, back to the nearest blank line. */
function adjacentComments(comments: readonly Comment[], line: number): string[] {
  let first = comments.length;
  let nextLine = line;
  for (let i = comments.length - 1; i >= 0; i--) {
    const comment = comments[i] as Comment;
    if (comment.lastLine < nextLine - 1) break;
    nextLine = comment.firstLine;
    first = i;
  }
  return linesOf(comments.slice(first));
}

/** Concatenates the comments' lines, without leading or trailing empty lines. */
function linesOf(comments: readonly Comment[]): string[] {
  const lines = comments.flatMap((comment) => comment.lines);
  while (lines[0] === '') lines.shift();
  while (lines.at(-1) === '') lines.pop();
  return lines;
}

function isKeyword(text: string): text is Keyword {
  return (KEYWORDS as readonly string[]).includes(text);
}
