/**
 * The error type for invalid .jute files. Messages start with `file:line:column:`, which editors and terminals
 * recognize, and then say what was found, what was expected and how to fix it.
 */

/** A source position. Lines and columns start at 1, and columns count UTF-16 code units. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

export class JuteError extends Error {
  override readonly name = 'JuteError';
  readonly path: string;
  readonly position: Position;
  constructor(path: string, position: Position, problem: string) {
    super(`${path}:${position.line}:${position.column}: ${problem}`);
    this.path = path;
    this.position = position;
  }
}
