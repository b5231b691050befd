/** Turns "Chapter 12", and each number in "chapters 14 to 19 and 29", into a link. */
import type { Root } from 'mdast';
import type { VFile } from 'vfile';
import { chapterOf, chapters, chapterUrl, projectPath } from '../book';
import { replaceInText } from './replace-in-text';

const CHAPTER_REFERENCE = /\bchapter\s+\d\d\b|(?<=\bchapters\s(?:\d\d|,|and|or|to|\s)*)\b\d\d\b/gi;
const SKIPPED_NODE_TYPES = new Set(['link', 'linkReference', 'heading']);

export default function remarkChapters() {
  return (tree: Root, page: VFile): void => {
    const path = projectPath(page.path);
    const currentChapter = chapterOf(path);
    replaceInText(tree, CHAPTER_REFERENCE, SKIPPED_NODE_TYPES, ([matchedText], { position }) => {
      const number = matchedText.slice(-2);
      const chapter = chapters.find((candidate) => candidate.number === number);
      if (chapter === undefined) throw new Error(`${path}, line ${position?.start.line}: unknown chapter ${number}`);
      if (chapter === currentChapter) return null;
      return { type: 'link', url: chapterUrl(chapter.folder), children: [{ type: 'text', value: matchedText }] };
    });
  };
}
