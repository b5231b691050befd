/** Type declarations for the search plugin's browser modules, which ship without any. */
declare module '@easyops-cn/docusaurus-search-local/dist/client/*';

declare module 'lunr' {
  /** Keyed by name, because a saved index refers to its query pipeline's functions by name. */
  const Pipeline: { readonly registeredFunctions: Record<string, (word: unknown) => unknown> };
}
