/** Below a chapter or a lab, the links follow the reader's route instead of the sidebar. The evening is one step. */
import { useDoc } from '@docusaurus/plugin-content-docs/client';
import { useDerivedFrontMatter } from '@site/src/derived-front-matter';
import NextStep from '@site/src/routes/NextStep';
import { EVENING } from '@site/src/routes/steps';
import DocPaginator from '@theme/DocPaginator';
import type { ReactNode } from 'react';

const FIRST_LAB = { title: 'Lab 00, in your browser', permalink: '/labs/00-introduction/editor' };

export default function DocItemPaginator(): ReactNode {
  const { step, isAfterStep = false, endsEvening } = useDerivedFrontMatter();
  const { previous, next } = useDoc().metadata;
  const links = <DocPaginator className="docusaurus-mt-lg" previous={previous} next={endsEvening ? FIRST_LAB : next} />;
  if (!step || (step === EVENING && !endsEvening)) return links;
  return <NextStep stepId={step} isAfterStep={isAfterStep} fallback={links} />;
}
