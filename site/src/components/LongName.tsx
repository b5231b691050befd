import { Fragment, type ReactNode } from 'react';

interface Props {
  readonly name: string;
  readonly className?: string;
}

/**
 * Break after punctuation that follows a word, at camelCase boundaries and around flags, but not before ".ts".
 * A lookbehind would stop the main script, and with it every page, in Safari before 16.4.
 */
const PIECES = /--\w[\w-]*(?=\s|$)|.*?(?:\w[.#/:;,|=_](?!ts$)|[a-z](?=[A-Z])|\s(?=--\w)|.$)/gs;

/** Renders a long identifier or command that wraps only at word boundaries. */
export default function LongName({ name, className }: Props): ReactNode {
  const pieces = name.match(PIECES) ?? [];
  return (
    <code className={className}>
      {pieces.map((piece, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: the pieces are never reordered
        <Fragment key={index}>
          {index > 0 && <wbr />}
          {piece.startsWith('--') ? <span className="flag">{piece}</span> : piece}
        </Fragment>
      ))}
    </code>
  );
}
