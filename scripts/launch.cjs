/**
 * `node scripts/launch.cjs PROGRAM ARGS…`: starts the program of an npm script. In a fresh clone it installs the packages
 * first, and otherwise it says in one sentence what is missing. It also evens out the differences between shells and
 * package managers. Without a program, it only checks the version of Node.js.
 *
 * The program runs in this process, so signals and exit codes are its own. Node.js 12 must be able to parse this file,
 * and it can use no package.
 */
const [major, minor] = process.versions.node.split('.').map(Number);
if (major < 26 || (major === 26 && minor < 3)) {
  fail(`Node.js ${process.versions.node} is too old: install 26.3 or later.`, 'Node.js');
}

const { existsSync, mkdirSync, readFileSync, rmSync } = require('node:fs');
const { runMain } = require('node:module');
const { join } = require('node:path');

const project = join(__dirname, '..');
const [program, ...args] = process.argv.slice(2);
if (program !== undefined) launch();

function launch() {
  const isBundle = program.startsWith('dist/');
  // The packed package and a pruned checkout have only the bundle. A full checkout may have to run newer sources.
  const needsPackages = !isBundle || !has(program) || has('node_modules/tsx');
  if (needsPackages && !has('node_modules')) installPackages();
  const problem = needsPackages ? findPackageProblem() : null;
  // With this setting, which --omit=dev also makes, npm skips dev dependencies, and the project has no others.
  if (problem !== null) fail(`${problem}: run npm ci${process.env.NODE_ENV === 'production' ? ' --include=dev' : ''}.`);
  if (isBundle && !has(program)) fail('Zoowalk has not been built yet: run npm run build.');

  // The output of the bundle includes the data of znodes, and JSON is the same on every system.
  if (!isBundle && !args.includes('--json')) [process.stdout, process.stderr].forEach(adaptCommandsIn);
  process.argv.splice(1, Infinity, join(project, program), ...normalizeArgs(args));
  if (program.endsWith('.ts')) import('tsx').then(() => runMain());
  else process.nextTick(runMain);
}

/** Only where there is no node_modules, because `npm ci` deletes whatever that folder holds. */
function installPackages() {
  console.error("Installing Zoowalk's packages with npm ci. This happens only once.");
  const folder = join(project, 'node_modules');
  // From now on, neither a second terminal nor the build that npm ci ends with starts another installation.
  mkdirSync(folder);
  // On Windows, npm is a batch file, which needs a shell. Standard input and output belong to the program.
  const options = { cwd: project, shell: true, stdio: ['ignore', 2, 2] };
  if (require('node:child_process').spawnSync('npm ci --include=dev --no-audit --no-fund', options).status === 0)
    return;
  rmSync(folder, { recursive: true, force: true });
  fail('The packages could not be installed: fix the error above, and try again.');
}

/** @returns {string | null} what is wrong with node_modules */
function findPackageProblem() {
  const missing = Object.keys(readJson('package.json').devDependencies).filter((name) => !has(`node_modules/${name}`));
  if (missing.includes('tsx')) return "Zoowalk's packages are not installed";
  if (missing.length > 0) return `The package ${missing[0]} is not installed`;
  // Only npm records what it has installed. Other package managers choose their own versions.
  if (!has('node_modules/.package-lock.json') || !has('package-lock.json')) return null;

  const installed = readJson('node_modules/.package-lock.json').packages;
  const locked = Object.entries(readJson('package-lock.json').packages).filter(([path]) => path !== '');
  const isCurrent = ([path, { version, optional }]) =>
    path in installed ? installed[path].version === version : optional;
  if (!locked.every(isCurrent)) return 'The installed packages are out of date';

  // Linux has a binary for each C library, of which npm installs one.
  const withoutLibc = (path) => path.replace(/-(gnu|musl)\w*$/, '');
  const present = new Set(Object.keys(installed).map(withoutLibc));
  const binaries = locked.filter(
    ([, { os = [], cpu = [] }]) => os.includes(process.platform) && cpu.includes(process.arch),
  );
  if (binaries.every(([path]) => present.has(withoutLibc(path)))) return null;
  return 'The packages were installed for another system or version of Node.js';
}

/**
 * @param {string[]} words
 * @returns {string[]} the arguments that bash and npm would have passed
 */
function normalizeArgs(words) {
  // In cmd.exe and an interactive zsh, `#` starts no comment. After a znode's path, it is data.
  const comment = words.findIndex((word, at) => word === '#' && at < words.length - 1 && !/^\//.test(words[at - 1]));
  const command = comment < 0 ? words : words.slice(0, comment);
  // npm removes the first `--`, and the others pass it on.
  const separator = /^(pnpm|yarn)\//.test(process.env.npm_config_user_agent) ? command.indexOf('--') : -1;
  return command.filter((_, at) => at !== separator);
}

/**
 * In PowerShell, `npm` is a script, which the default policy blocks and which may drop `--`. `npm.cmd` has neither
 * problem, and works in every shell on Windows. To print text unchanged, write it as a Buffer.
 * @param {NodeJS.WriteStream} stream
 */
function adaptCommandsIn(stream) {
  if (process.platform !== 'win32') return;
  const write = stream.write.bind(stream);
  const adapt = (text) => text.replace(/\bnpm(?=\s+(run|ci|start|test|install)\b)/g, 'npm.cmd');
  stream.write = (chunk, ...rest) => write(typeof chunk === 'string' ? adapt(chunk) : chunk, ...rest);
}

/**
 * @param {string} sentence
 * @param {string} what the name of the finding, for `lab doctor --json`
 */
function fail(sentence, what = 'packages') {
  if (['doctor', '--json'].every((word) => process.argv.includes(word))) {
    console.log(JSON.stringify([{ what, state: 'bad', text: sentence }], null, 2));
  }
  adaptCommandsIn(process.stderr);
  console.error(sentence);
  process.exit(1);
}

/** @param {string} path relative to the project */
function has(path) {
  return existsSync(join(project, path));
}

/** @param {string} path relative to the project */
function readJson(path) {
  return JSON.parse(readFileSync(join(project, path), 'utf8'));
}
