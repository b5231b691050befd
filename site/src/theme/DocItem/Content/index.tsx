/**
 * Shows the reader's route above a chapter or a lab. A chapter also gets its number, its part and the switch for lab
 * answers, and a lab gets the link to its editor.
 */
import Link from '@docusaurus/Link';
import { useDoc } from '@docusaurus/plugin-content-docs/client';
import HideAnswers from '@site/src/components/HideAnswers';
import RouteStatus from '@site/src/routes/RouteStatus';
import { useProgress } from '@site/src/routes/use-progress';
import Content from '@theme-original/DocItem/Content';
import type { ComponentProps, ReactNode } from 'react';
import { type MovedSections, useMovedSections } from './use-moved-sections';

type Props = ComponentProps<typeof Content>;

/** What front-matter.ts adds to some pages. */
interface Derived {
  readonly chapter?: string;
  readonly part?: string;
  readonly editor?: string;
  readonly step?: string;
  readonly movedSections?: MovedSections;
}

export default function DocItemContent(props: Props): ReactNode {
  const { chapter, part, editor, step, movedSections = {} } = useDoc().frontMatter as Derived;
  const { chosen } = useProgress();
  useMovedSections(movedSections);
  return (
    <>
      {step && chosen && <RouteStatus route={chosen} stepId={step} />}
      {chapter && (
        <div className="chapter-header">
          <p className="eyebrow">
            Chapter {chapter} · {part}
          </p>
          <HideAnswers />
        </div>
      )}
      {editor && (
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
