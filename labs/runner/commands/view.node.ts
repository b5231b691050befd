/** `npm run lab 15 view`: opens a check's run in the site's player, as one HTML file that needs no server. */
import { writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { build } from 'esbuild';
import open from 'open';
import type { PlayedRun } from '../player/recording.js';
import { ensureDir, type Lab, LabError, projectWorkspace, readText } from '../project.node.js';
import { formatLabeled } from '../report/labeled.js';
import { terminalTheme } from '../report/terminal.node.js';
import { displayPath } from '../workspace/learner-file.node.js';
import { replayFile } from '../workspace/progress.node.js';
import { formatReplay, type ReplayFlags, replay } from './replay.node.js';

export async function view(lab: Lab, flags: ReplayFlags): Promise<void> {
  const theme = terminalTheme(flags);
  const replayed = await replay(lab, 'view', flags);
  const { check, trace } = replayed;
  if (trace.recording === undefined) {
    const prefix = `npm run lab ${Number(lab.number)}`;
    throw new LabError(
      `Check ${check.id} has no run of servers to watch. List its steps, or debug it:\n\n` +
        `    ${prefix} -- --check ${check.id}\n    ${prefix} debug -- --check ${check.id}`,
    );
  }
  const path = replayFile(projectWorkspace, lab, 'html');
  ensureDir(dirname(path));
  writeFileSync(path, await createPage({ check, source: readText(projectWorkspace.learnerFile(lab)) }));
  const page = [displayPath(projectWorkspace, path), 'If no browser opens, open that file in one.'];
  process.stdout.write(`${formatReplay(replayed, theme)}${formatLabeled('Player', page, theme).join('\n')}\n`);
  // A machine without a desktop has no browser to start.
  if (process.stdout.isTTY) await open(path).catch(() => {});
}

async function createPage(run: PlayedRun): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [projectWorkspace.path('site', 'src', 'lab', 'player', 'page.tsx')],
    absWorkingDir: projectWorkspace.root,
    alias: { '@chapters': './chapters', '@simulator': './simulator' },
    // The site's own configuration extends one of its packages, which may not be installed.
    tsconfigRaw: { compilerOptions: { jsx: 'react-jsx' } },
    define: { 'process.env.NODE_ENV': '"production"' },
    bundle: true,
    minify: true,
    write: false,
    outdir: '.',
  });
  const output = (extension: string): string => outputFiles.find(({ path }) => path.endsWith(extension))?.text ?? '';
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Zoowalk: check ${run.check.id}</title>
<style>${output('.css')}</style>
<main id="player"></main>
<script id="run" type="application/json">${JSON.stringify(run).replaceAll('<', '\\u003c')}</script>
<script>${output('.js')}</script>
</html>
`;
}
