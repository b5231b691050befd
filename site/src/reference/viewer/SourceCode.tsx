/** Highlights a source file, and draws the lines that its child asks for, with their numbers. */
import Link from '@docusaurus/Link';
import { usePrismTheme } from '@docusaurus/theme-common';
import clsx from 'clsx';
import { Highlight, type RenderProps, type Token } from 'prism-react-renderer';
import type { ComponentProps, CSSProperties, ReactNode } from 'react';
import { mayWrapBetween } from '../../code-wrap';
import type { SourceLink } from './page-format';
import styles from './viewer.module.css';

/**
 * @param line counts from one
 * @param props their children follow the code
 */
export type DrawLine = (line: number, props?: ComponentProps<'code'> & { readonly 'data-named'?: string }) => ReactNode;

interface Props {
  readonly path: string;
  readonly text: string;
  readonly links?: readonly SourceLink[];
  readonly className?: string;
  readonly children: (draw: DrawLine, lineCount: number) => ReactNode;
}

export default function SourceCode({ path, text, links = [], className, children }: Props): ReactNode {
  const theme = usePrismTheme();
  const lines = text.trimEnd().split('\n');
  const linksByLine = lines.map((): SourceLink[] => []);
  for (const link of links) linksByLine[link[0]]?.push(link);
  return (
    <Highlight theme={theme} code={text.trimEnd()} language={languageOf(path)}>
      {({ tokens, getTokenProps }) => {
        const draw: DrawLine = (line, props) => (
          <code key={line} {...props} data-line={line} style={indentOf(lines[line - 1] ?? '')}>
            {drawLine(tokens[line - 1] ?? [], linksByLine[line - 1] ?? [], getTokenProps)}
            {props?.children}
          </code>
        );
        return <pre className={clsx(styles.source, className)}>{children(draw, lines.length)}</pre>;
      }}
    </Highlight>
  );
}

/** Prism knows most languages by their extension, and leaves the others plain. */
const languageOf = (path: string): string => path.slice(path.lastIndexOf('.') + 1);

/** A line that wraps continues below its own first character. */
const indentOf = (line: string): CSSProperties => ({ '--indent': line.search(/\S|$/) }) as CSSProperties;

/** Cuts the tokens where a link begins or ends, because one token can hold several names. */
function drawLine(
  tokens: readonly Token[],
  links: readonly SourceLink[],
  propsOf: RenderProps['getTokenProps'],
): ReactNode[] {
  const edges = links.flatMap(([, column, length]) => [column, column + length]);
  const line = tokens.map(({ content }) => content).join('');
  const pieces: ReactNode[] = [];
  let start = 0;
  for (const token of tokens) {
    const end = start + token.content.length;
    let from = start;
    for (const to of [...edges.filter((edge) => start < edge && edge < end), end]) {
      const { style, children } = propsOf({
        token: { ...token, content: token.content.slice(from - start, to - start) },
      });
      const href = links.find(([, column, length]) => column <= from && from < column + length)?.[3];
      const piece = (
        <span key={pieces.length} style={style}>
          {children}
          {mayWrapBetween(children, line[to]) && <wbr />}
        </span>
      );
      pieces.push(
        href === undefined || from === to ? (
          piece
        ) : (
          <Link key={pieces.length} to={href}>
            {piece}
          </Link>
        ),
      );
      from = to;
    }
    start = end;
  }
  return pieces;
}
