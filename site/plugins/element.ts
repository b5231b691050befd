import type { PhrasingContent, RootContent } from 'mdast';

/**
 * Creates a Markdown AST node that renders as the named element in both .md and .mdx. src/theme/MDXComponents.tsx maps
 * element names to components, except for a capitalized name that the page imports.
 */
export function element(
  name: string,
  properties: Readonly<Record<string, string>>,
  children: RootContent[] = [],
): RootContent & PhrasingContent {
  const node = { type: name, data: { hName: name, hProperties: properties }, children };
  return node as unknown as RootContent & PhrasingContent;
}
