import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import type { ChapterFooterData } from '../../plugins/remark-chapter-footer';
import LongName from './LongName';
import Table from './Table';

interface Props {
  readonly 'data-foot': string;
}

/** The files of a chapter, and where to go on. */
export default function ChapterFooter({ 'data-foot': json }: Props): ReactNode {
  const { files, testCount, facts, labs } = JSON.parse(json) as ChapterFooterData;
  const hasCounterparts = files.some(({ apache }) => apache.length > 0);
  return (
    <>
      <p>
        {labs.map(({ href, number }) => (
          <span key={href}>
            <Link to={href}>Lab {number}</Link> lets you write a part of it.{' '}
          </span>
        ))}
        {facts !== null && (
          <>
            What Apache ZooKeeper does here stands in <Link to={facts.href}>{facts.rows} rows of facts</Link>.{' '}
          </>
        )}
        {testCount > 0 && `Beside the code lie ${testCount} ${testCount === 1 ? 'file' : 'files'} of tests.`}
      </p>
      {files.length > 0 && (
        <Table>
          <thead>
            <tr>
              <th>File</th>
              <th>What it is</th>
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
                        <LongName name={apacheName} />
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

/** What stands between backticks is code. */
const renderInlineCode = (text: string): ReactNode[] =>
  // biome-ignore lint/suspicious/noArrayIndexKey: the pieces of one text never change places
  text.split('`').map((piece, index) => (index % 2 === 0 ? piece : <code key={index}>{piece}</code>));
