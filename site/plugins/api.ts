/**
 * Generates the API reference with TypeDoc: one page per chapter file, and one per topic of the package's exports.
 * Any TypeDoc warning fails the build.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoadContext, Plugin } from '@docusaurus/types';
import { apiDirectory, codeFolders, project } from '../book';
import { sourceUrl } from '../repository';
import { chapterFiles } from './code-map';

const OPTIONS = ['typedoc.json', 'typedoc.package.json'];
const OTHER_INPUTS = ['api-topics.mjs', 'plugins/typedoc-comments.mjs', 'plugins/typedoc-topics.mjs'];

const sourceLinkTemplate = `${sourceUrl('chapters/{path}')}#L{line}`;
/** Written last. It holds the source link template, which depends on the environment. */
const STAMP_FILE = '.generated';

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
          ...['--sourceLinkTemplate', sourceLinkTemplate],
        ],
        { cwd: context.siteDir, stdio: 'inherit' },
      );
    }
    writeFileSync(join(out, 'index.md'), indexPage(out));
    writeFileSync(join(out, STAMP_FILE), sourceLinkTemplate);
  }
  return { name: 'zoowalk-api' };
}

/** Replaces TypeDoc's index with a per-chapter list of files and their summaries. */
function indexPage(out: string): string {
  const lines = [
    '# API',
    '',
    "The public API is [the zoowalk package](zoowalk.md). The files below are the book's internal code and may change.",
  ];
  for (const folder of codeFolders) {
    const files = chapterFiles(folder).filter(({ name }) =>
      existsSync(join(out, folder, name.replace(/\.ts$/, '.md'))),
    );
    if (files.length === 0) continue;
    lines.push('', `## ${folder}`, '', '| File | Description |', '|---|---|');
    for (const { name, summary } of files) {
      const page = `${folder}/${name.replace(/\.ts$/, '.md')}`;
      lines.push(`| [${name}](${page}) | ${summary.replaceAll('|', '\\|')} |`);
    }
  }
  return `${lines.join('\n')}\n`;
}

/** Docusaurus loads its plugins several times per build, so TypeDoc reruns only if an input has changed. */
function isOutdated(out: string): boolean {
  const stamp = join(out, STAMP_FILE);
  if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== sourceLinkTemplate) return true;
  const generatedAtMs = statSync(stamp).mtimeMs;
  const code = readdirSync(join(project, 'chapters'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join('chapters', name));
  return [...code, ...[...OPTIONS, ...OTHER_INPUTS].map((name) => join('site', name))].some(
    (path) => statSync(join(project, path)).mtimeMs > generatedAtMs,
  );
}
