/** Turns "Chapter 12", and each number in "chapters 14 to 19 and 29", into a link. */
import type { Root } from 'mdast';
import type { VFile } from 'vfile';
import { type Chapter, chapterOf, chapters, chapterUrl, projectPath } from '../book';
import { atLocation } from './citation';
import { replaceInText } from './replace-in-text';

export const CHAPTER_REFERENCE: RegExp = /\bchapter\s+\d\d\b|(?<=\bchapters\s(?:\d\d|,|and|or|to|\s)*)\b\d\d\b/gi;
const SKIPPED_NODE_TYPES = new Set(['link', 'linkReference', 'heading']);

export default function remarkChapters() {
  return (tree: Root, page: VFile): void => {
    const currentChapter = chapterOf(projectPath(page.path));
    replaceInText(tree, CHAPTER_REFERENCE, SKIPPED_NODE_TYPES, ([matchedText], text) => {
      const chapter = atLocation(page, text, () => referencedChapter(matchedText));
      if (chapter === currentChapter) return null;
      return { type: 'link', url: chapterUrl(chapter.folder), children: [{ type: 'text', value: matchedText }] };
    });
  };
}

/** @param reference a match of `CHAPTER_REFERENCE` */
export function referencedChapter(reference: string): Chapter {
  const number = reference.slice(-2);
  const chapter = chapters.find((candidate) => candidate.number === number);
  if (chapter === undefined) throw new Error(`unknown chapter ${number}`);
  return chapter;
}
