/**
 * Starts npm and the executables of installed packages without a shell. On Windows, `npm` and the files in
 * `node_modules/.bin` are batch files, which `spawn` cannot run, so we pass their JavaScript entry points to Node.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const project = fileURLToPath(new URL('..', import.meta.url));

/** Executables whose package has a different name. */
const PACKAGES: Readonly<Record<string, string>> = {
  biome: '@biomejs/biome',
  depcruise: 'dependency-cruiser',
  docusaurus: '@docusaurus/core',
  // TypeScript 7 checks five times as fast. Version 6 stays for its compiler API, which the labs and the site use.
  tsc: 'typescript-native',
};

/**
 * The command and arguments for `spawn` that run `npm`, or the executable of a package installed in `from` or in the project.
 * @throws {Error} if it is not installed
 */
export function commandLine(name: string, args: readonly string[], from: string = project): [string, string[]] {
  const entryPoint = name === 'npm' ? npmEntryPoint() : (binOf(name, from) ?? binOf(name, project));
  if (entryPoint === undefined) {
    throw new Error(name === 'npm' ? 'Cannot find npm.' : `${name} is not installed. Run npm ci.`);
  }
  return [process.execPath, [entryPoint, ...args]];
}

function binOf(name: string, directory: string): string | undefined {
  const packageDirectory = join(directory, 'node_modules', PACKAGES[name] ?? name);
  const manifest = join(packageDirectory, 'package.json');
  if (!existsSync(manifest)) return undefined;
  const { bin } = JSON.parse(readFileSync(manifest, 'utf8')) as { bin?: string | Record<string, string> };
  const file = typeof bin === 'string' ? bin : bin?.[name];
  return file === undefined ? undefined : join(packageDirectory, file);
}

/** The npm that started this process, or else the first one next to Node or on the PATH. */
function npmEntryPoint(): string | undefined {
  const directories = [dirname(process.execPath), ...(process.env.PATH ?? '').split(delimiter)];
  const candidates = [
    process.env.npm_execpath ?? '',
    // Windows keeps the package next to npm.cmd. Elsewhere, `npm` is a symbolic link to the entry point.
    ...directories.flatMap((directory) => [
      join(directory, 'node_modules', 'npm', 'bin', 'npm-cli.js'),
      join(directory, 'npm'),
    ]),
  ];
  return candidates
    .filter((path) => existsSync(path))
    .map((path) => realpathSync(path))
    .find((path) => basename(path) === 'npm-cli.js');
}
