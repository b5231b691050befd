/**
 * `npm run lab -- autograder 11`: generates the files for grading a lab on a course platform.
 *
 *     autograder/gradescope-lab-11.zip                      upload to Gradescope as is
 *     autograder/github/.github/workflows/lab-11.yml        add to a template repository on GitHub
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { strToU8, type Zippable, zipSync } from 'fflate';
import { readSeeds } from '../classroom/seeds.node.js';
import { ensureDir, type Lab, loadLabs, projectWorkspace } from '../project.node.js';

export interface AutograderFlags {
  readonly out: string;
  readonly seeds?: string;
  readonly uncapped?: boolean;
}

export async function autograder(lab: Lab, flags: AutograderFlags): Promise<void> {
  const cwd = process.env.INIT_CWD ?? process.cwd();
  const seeds = flags.seeds === undefined ? null : readSeeds(resolve(cwd, flags.seeds));
  const out = resolve(cwd, flags.out);
  const zip = join(out, `gradescope-lab-${lab.number}.zip`);
  const workflow = join(out, 'github', '.github', 'workflows', `lab-${lab.number}.yml`);
  const gradingFlags = flags.uncapped ? ' --uncapped' : '';
  ensureDir(join(workflow, '..'));
  writeFileSync(zip, createGradescopeZip(await loadLabs(), lab, seeds, gradingFlags));
  writeFileSync(workflow, renderWorkflow(lab, gradingFlags));
  console.log(`\n${zip}\n  Gradescope: upload it as the autograder, with the base image Ubuntu 22.04 or later.`);
  console.log(`\n${workflow}\n  GitHub Actions: add it to a template repository (see site/for-teachers/grading.md).`);
  if (seeds !== null) console.log(`\nThe zip adds runs that are derived from your seeds. The workflow does not.`);
}

// --------------------------------------------------------------------------------------------- Gradescope

const EXECUTABLE_MODE = 0o755;
const PROJECT_FILES = ['package.json', 'package-lock.json', 'tsconfig.json', 'scripts/launch.cjs'];
const PROJECT_DIRS = ['chapters', 'simulator', 'tests', 'labs'];
export const ZIP_PROJECT_DIR = 'zoowalk';

/** The seeds are stored outside the project directory, in which submissions run. */
export function createGradescopeZip(
  labs: readonly Lab[],
  lab: Lab,
  seeds: readonly number[] | null,
  gradingFlags = '',
): Uint8Array {
  const files: Zippable = {};
  const add = (name: string, text: Uint8Array, mode = 0o644): void => {
    files[name] = [text, { os: 3, attrs: (0o100000 | mode) * 0x10000 }];
  };
  add('setup.sh', strToU8(setupScript()), EXECUTABLE_MODE);
  add('run_autograder', strToU8(runScript(lab, seeds !== null, gradingFlags)), EXECUTABLE_MODE);
  if (seeds !== null) add('seeds.txt', strToU8(`${seeds.join('\n')}\n`));
  for (const name of PROJECT_FILES) add(`${ZIP_PROJECT_DIR}/${name}`, readFileSync(projectWorkspace.path(name)));
  const learnerFiles = new Set(labs.map((each) => projectWorkspace.learnerFile(each)));
  for (const folder of PROJECT_DIRS) {
    for (const entry of readdirSync(projectWorkspace.path(folder), { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      const name = path.slice(projectWorkspace.root.length + 1).replaceAll('\\', '/');
      if (entry.isFile() && !learnerFiles.has(path) && isNeeded(name))
        add(`${ZIP_PROJECT_DIR}/${name}`, readFileSync(path));
    }
  }
  return zipSync(files);
}

/** Keeps sources but not tests, and from a lab's directory only the lab's own files. */
function isNeeded(name: string): boolean {
  if (!/\.(?:ts|jute)$/.test(name)) return false;
  const inLab = /^labs\/\d\d-[\w-]+\/(.+)$/.exec(name)?.[1];
  if (inLab !== undefined) return /^(?:lab\.ts|grade[\w.-]*\.ts|starter\/.+)$/.test(inLab);
  return !name.endsWith('.test.ts');
}

const NODE_MAJOR = 26;

const setupScript = (): string => `#!/usr/bin/env bash
# Gradescope runs this once, when the image is built.
set -euo pipefail
cd "\${AUTOGRADER:-/autograder}/source/${ZIP_PROJECT_DIR}"
if ! node scripts/launch.cjs 2> /dev/null; then
  apt-get update
  apt-get install -y npm
  npm install --global n
  n ${NODE_MAJOR}
  hash -r
fi
npm ci --ignore-scripts --no-audit --no-fund
`;

const runScript = (lab: Lab, hasSeeds: boolean, gradingFlags: string): string => `#!/usr/bin/env bash
# Gradescope runs this for each submission. The student submits ${lab.manifest.file}.
set -euo pipefail
root="\${AUTOGRADER:-/autograder}"
mkdir -p "$root/results"
cd "$root/source/${ZIP_PROJECT_DIR}"
node scripts/launch.cjs labs/runner/main.node.ts gradescope ${Number(lab.number)} "$root/submission" "$root/results/results.json"${hasSeeds ? ' --seeds "$root/source/seeds.txt"' : ''}${gradingFlags}
`;

// ------------------------------------------------------------------------------------------- GitHub Actions

const renderWorkflow = (
  { number, folder, manifest }: Lab,
  gradingFlags: string,
): string => `# Grades lab ${number} on every push. The student's file is labs/${folder}/${manifest.file}.
name: Lab ${number}
on: [push, workflow_dispatch]
permissions:
  contents: read
jobs:
  grade:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${NODE_MAJOR}
          cache: npm
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: npm run --silent lab ${Number(number)} -- --all${gradingFlags}
`;
