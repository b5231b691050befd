/** The reader's copies of Apache's files. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { mainJars } from '#tests/peers/jars.node.js';
import { findJdkTool, UNIFORM_OUTPUT_OPTIONS } from '#tests/peers/jdk.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import type { SourceReader } from '../java-sources.node.js';

const CLASSES = ['Leader', 'LearnerHandler'];

/**
 * Never touches a file that exists.
 * @returns the paths of the new files
 */
export function addMissingFiles(directory: string, readSource: SourceReader): string[] {
  return CLASSES.flatMap((name) => {
    const path = join(directory, `${name}.java`);
    if (existsSync(path)) return [];
    const lines = readSource({ className: `org.apache.zookeeper.server.quorum.${name}`, method: '', line: 1 });
    if (lines === null) throw new Error(`cannot get ${name}.java. Check the network and Maven, and try again.`);
    mkdirSync(directory, { recursive: true });
    writeFileSync(path, lines.join('\n'), { flag: 'wx' });
    return path;
  });
}

/** Compiles every Java file of the directory against the released jars. @throws {Error} with the compiler's messages */
export async function compile(directory: string, outDirectory: string): Promise<void> {
  // Editors and macOS leave hidden files with the same ending.
  const files = readdirSync(directory).filter((name) => /^\w+\.java$/.test(name));
  const options = [
    '-g',
    '-nowarn',
    '-Xmaxerrs',
    '3',
    '-proc:none',
    '-cp',
    mainJars().join(delimiter),
    '-d',
    outDirectory,
  ];
  const args = [...UNIFORM_OUTPUT_OPTIONS.map((option) => `-J${option}`), ...options, ...files];
  const { exitCode, stderr } = await runProgram(findJdkTool('javac') ?? 'javac', args, { cwd: directory });
  if (exitCode !== 0) throw new Error(`your files do not compile.\n\n${stderr.trimEnd()}`);
}
