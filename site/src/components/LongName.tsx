import { Fragment, type ReactNode } from 'react';

interface Props {
  readonly name: string;
  readonly className?: string;
}

/** Behind a sign that has a word before it, before a word inside a name, and around a flag. ".ts" stays with its name. */
const BREAK_POINTS = /(?<=\w[.#/:;,|=_])(?!ts$)|(?<=[a-z])(?=[A-Z])|(?<=\s)(?=--\w)|(?<=\s--[\w-]+)(?=\s|$)/;

/** A long name, or a command, that may go on in a second line, but only where one of its words ends. */
export default function LongName({ name, className }: Props): ReactNode {
  const pieces = name.split(BREAK_POINTS);
  return (
    <code className={className}>
      {pieces.map((piece, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: the pieces of one name never change places
        <Fragment key={index}>
          {index > 0 && <wbr />}
          {piece.startsWith('--') ? <span className="flag">{piece}</span> : piece}
        </Fragment>
      ))}
    </code>
  );
}
