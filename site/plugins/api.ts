/**
 * The API pages: typedoc over the files of all chapters, one page a file, and over what the package exports, which is one
 * page with all of it. A warning of typedoc fails the build.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoadContext, Plugin } from '@docusaurus/types';
import { apiDirectory, codeFolders, project } from '../book';
import { sourceUrl } from '../repository';
import { chapterFiles } from './code-map';

const OPTIONS = ['typedoc.json', 'typedoc.package.json'];

export default function api(context: LoadContext): Plugin {
  const out = join(project, apiDirectory);
  if (isOutdated(out)) {
    rmSync(out, { recursive: true, force: true });
    for (const options of OPTIONS) {
      execFileSync(
        process.execPath,
        [
          join(context.siteDir, 'node_modules/typedoc/bin/typedoc'),
          ...['--options', options, '--out', out, '--cleanOutputDir', 'false', '--logLevel', 'Warn'],
          ...['--sourceLinkTemplate', `${sourceUrl('chapters/{path}')}#L{line}`],
        ],
        { cwd: context.siteDir, stdio: 'inherit' },
      );
    }
    writeFileSync(join(out, 'index.md'), indexPage(out));
  }
  return { name: 'zoowalk-api' };
}

/** In the place of typedoc's list: by chapters, with what each file says of itself. */
function indexPage(out: string): string {
  const lines = [
    '# API',
    '',
    "What a program may rely on is [the package zoowalk](zoowalk.md). Everything else is the book's own code, file by file, and may change.",
  ];
  for (const folder of codeFolders) {
    const files = chapterFiles(folder).filter(({ name }) =>
      existsSync(join(out, folder, name.replace(/\.ts$/, '.md'))),
    );
    if (files.length === 0) continue;
    lines.push('', `## ${folder}`, '', '| File | What it is |', '|---|---|');
    for (const { name, summary } of files) {
      const page = `${folder}/${name.replace(/\.ts$/, '.md')}`;
      lines.push(`| [${name}](${page}) | ${summary.replaceAll('|', '\\|')} |`);
    }
  }
  return `${lines.join('\n')}\n`;
}

/** Docusaurus asks for its plugins more than once in one build. */
function isOutdated(out: string): boolean {
  const index = statSync(join(out, 'index.md'), { throwIfNoEntry: false });
  if (index === undefined) return true;
  const code = readdirSync(join(project, 'chapters'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join('chapters', name));
  return [...code, ...[...OPTIONS, 'plugins/typedoc-comments.mjs'].map((name) => join('site', name))].some(
    (path) => statSync(join(project, path)).mtimeMs > index.mtimeMs,
  );
}
