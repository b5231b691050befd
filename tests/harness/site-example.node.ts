/** Extracts the examples from the page "Use it in your tests", so that tests run them exactly as shown. */
import { readFileSync } from 'node:fs';

/** @param title the title of the example's code block */
export function siteExample(title: string): string {
  const page = readFileSync(new URL('../../site/use-it-in-your-tests.md', import.meta.url), 'utf8');
  const [, text] = page.split(` title="${title}"\n`)[1]?.match(/^([\s\S]*?)```/) ?? [];
  if (text === undefined) throw new Error(`the page has no example named ${title}`);
  return text;
}
