/** Generates the end of "Going deeper": the chapter's files, their Apache ZooKeeper counterparts, and a link to its facts. */
import type { Root } from 'mdast';
import type { VFile } from 'vfile';
import { inReadingOrder } from '../../scripts/chapter-readmes/file-index';
import { readFacts } from '../../tests/harness/facts.node';
import { apiUrl, chapterOf, chapterUrl, projectPath } from '../book';
import { readProjectFile } from '../project-file';
import { sourceUrl } from '../repository';
import { chapterFiles } from './code-map';
import { element } from './element';

/** The data passed to the component as JSON. */
export interface ChapterFooterData {
  readonly files: readonly {
    readonly name: string;
    readonly href: string;
    readonly api: string | null;
    readonly summary: string;
    readonly apache: readonly string[];
  }[];
  readonly facts: { readonly href: string; readonly rows: number } | null;
}

export default function remarkChapterFooter() {
  return (tree: Root, page: VFile): void => {
    const path = projectPath(page.path);
    const chapter = chapterOf(path);
    if (chapter === null || path !== chapter.deeper.file) return;
    const files = inReadingOrder(chapterFiles(chapter.folder), readProjectFile(chapter.lesson.file));
    const rows = [...readFacts().values()].filter((fact) => fact.chapter === chapter.folder).length;
    const data: ChapterFooterData = {
      files: files.map(({ name, path: file, summary, counterparts }) => ({
        name,
        href: sourceUrl(file),
        api: apiUrl(file),
        summary,
        apache: counterparts.map(({ apache }) => apache),
      })),
      facts: chapter.facts === null ? null : { href: `${chapterUrl(chapter.folder)}/facts`, rows },
    };
    if (data.files.length === 0 && data.facts === null) return;
    tree.children.push(
      {
        type: 'heading',
        depth: 2,
        children: [{ type: 'text', value: data.files.length === 0 ? 'Facts' : 'Code in this chapter' }],
      },
      element('chapter-foot', { 'data-foot': JSON.stringify(data) }),
    );
  };
}
