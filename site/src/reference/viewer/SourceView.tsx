/** Draws a source file, with an anchor on each line and a link on each name that is defined elsewhere. */
import Link from '@docusaurus/Link';
import { usePrismTheme } from '@docusaurus/theme-common';
import { Highlight, type RenderProps, type Token } from 'prism-react-renderer';
import type { CSSProperties, ReactNode } from 'react';
import type { SourceLink, SourcePage } from './page-format';
import styles from './viewer.module.css';

export default function SourceView({ path, text, links, related }: SourcePage): ReactNode {
  const theme = usePrismTheme();
  const lines = text.trimEnd().split('\n');
  const linksByLine = lines.map((): SourceLink[] => []);
  for (const link of links) linksByLine[link[0]]?.push(link);
  return (
    <main className={styles.page}>
      <h1>{path}</h1>
      <p className={styles.related}>
        {related.map(({ label, href }) => (
          <Link key={href} to={href}>
            {label}
          </Link>
        ))}
      </p>
      <Highlight theme={theme} code={text.trimEnd()} language={languageOf(path)}>
        {({ tokens, getTokenProps }) => (
          <pre className={styles.source}>
            {tokens.map((line, index) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: the line number identifies the line
              <code key={index} id={`L${index + 1}`} style={indentOf(lines[index] ?? '')}>
                {drawLine(line, linksByLine[index] ?? [], getTokenProps)}
              </code>
            ))}
          </pre>
        )}
      </Highlight>
    </main>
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
