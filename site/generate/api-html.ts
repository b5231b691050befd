/** Converts TypeDoc's Markdown to HTML, with the anchors and the links to chapters and facts that the book's pages have. */
import { posix } from 'node:path';
import GithubSlugger from 'github-slugger';
import { Marked, type MarkedToken, Parser, type Token, type Tokens } from 'marked';
import { escapeHtml } from '../../chapters/26-monitoring/admin/ensemble-page';
import { chapterUrl } from '../book';
import { CHAPTER_REFERENCE, referencedChapter } from '../plugins/remark-chapters';
import { FACT_ID, factProperties } from '../plugins/remark-facts';

export interface ConvertedPage {
  /** Without the base path, such as `/api/17-leader/proposals`. */
  readonly url: string;
  readonly title: string;
  readonly html: string;
  /** One for each heading, beginning with the title. */
  readonly sections: readonly ApiSection[];
}

export interface ApiSection {
  readonly heading: string;
  readonly depth: number;
  readonly anchor: string;
  /** The plain text of each paragraph, table or listing. */
  readonly blocks: string[];
}

type Sections = ReadonlyMap<string, readonly ApiSection[]>;

const OVERVIEW = 'zoowalk.md';
/** For the text of a heading or a link, which must not contain further links. */
const plainParser = new Parser();

/** @param markdown by file name */
export function convertApiPages(markdown: ReadonlyMap<string, string>): ConvertedPage[] {
  const parsed = Array.from(markdown, ([file, text]) => ({ file, tokens: new Marked().lexer(text) }));
  const sectionsByFile: Sections = new Map(parsed.map(({ file, tokens }) => [file, sectionsOf(tokens)]));
  return parsed.map(({ file, tokens }) => {
    const sections = sectionsByFile.get(file) ?? [];
    return {
      url: urlOf(file),
      title: sections[0]?.heading ?? file,
      html: render(file, tokens, sectionsByFile),
      sections,
    };
  });
}

const urlOf = (file: string): string => (file === 'index.md' ? '/api' : `/api/${file.replace(/\.md$/, '')}`);

function sectionsOf(tokens: readonly Token[]): ApiSection[] {
  const slugger = new GithubSlugger();
  const sections: ApiSection[] = [];
  for (const token of tokens) {
    const text = plainText(token);
    if (token.type === 'heading')
      sections.push({ heading: text, depth: token.depth, anchor: slugger.slug(text), blocks: [] });
    else if (text !== '') sections.at(-1)?.blocks.push(text);
  }
  return sections;
}

function plainText(anyToken: Token): string {
  const token = anyToken as MarkedToken;
  if (token.type === 'list') return token.items.map(plainText).join(' ');
  if (token.type === 'table')
    return token.rows
      .flat()
      .map(({ tokens }) => tokens.map(plainText).join(''))
      .join(' ');
  if ('tokens' in token && token.tokens) return token.tokens.map(plainText).join('');
  return 'text' in token && token.type !== 'html' ? token.text : '';
}

function render(file: string, tokens: Token[], sections: Sections): string {
  const anchors = (sections.get(file) ?? []).map(({ anchor }) => anchor);
  const exportAnchors = new GithubSlugger();
  const marked = new Marked({
    renderer: {
      heading({ depth, tokens: label }) {
        return `<h${depth} id="${anchors.shift()}">${plainParser.parseInline(label)}</h${depth}>\n`;
      },
      link(link) {
        const name = codeLabelOf(link);
        // The package's overview has an anchor for each export, such as /api/zoowalk#startserver.
        const id = file === OVERVIEW && name !== undefined ? ` id="${exportAnchors.slug(name)}"` : '';
        return `<a href="${escapeHtml(targetOf(link, file, sections))}"${id}>${plainParser.parseInline(link.tokens)}</a>`;
      },
      text(token) {
        const isPlain = token.type === 'escape' || !(token.tokens || token.escaped);
        return isPlain && withReferences(escapeHtml(token.text));
      },
    },
  });
  return marked.parser(tokens);
}

/**
 * TypeDoc numbers headings that differ only in case in another way than we do. So a link that names an export leads to that
 * export's heading, and a link to a missing anchor leads to the first heading of that name.
 */
function targetOf(link: Tokens.Link, page: string, sections: Sections): string {
  const [match, name, anchor] = /^([^:#/][^:#]*\.md)?(?:#(.+))?$/.exec(link.href) ?? [];
  if (match === undefined) return link.href;
  const file = name === undefined ? page : posix.join(posix.dirname(page), name);
  if (anchor === undefined) return urlOf(file);
  const headings = sections.get(file) ?? [];
  const target =
    headings.find(({ depth, heading }) => depth === 2 && heading.replace('()', '') === codeLabelOf(link)) ??
    headings.find((heading) => heading.anchor === anchor);
  return `${urlOf(file)}#${target?.anchor ?? anchor.replace(/-\d+$/, '')}`;
}

const codeLabelOf = ({ tokens: [label] }: Tokens.Link): string | undefined =>
  label?.type === 'codespan' ? label.text : undefined;

function withReferences(html: string): string {
  return html
    .replace(CHAPTER_REFERENCE, (text) => `<a href="${chapterUrl(referencedChapter(text).folder)}">${text}</a>`)
    .replace(FACT_ID, (id) => {
      const attributes = Object.entries(factProperties(id) ?? {}).map(
        ([key, value]) => `${key}="${escapeHtml(value)}"`,
      );
      return attributes.length === 0 ? id : `<fact-ref ${attributes.join(' ')}>${id}</fact-ref>`;
    });
}
