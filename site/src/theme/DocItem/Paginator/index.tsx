/** Below a chapter or a lab, the links follow the reader's route instead of the sidebar. */
import { useDerivedFrontMatter } from '@site/src/derived-front-matter';
import NextStep from '@site/src/routes/NextStep';
import Paginator from '@theme-original/DocItem/Paginator';
import type { ReactNode } from 'react';

export default function DocItemPaginator(): ReactNode {
  const { step, isAfterStep = false } = useDerivedFrontMatter();
  return step ? <NextStep stepId={step} isAfterStep={isAfterStep} fallback={<Paginator />} /> : <Paginator />;
}
