/** The pages for the chapters' source files and for whatever else a page links to, when no repository is configured. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type ts from 'typescript';
import { apiUrl, chapterOf, chapterUrl, codeFolders, labs, labUrl, project } from '../book';
import { chapterFiles, codePaths } from '../plugins/code-map';
import { allLinkedFiles } from '../plugins/linked-files';
import { sourceUrl } from '../repository';
import type { FileContext, ReferencePage, SourceLink, SourcePage } from '../src/reference/viewer/page-format';
import { definitionLinks } from './definitions';

const ENTRY_POINTS = ['chapters/index.node.ts', 'chapters/client.node.ts'];

/** Files and folders, relative to the project root. */
export const sourceFiles = (): Set<string> =>
  new Set([...ENTRY_POINTS, ...codePaths(), ...allLinkedFiles().flatMap(withEntries)]);

/** A linked folder brings its entries, so that its page leads somewhere. */
const withEntries = (path: string): string[] =>
  isFolder(path) ? [path, ...readdirSync(join(project, path)).map((name) => `${path}/${name}`)] : [path];

const isFolder = (path: string): boolean => statSync(join(project, path)).isDirectory();

/** @returns the pages by URL path */
export function sourcePages(paths: ReadonlySet<string>, program: ts.Program): Map<string, SourcePage> {
  const contentsOf = (path: string): Pick<SourcePage, 'text' | 'links'> => {
    if (isFolder(path)) return listFolder(path, paths);
    const file = join(project, path);
    const source = program.getSourceFile(file);
    const links = source === undefined ? [] : definitionLinks(program.getTypeChecker(), source, paths);
    return { text: readFileSync(file, 'utf8').replaceAll('\r\n', '\n'), links };
  };
  return new Map(
    Array.from(paths, (path) => {
      const contents = contentsOf(path);
      const answerTo = labAnsweredBy(path, contents.text);
      return [
        sourceUrl(path),
        { kind: 'source', path, answerTo, ...contents, ...fileContext(path, contents.text, 'source') },
      ];
    }),
  );
}

export function fileContext(path: string, text: string, kind: ReferencePage['kind']): FileContext {
  const file = codeFolders.flatMap(chapterFiles).find((each) => each.path === path);
  return { related: relatedPages(path, text, kind), apache: file?.counterparts.map(({ apache }) => apache) ?? [] };
}

function listFolder(folder: string, pages: ReadonlySet<string>): Pick<SourcePage, 'text' | 'links'> {
  const names = readdirSync(join(project, folder)).sort();
  const links = names.flatMap((name, line): SourceLink[] =>
    pages.has(`${folder}/${name}`) ? [[line, 0, name.length, sourceUrl(`${folder}/${name}`)]] : [],
  );
  return { text: names.join('\n'), links };
}

const labAnsweredBy = (path: string, text: string): string | null =>
  (path.startsWith('chapters/') && /@lab (\d\d)/.exec(text)?.[1]) || null;

function relatedPages(path: string, text: string, kind: ReferencePage['kind']): FileContext['related'] {
  const chapter = chapterOf(path);
  const taggedLab = labAnsweredBy(path, text);
  const lab = labs.find(({ number }) => number === (taggedLab ?? chapter?.number));
  const api = ENTRY_POINTS.includes(path) ? '/api/zoowalk' : apiUrl(path);
  const labNote = taggedLab ? ' (this file is its answer)' : '';
  return [
    ...(chapter ? [{ label: `Chapter ${chapter.number}: ${chapter.label}`, href: chapterUrl(chapter.folder) }] : []),
    ...(lab ? [{ label: `Lab ${lab.number}${labNote}`, href: labUrl(lab.folder) }] : []),
    ...(api ? [kind === 'api' ? { label: 'Source', href: sourceUrl(path) } : { label: 'API', href: api }] : []),
  ];
}
