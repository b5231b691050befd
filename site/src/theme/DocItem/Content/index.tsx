/** Shows the number, the part and the switch for lab answers above a chapter, and the link to its editor above a lab. */
import Link from '@docusaurus/Link';
import { useDoc } from '@docusaurus/plugin-content-docs/client';
import HideAnswers from '@site/src/components/HideAnswers';
import Content from '@theme-original/DocItem/Content';
import type { ComponentProps, ReactNode } from 'react';

type Props = ComponentProps<typeof Content>;

export default function DocItemContent(props: Props): ReactNode {
  const { frontMatter } = useDoc();
  const { chapter, part, editor } = frontMatter as Record<string, unknown>;
  return (
    <>
      {typeof chapter === 'string' && (
        <div className="chapter-header">
          <p className="eyebrow">
            Chapter {chapter} · {String(part)}
          </p>
          <HideAnswers />
        </div>
      )}
      {typeof editor === 'string' && (
        <div className="chapter-header">
          <p className="eyebrow">Nothing to install</p>
          <Link className="button button--primary" to={editor}>
            Do this lab in your browser
          </Link>
        </div>
      )}
      <Content {...props} />
    </>
  );
}
