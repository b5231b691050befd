/** Joins a chapter's pages and its lab with tabs under the title. The three pages share the lesson's title. */
import type { Root } from 'mdast';
import type { VFile } from 'vfile';
import { type Chapter, type ChapterPage, chapters, labs, labUrl, projectPath } from '../book';
import { readProjectFile } from '../project-file';
import type { ChapterTab } from '../src/components/ChapterTabs';
import { element } from './element';

export default function remarkChapterTabs() {
  return (tree: Root, page: VFile): void => {
    const path = projectPath(page.path);
    const chapter = chapters.find((each) => tabsOf(each).some(({ file }) => file === path));
    if (chapter === undefined) return;
    if (path.startsWith('chapters/'))
      tree.children.unshift({ type: 'heading', depth: 1, children: [{ type: 'text', value: titleOf(chapter) }] });
    const tabs = tabsOf(chapter).map(({ file, label, url }): ChapterTab => ({ label, url, isCurrent: file === path }));
    const titleIndex = tree.children.findIndex(({ type }) => type === 'heading');
    tree.children.splice(titleIndex + 1, 0, element('chapter-tabs', { 'data-tabs': JSON.stringify(tabs) }));
  };
}

function tabsOf({ number, pages }: Chapter): readonly ChapterPage[] {
  const lab = labs.find((each) => each.number === number);
  return lab ? [...pages, { file: lab.page, label: 'Lab', url: labUrl(lab.folder) }] : pages;
}

const titleOf = ({ lesson, label }: Chapter): string =>
  /^title: (["']?)(.+)\1$/m.exec(readProjectFile(lesson.file))?.[2] ?? label;
