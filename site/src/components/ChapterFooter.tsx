import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import type { ChapterFooterData } from '../../plugins/remark-chapter-footer';
import { ApacheName } from './apache';
import LongName from './LongName';
import Table from './Table';

interface Props {
  readonly 'data-foot': string;
}

/** Lists a chapter's files, with a link to its facts. */
export default function ChapterFooter({ 'data-foot': json }: Props): ReactNode {
  const { files, facts } = JSON.parse(json) as ChapterFooterData;
  const hasCounterparts = files.some(({ apache }) => apache.length > 0);
  return (
    <>
      {facts !== null && (
        <p>
          Apache ZooKeeper's behavior is documented in <Link to={facts.href}>{facts.rows} facts</Link>.
        </p>
      )}
      {files.length > 0 && (
        <Table>
          <thead>
            <tr>
              <th>File</th>
              <th>Description</th>
              {hasCounterparts && <th>In Apache ZooKeeper</th>}
            </tr>
          </thead>
          <tbody>
            {files.map(({ name, href, api, summary, apache }) => (
              <tr key={name}>
                <td>
                  <Link to={api ?? href}>
                    <LongName name={name} />
                  </Link>
                </td>
                <td>{renderInlineCode(summary)}</td>
                {hasCounterparts && (
                  <td>
                    {apache.map((apacheName) => (
                      <div key={apacheName}>
                        <ApacheName name={apacheName} />
                      </div>
                    ))}
                  </td>
                )}
              </tr>
            ))}
          </tbody>
        </Table>
      )}
    </>
  );
}

/** Renders text between backticks as code. */
const renderInlineCode = (text: string): ReactNode[] =>
  // biome-ignore lint/suspicious/noArrayIndexKey: the pieces are never reordered
  text.split('`').map((piece, index) => (index % 2 === 0 ? piece : <code key={index}>{piece}</code>));
