/** Below a chapter or a lab, the links follow the reader's route instead of the sidebar. */
import { useDoc } from '@docusaurus/plugin-content-docs/client';
import NextStep from '@site/src/routes/NextStep';
import Paginator from '@theme-original/DocItem/Paginator';
import type { ReactNode } from 'react';

export default function DocItemPaginator(): ReactNode {
  const { step } = useDoc().frontMatter as Record<string, unknown>;
  return typeof step === 'string' ? <NextStep stepId={step} fallback={<Paginator />} /> : <Paginator />;
}
