/** Tells whether the site has to be built again. */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { globSync } from 'tinyglobby';

/** Everything that a page shows or runs. A learner's own files are not among them, so doing a lab causes no build. */
const INPUTS = [
  '{bench,chapters,deploy,scripts,simulator,site,solutions,tests,traces}/**',
  'labs/{README.md,runner/**}',
  'labs/[0-9][0-9]-*/{README.md,contracts.md,lab.ts,grade*,starter/**,steps/**}',
  '{[A-Z]*.md,LICENSE,NOTICE,biome.json,package.json,package-lock.json,tsconfig.json}',
  '.devcontainer/*',
];
const OUTPUTS = ['site/{node_modules,build,build-*}/**'];
const SETTINGS = ['ZOOWALK_SITE_URL', 'ZOOWALK_SITE_BASE_URL', 'ZOOWALK_REPOSITORY_URL', 'ZOOWALK_APACHE_SOURCE'];

/** @returns paths relative to `project`, with forward slashes */
export const siteInputs = (project: string): string[] => globSync(INPUTS, { cwd: project, ignore: OUTPUTS }).sort();

/** Changes when an input is written, added or removed. It reads no contents, so it is quick enough for every page load. */
export function fingerprintOf(project: string): string {
  const files = siteInputs(project).map((path) => {
    const stats = statSync(join(project, path), { throwIfNoEntry: false });
    return [path, stats?.size, stats?.mtimeMs];
  });
  const settings = SETTINGS.map((name) => process.env[name] ?? '');
  return createHash('sha256')
    .update(JSON.stringify([files, settings]))
    .digest('hex');
}
