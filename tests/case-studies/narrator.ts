/** Formats the story of a run for a terminal with 80 columns. */
import { wrap } from '#runtime/fit-text.js';
import { formatTable } from '#runtime/table.js';

const WIDTH = 80;

export class Narrator {
  /** Called where the reader may want to look at the running programs. */
  readonly pause: (hint: string) => Promise<void>;
  private readonly print: (text: string) => void;

  constructor(print: (text: string) => void, pause: (hint: string) => Promise<void> = async () => {}) {
    this.print = print;
    this.pause = pause;
  }

  heading(title: string): void {
    this.print(`\n${title}\n${'='.repeat(title.length)}`);
  }

  paragraph(...sentences: readonly string[]): void {
    this.print(`\n${wrap(sentences.join(' '), WIDTH, false).join('\n')}`);
  }

  /** @param rows the first is the header */
  table(rows: readonly (readonly string[])[]): void {
    this.print(`\n${formatTable(rows, { indent: '  ' }).join('\n')}`);
  }
}

/** @param watches by process, each as its kind and its path */
export function watchTable(watches: ReadonlyMap<string, readonly string[]>): string[][] {
  const names = [...watches.keys()].sort();
  const rows = [...new Set([...watches.values()].flat())].map((watch) => {
    const [kind = '', ...path] = watch.split(' ');
    return [path.join(' '), kind, names.filter((name) => watches.get(name)?.includes(watch)).join(' ')];
  });
  return [['Watched znode', 'Watch', 'Set by'], ...rows.sort()];
}
