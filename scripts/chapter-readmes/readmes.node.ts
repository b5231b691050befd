/** Renders the README of each chapter folder, and of chapters/, from the chapters' text and header comments. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { globSync } from 'tinyglobby';
import { parse } from 'yaml';
import { chapterPages } from '#tests/harness/chapter-text.node.js';
import { chaptersDirectory } from '#tests/harness/facts.node.js';
import type { Lab } from '../../labs/runner/project.node.js';
import { firstSentence, headerCommentOf, inReadingOrder, splitNames } from './file-index.js';

interface SourceFile {
  /** Relative to the chapter's folder. */
  readonly name: string;
  readonly text: string;
}

interface Chapter {
  readonly folder: string;
  readonly title: string;
  readonly description: string;
  /** The files at the top of the folder, in reading order. */
  readonly lesson: readonly SourceFile[];
  readonly support: readonly SourceFile[];
  readonly hasTour: boolean;
  readonly hasFacts: boolean;
  readonly lab: Lab | undefined;
}

const NOTICE = '<!-- Generated from index.mdx and the header comments. To update it: npm test -- readmes --update -->';

/** @returns Markdown by path below chapters/ */
export function renderReadmes(labs: readonly Lab[]): Map<string, string> {
  const chapters = [...new Set(chapterPages().map(dirname))].map((folder) => readChapter(folder, labs));
  return new Map([
    ['README.md', renderContents(chapters)],
    ...chapters.map((chapter) => [`${chapter.folder}/README.md`, renderChapter(chapter)] as const),
  ]);
}

function readChapter(folder: string, labs: readonly Lab[]): Chapter {
  const cwd = join(chaptersDirectory, folder);
  const read = (name: string): string => readFileSync(join(cwd, name), 'utf8');
  const page = read('index.mdx');
  const { title, description } = parse(page.split('---')[1] ?? '') as Pick<Chapter, 'title' | 'description'>;
  const names = globSync('**/!(*.test).ts', { cwd }).sort();
  const files = names.map((name) => ({ name, text: read(name) }));
  const isLesson = ({ name }: SourceFile): boolean => !name.includes('/');
  return {
    folder,
    title,
    description,
    lesson: inReadingOrder(files.filter(isLesson), page),
    support: files.filter((file) => !isLesson(file)),
    hasTour: globSync('tour.mdx', { cwd }).length > 0,
    hasFacts: globSync('facts.md', { cwd }).length > 0,
    lab: labs.find((lab) => lab.folder === folder),
  };
}

function renderChapter({ folder, title, description, lesson, support, hasTour, hasFacts, lab }: Chapter): string {
  const subfolders = [...new Set(support.map(({ name }) => name.replace(/\/.*/, '/')))];
  const rows = lesson.map(({ name, text }) => {
    const summary = firstSentence(headerCommentOf(text) ?? '').replaceAll('|', '\\|');
    return `| ${link(name)} | ${summary} | ${apacheClassesOf(text)
      .map((each) => `\`${each}\``)
      .join(', ')} |`;
  });
  const notes = [
    hasTour && `${link('tour.mdx')} is the tour of Apache's source.`,
    `${link('deeper.mdx')} has the optional reading.`,
    subfolders.length > 0 &&
      `A first reading can skip the support code in ${subfolders.map((name) => link(name)).join(', ')}.`,
    hasFacts && `${link('facts.md')} lists how Apache ZooKeeper behaves, and where Zoowalk differs.`,
    `The tests that cross chapters are in [tests/](../../tests/chapters/${folder}).`,
  ];
  return [
    NOTICE,
    `# ${folder.slice(0, 2)}. ${title}`,
    `${description} The lesson is ${link('index.mdx')}, and [the contents](../README.md) list the others.`,
    ...(lab ? [labNote(lab)] : []),
    ['| File, in reading order | What it is | In Apache ZooKeeper |', '|---|---|---|', ...rows].join('\n'),
    `${notes.flatMap((note) => (note ? `- ${note}` : [])).join('\n')}\n`,
  ].join('\n\n');
}

function labNote({ number, folder, manifest: { file, fileChapter } }: Lab): string {
  const lab = link(`lab ${Number(number)}`, `../../labs/${folder}/README.md`);
  if (fileChapter) return `The answer to ${lab} is ${link(file, `../${fileChapter}/${file}`)}.`;
  return `If you read only one file, read ${link(file)}. It is also the answer to ${lab}.`;
}

function renderContents(chapters: readonly Chapter[]): string {
  const rows = chapters.map(
    ({ folder, title, description }) => `| ${link(`${folder.slice(0, 2)}. ${title}`, folder)} | ${description} |`,
  );
  return `${NOTICE}

# The implementation, chapter by chapter

Each folder has a chapter of the book, the code that it walks through, and a README that lists those files in reading order.
To read only the core, from the data tree to Zab, follow the [reading list](../ARCHITECTURE.md#a-reading-list-of-the-core).
It ends with the [terms](../ARCHITECTURE.md#terms) that the code uses.

| Chapter | Subject |
|---|---|
${rows.join('\n')}

No chapter teaches the other folders: [commands/](commands) is the \`zoowalk\` executable, [runtime/](runtime) has Node.js I/O and small
data structures, and [security/](security) has TLS and SASL.
`;
}

/** `@apache server.quorum.Leader#propose` names the class `Leader`. */
function apacheClassesOf(text: string): string[] {
  const names = Array.from(text.matchAll(/@apache ([^\n*]+)/g), ([, list = '']) => splitNames(list)).flat();
  return [...new Set(names.flatMap((name) => /\b[A-Z]\w+/.exec(name.replace(/#.*/, ''))?.[0] ?? []))];
}

const link = (label: string, target: string = label): string => `[${label}](${target})`;
