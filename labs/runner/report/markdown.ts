/** Our texts, written in Markdown, as a terminal shows them: as wide as it is, and without most of the signs. */
import { type Theme, wrap } from './theme.js';

export function renderMarkdown(text: string, theme: Theme): string[] {
  const lines: string[] = [];
  for (const block of parseBlocks(text)) {
    if (block.kind === 'as it is') lines.push(...block.lines);
    else if (block.kind === 'heading') lines.push(theme.bold(block.text));
    else lines.push(...applyBold(wrapHanging(block.marker, block.text, theme.terminal.width), theme));
  }
  return lines;
}

type Block =
  /** Code, tables, and empty lines. */
  | { readonly kind: 'as it is'; readonly lines: string[] }
  | { readonly kind: 'heading'; readonly text: string }
  /** `mark` is what stands before the first line: nothing, or `- `. */
  | { readonly kind: 'text'; readonly marker: string; text: string };

function parseBlocks(text: string): Block[] {
  const blocks: Block[] = [];
  let isFenced = false;
  for (const line of text.trimEnd().split('\n')) {
    const last = blocks.at(-1);
    const isFence = line.startsWith('```');
    if (isFence) isFenced = !isFenced;
    const heading = /^#+ (.*)$/.exec(line);
    const item = /^( *(?:[-*]|\d+\.) )(.*)$/.exec(line);
    if (isFence) continue;
    if (isFenced) blocks.push({ kind: 'as it is', lines: [`    ${line}`] });
    else if (heading) blocks.push({ kind: 'heading', text: heading[1] as string });
    else if (item) blocks.push({ kind: 'text', marker: item[1] as string, text: item[2] as string });
    else if (line.trim() === '' || line.startsWith('|')) blocks.push({ kind: 'as it is', lines: [line] });
    else if (last?.kind === 'text') last.text += ` ${line.trim()}`;
    else if (line.startsWith('    ')) blocks.push({ kind: 'as it is', lines: [line] });
    else blocks.push({ kind: 'text', marker: '', text: line.trim() });
  }
  return blocks;
}

/** What follows the first line of a list's item stands under its text. */
function wrapHanging(marker: string, text: string, width: number): string[] {
  const plain = text.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1');
  return wrap(plain, width - marker.length).map(
    (line, index) => (index === 0 ? marker : ' '.repeat(marker.length)) + line,
  );
}

/** What stands between two `**`, also when that is on several lines. */
function applyBold(lines: readonly string[], theme: Theme): string[] {
  let isBold = false;
  return lines.map((line) =>
    line
      .split('**')
      .map((part, index) => {
        if (index > 0) isBold = !isBold;
        return isBold && part !== '' ? theme.bold(part) : part;
      })
      .join(''),
  );
}
