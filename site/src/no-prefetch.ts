/**
 * Replaces Docusaurus's prefetching (see plugins/webpack.ts), which downloads the page behind every visible link: beside
 * the sidebar, most of the book. A page still starts to load when the reader points at its link or touches it.
 */
export default async function prefetch(): Promise<void> {}
