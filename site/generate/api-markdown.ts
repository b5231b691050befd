/**
 * Generates the API reference with TypeDoc: one page per chapter file, and one per topic of the package's exports.
 * Any TypeDoc warning fails the build.
 */
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type ts from 'typescript';
import { removeTree } from '../../chapters/runtime/node/file-tree.node';
import { apiUrl, codeFolders, project } from '../book';
import { chapterFiles, codePaths } from '../plugins/code-map';
import { sourceUrl } from '../repository';

/** @returns Markdown by file name, such as `17-leader/proposals.md` */
export async function apiMarkdown(program: ts.Program): Promise<Map<string, string>> {
  const out = mkdtempSync(join(tmpdir(), 'zoowalk-api-'));
  try {
    await runTypeDoc('typedoc.json', program, codePaths().filter(apiUrl), out);
    await runTypeDoc('typedoc.package.json', program, ['chapters/index.node.ts'], out);
    const names = readdirSync(out, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.md'));
    const pages = new Map(names.map((name) => [name.replaceAll('\\', '/'), readFileSync(join(out, name), 'utf8')]));
    return pages.set('index.md', indexPage());
  } finally {
    removeTree(out);
  }
}

async function runTypeDoc(options: string, program: ts.Program, paths: readonly string[], out: string): Promise<void> {
  const { Application, TypeDocReader } = await import('typedoc');
  const sourceLinkTemplate = `${sourceUrl('{path}')}#L{line}`;
  const app = await Application.bootstrapWithPlugins(
    { options: join(project, 'site', options), out, cleanOutputDir: false, logLevel: 'Warn', sourceLinkTemplate },
    [new TypeDocReader()],
  );
  // TypeDoc would create a program of its own.
  app.getEntryPoints = () =>
    paths.map((path) => ({
      displayName: path.replace(/^chapters\/|\.ts$/g, ''),
      program,
      sourceFile: program.getSourceFile(join(project, path)) as ts.SourceFile,
    }));
  const reflections = await app.convert();
  if (reflections !== undefined) {
    app.validate(reflections);
    await app.generateOutputs(reflections);
  }
  if (app.logger.hasErrors() || app.logger.hasWarnings()) throw new Error("Correct TypeDoc's findings above.");
}

/** Replaces TypeDoc's index with a per-chapter list of files and their summaries. */
function indexPage(): string {
  const lines = [
    '# API',
    '',
    "The public API is [the zoowalk package](zoowalk.md). The files below are the book's internal code and may change.",
  ];
  for (const folder of codeFolders) {
    const files = chapterFiles(folder).filter(({ path }) => apiUrl(path) !== null);
    if (files.length === 0) continue;
    lines.push('', `## ${folder}`, '', '| File | Description |', '|---|---|');
    for (const { name, path, summary } of files) {
      lines.push(`| [${name}](${apiUrl(path)}) | ${summary.replaceAll('|', '\\|')} |`);
    }
  }
  return `${lines.join('\n')}\n`;
}
