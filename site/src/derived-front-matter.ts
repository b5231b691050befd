import { useDoc } from '@docusaurus/plugin-content-docs/client';

/** What front-matter.ts adds to some pages. */
interface DerivedFrontMatter {
  readonly chapter?: string;
  readonly part?: string;
  readonly editor?: string;
  /** The page's ID on the routes. */
  readonly step?: string;
  /** Whether the page is optional reading after that step, and no step itself. */
  readonly isAfterStep?: boolean;
  readonly endsEvening?: boolean;
}

export const useDerivedFrontMatter = (): DerivedFrontMatter => useDoc().frontMatter as DerivedFrontMatter;
