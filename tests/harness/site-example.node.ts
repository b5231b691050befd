/** Extracts the examples from the page "Use it in your tests", so that tests run them exactly as shown. */
import { siteText } from '#tests/harness/chapter-text.node.js';

/** @param title the title of the example's code block */
export function siteExample(title: string): string {
  const page = siteText('use-it-in-your-tests.md').source;
  const [, text] = page.split(` title="${title}"\n`)[1]?.match(/^([\s\S]*?)```/) ?? [];
  if (text === undefined) throw new Error(`the page has no example named ${title}`);
  return text;
}
