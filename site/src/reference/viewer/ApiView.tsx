/** Draws an API page with the components of the book's pages, so that its links, listings and tables behave as theirs do. */
import type { PropSidebar } from '@docusaurus/plugin-content-docs';
import { DocsSidebarProvider } from '@docusaurus/plugin-content-docs/client';
import CodeBlock from '@theme/CodeBlock';
import DocRootLayout from '@theme/DocRoot/Layout';
import MDXComponents from '@theme/MDXComponents';
import TOC from '@theme/TOC';
import TOCCollapsible from '@theme/TOCCollapsible';
import { createElement, type ElementType, type ReactNode, useMemo } from 'react';
import { useData } from '../../use-data';
import FileLinks from './FileLinks';
import { API_SIDEBAR, type ApiPage } from './page-format';
import styles from './viewer.module.css';

const components = MDXComponents as unknown as Readonly<Record<string, ElementType>>;

export default function ApiView({ html, related, apache }: ApiPage): ReactNode {
  const sidebar = useData<PropSidebar>(API_SIDEBAR);
  const { content, toc } = useMemo(() => {
    const { body } = new DOMParser().parseFromString(html, 'text/html');
    const headings = Array.from(body.querySelectorAll('h2, h3'));
    return {
      content: createElement('div', { className: 'theme-doc-markdown markdown' }, ...childrenOf(body)),
      toc: headings.map(({ id, innerHTML, localName }) => ({ id, value: innerHTML, level: Number(localName[1]) })),
    };
  }, [html]);
  return (
    <DocsSidebarProvider name="api" items={typeof sidebar === 'string' ? [] : sidebar}>
      <DocRootLayout>
        <div key={html} className="row">
          <article className={`col ${styles.article}`}>
            <FileLinks related={related} apache={apache} />
            {toc.length > 0 && <TOCCollapsible toc={toc} className={styles.phoneContents} />}
            {content}
          </article>
          <div className="col col--3">
            <TOC toc={toc} className="theme-doc-toc-desktop" />
          </div>
        </div>
      </DocRootLayout>
    </DocsSidebarProvider>
  );
}

/** React allows no text, not even white space, between the rows and cells of a table. */
const childrenOf = (parent: Element): ReactNode[] =>
  Array.from(parent.matches('table, thead, tbody, tr') ? parent.children : parent.childNodes, toReact);

function toReact(node: Node): ReactNode {
  if (!(node instanceof Element)) return node.textContent;
  if (node.localName === 'pre')
    return <CodeBlock className={node.firstElementChild?.className}>{node.textContent}</CodeBlock>;
  const props = Object.fromEntries(Array.from(node.attributes, ({ name, value }) => [name, value]));
  return createElement(components[node.localName] ?? node.localName, props, ...childrenOf(node));
}
