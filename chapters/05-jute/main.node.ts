/**
 * The `jute` command, which generates TypeScript from .jute files or checks that the generated files are up to date.
 *
 *     jute -l ts -o DIR files…
 *     jute -l ts -o DIR --check files…
 *
 * A directory argument expands to the .jute files in it.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, normalize, resolve, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Command, CommanderError, Option } from 'commander';
import { compileJute, type GeneratedFile } from '#05-jute/codegen/compile-files.js';
import type { ResolveInclude, Source } from '#05-jute/parser.js';
import { JuteError } from '#05-jute/parsing/jute-error.js';

export interface Terminal {
  out(text: string): void;
  error(text: string): void;
}

/**
 * @param args the command-line arguments, without the command name
 * @returns the exit code: 0 on success
 */
export function runJute(args: readonly string[], terminal: Terminal): number {
  const command = juteCommand(terminal);
  try {
    command.parse(args, { from: 'user' });
    const options = command.opts<JuteOptions>();
    const sources = command.args.flatMap(juteFiles).map(readSource);
    const files = compileJute(sources, resolveInclude, options);
    return options.check ? check(files, options, terminal) : generate(files, options, terminal);
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode;
    const expected = error instanceof JuteError || error instanceof NoFilesError || isSystemError(error);
    if (!expected) throw error;
    terminal.error(`${error.message}\n`);
    return 1;
  }
}

interface JuteOptions {
  readonly language: string;
  readonly output: string;
  readonly importPrefix: string;
  readonly command: string;
  readonly check: boolean;
}

function juteCommand(terminal: Terminal): Command {
  return new Command('jute')
    .description('Generates TypeScript records from .jute files.')
    .argument('<files...>', '.jute files, or directories that contain them')
    .addOption(new Option('-l, --language <language>', 'the target language').choices(['ts']).default('ts'))
    .requiredOption('-o, --output <directory>', 'the directory for the generated files')
    .option('--import-prefix <prefix>', 'the path prefix for imports between generated files', './')
    .option('--command <text>', 'the regeneration command to name in the header of each generated file', 'npm run jute')
    .option('--check', 'write nothing, and exit with status 1 if a generated file is missing or out of date', false)
    .configureOutput({ writeOut: (text) => terminal.out(text), writeErr: (text) => terminal.error(text) })
    .exitOverride();
}

function generate(files: readonly GeneratedFile[], options: JuteOptions, terminal: Terminal): number {
  mkdirSync(options.output, { recursive: true });
  for (const { name, text } of files) {
    const path = join(options.output, name);
    writeFileSync(path, text);
    terminal.out(`${path}\n`);
  }
  return 0;
}

function check(files: readonly GeneratedFile[], options: JuteOptions, terminal: Terminal): number {
  let status = 0;
  for (const { name, text } of files) {
    const path = join(options.output, name);
    const problem = checkGeneratedFile(path, text);
    if (problem === null) continue;
    terminal.error(`${path} ${problem}. To regenerate it, run: ${options.command}\n`);
    status = 1;
  }
  return status;
}

function checkGeneratedFile(path: string, text: string): string | null {
  if (!existsSync(path)) return 'is missing';
  return readFileSync(path, 'utf8').replaceAll('\r\n', '\n') === text ? null : 'is out of date';
}

function juteFiles(path: string): string[] {
  if (!existsSync(path)) throw new NoFilesError(`Cannot find ${path}: no such file or directory.`);
  if (!statSync(path).isDirectory()) return [path];
  const names = readdirSync(path).filter((name) => name.endsWith('.jute'));
  if (names.length === 0)
    throw new NoFilesError(`No .jute files in ${path}. Specify the directory that contains them.`);
  return names.sort().map((name) => join(path, name));
}

class NoFilesError extends Error {}

/** Reads a source file. Its path is normalized, with forward slashes, so that each file has a single name. */
function readSource(path: string): Source {
  return { path: normalize(path).split(sep).join('/'), text: readFileSync(path, 'utf8') };
}

const resolveInclude: ResolveInclude = (includedPath, fromPath) => {
  const path = join(dirname(fromPath), includedPath);
  return existsSync(path) ? readSource(path) : null;
};

function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && 'syscall' in error;
}

const entryPath = process.argv[1];
if (entryPath !== undefined && import.meta.url === pathToFileURL(resolve(entryPath)).href) {
  process.exitCode = runJute(process.argv.slice(2), {
    out: (text) => process.stdout.write(text),
    error: (text) => process.stderr.write(text),
  });
}
