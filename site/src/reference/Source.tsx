import { usePrismTheme } from '@docusaurus/theme-common';
import useBrokenLinks from '@docusaurus/useBrokenLinks';
import useIsBrowser from '@docusaurus/useIsBrowser';
import Layout from '@theme/Layout';
import { Highlight } from 'prism-react-renderer';
import type { ReactNode } from 'react';
import type { SourceData } from '../../plugins/sources';
import styles from './source.module.css';

export default function Source({ data: { path, text } }: { readonly data: SourceData }): ReactNode {
  return (
    <Layout title={path} description={`The source of ${path}`}>
      <main className={styles.page}>
        <h1>{path}</h1>
        <Lines text={text.trimEnd()} language={languageOf(path)} />
      </main>
    </Layout>
  );
}

/** Prism knows most languages by their extension, and leaves the others plain. */
const languageOf = (path: string): string => path.slice(path.lastIndexOf('.') + 1);

/** Renders the source with an anchor on each line. */
function Lines({ text, language }: { readonly text: string; readonly language: string }): ReactNode {
  const { collectAnchor } = useBrokenLinks();
  const isBrowser = useIsBrowser();
  const theme = usePrismTheme();
  const lines = text.split('\n');
  for (const index of lines.keys()) collectAnchor(`L${index + 1}`);
  return (
    <Highlight theme={theme} code={text} language={language}>
      {({ tokens, getTokenProps }) => (
        <pre className={styles.source}>
          {tokens.map((line, index) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: the line number identifies the line
            <code key={index} id={`L${index + 1}`}>
              {isBrowser
                ? // biome-ignore lint/suspicious/noArrayIndexKey: tokens are never reordered
                  line.map((token, at) => <span key={at} {...getTokenProps({ token })} />)
                : // Skip highlighting on the server, where it would dominate the page size.
                  lines[index] || '\n'}
            </code>
          ))}
        </pre>
      )}
    </Highlight>
  );
}
