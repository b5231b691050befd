/** Shows the chapter number and part above each chapter. */
import { useDoc } from '@docusaurus/plugin-content-docs/client';
import Content from '@theme-original/DocItem/Content';
import type { ComponentProps, ReactNode } from 'react';

type Props = ComponentProps<typeof Content>;

export default function DocItemContent(props: Props): ReactNode {
  const { frontMatter } = useDoc();
  const { chapter, part } = frontMatter as Record<string, unknown>;
  return (
    <>
      {typeof chapter === 'string' && (
        <p className="eyebrow">
          Chapter {chapter} · {String(part)}
        </p>
      )}
      <Content {...props} />
    </>
  );
}
