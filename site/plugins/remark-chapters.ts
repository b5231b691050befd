/** "Chapter 12" in the text is a link, and so is each number of "chapters 14 to 19 and 29". */
import type { Root } from 'mdast';
import type { VFile } from 'vfile';
import { chapterOf, chapters, chapterUrl, projectPath } from '../book';
import { replaceInText } from './replace-in-text';

const NUMBER = /\bchapter\s+\d\d\b|(?<=\bchapters\s(?:\d\d|,|and|or|to|\s)*)\b\d\d\b/gi;
const NOT_IN = new Set(['link', 'linkReference', 'heading']);

export default function remarkChapters() {
  return (tree: Root, page: VFile): void => {
    const path = projectPath(page.path);
    const own = chapterOf(path);
    replaceInText(tree, NUMBER, NOT_IN, ([words], { position }) => {
      const number = words.slice(-2);
      const chapter = chapters.find((one) => one.number === number);
      if (chapter === undefined)
        throw new Error(`${path}, line ${position?.start.line}: there is no chapter ${number}`);
      if (chapter === own) return null;
      return { type: 'link', url: chapterUrl(chapter.folder), children: [{ type: 'text', value: words }] };
    });
  };
}
