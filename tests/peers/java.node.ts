/**
 * Starts the tests' JVMs cheaply. They live for seconds, so most of their CPU time goes into loading and verifying classes. A
 * class data sharing (CDS) archive does that work once. It is only a cache: without it, everything runs the same, but slower.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, renameSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { mainJars } from '#tests/peers/jars.node.js';
import { findJdkTool, UNIFORM_OUTPUT_OPTIONS } from '#tests/peers/jdk.node.js';
import { javaBinary } from '#tests/peers/peers.node.js';
import { type RunOptions, type RunResult, runProgram } from '#tests/processes/child-process.node.js';

export const FAST_STARTUP_OPTIONS = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-XX:-UsePerfData'] as const;
/** Netty uses `Unsafe` and Snappy a native library. The JVM would warn about both in the program's output. */
const LIBRARY_ACCESS_OPTIONS = ['--sun-misc-unsafe-memory-access=allow', '--enable-native-access=ALL-UNNAMED'];
const TRAINING_RUN = fileURLToPath(new URL('./TrainingRun.java', import.meta.url));
const LOGBACK_CONFIG = fileURLToPath(new URL('./logback.xml', import.meta.url));
const CACHE = projectPath('node_modules/.cache/zoowalk');

/** @param extraJars appended to the peers' class path, which must come first for the archive to apply */
export function jvmOptions(extraJars: readonly string[] = []): string[] {
  const archive = archiveFile();
  // If a jar has changed since, the JVM ignores the archive. Its warning must not end up in the program's output.
  const sharing = existsSync(archive) ? [`-XX:SharedArchiveFile=${archive}`, '-Xlog:disable'] : [];
  return [...FAST_STARTUP_OPTIONS, ...sharing, ...classPathOptions([...mainJars(), ...extraJars])];
}

/** Sets the class path and the format of the output, and turns logging off unless a later option sets the level. */
export function classPathOptions(jars: readonly string[] = mainJars()): string[] {
  const logging = ['-Dorg.slf4j.simpleLogger.defaultLogLevel=off', `-Dlogback.configurationFile=${LOGBACK_CONFIG}`];
  return [...UNIFORM_OUTPUT_OPTIONS, ...LIBRARY_ACCESS_OPTIONS, ...logging, '-cp', jars.join(delimiter)];
}

export function propertyOptions(properties: Readonly<Record<string, string>> = {}): string[] {
  return Object.entries(properties).map(([key, value]) => `-D${key}=${value}`);
}

/** Runs a main class of Apache ZooKeeper. @param args JVM options, the class, and its arguments */
export function runJava(args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  return runProgram(javaBinary, [...jvmOptions(), ...args], options);
}

/** @throws {Error} (as a rejection) if keytool fails */
export async function keytool(...args: readonly string[]): Promise<void> {
  const result = await runProgram(findJdkTool('keytool') ?? 'keytool', [
    ...FAST_STARTUP_OPTIONS.map((option) => `-J${option}`),
    ...args,
  ]);
  if (result.exitCode !== 0) throw new Error(`keytool ${args[0]}: ${result.stdout}${result.stderr}`);
}

/** Creates the archive unless it exists. It only warns if that fails, as it does on a JVM other than HotSpot. */
export async function createClassArchive(): Promise<void> {
  const archive = archiveFile();
  if (existsSync(archive)) return;
  mkdirSync(CACHE, { recursive: true });
  const directory = mkdtempSync(join(CACHE, 'training-'));
  const java = async (...args: readonly string[]): Promise<void> => {
    const result = await runProgram(javaBinary, [...FAST_STARTUP_OPTIONS, ...classPathOptions(), ...args], {
      cwd: directory,
    });
    if (result.exitCode !== 0) throw new Error(`java ${args.join(' ')}:\n${result.stdout}${result.stderr}`);
  };
  try {
    await java('-XX:DumpLoadedClassList=classes.txt', TRAINING_RUN);
    await java('-Xshare:dump', '-XX:SharedClassListFile=classes.txt', '-XX:SharedArchiveFile=classes.jsa');
    // The rename is atomic, so a concurrent test run never sees a partial archive.
    renameSync(join(directory, 'classes.jsa'), archive);
  } catch (error) {
    const [reason] = String(error).split('\n');
    console.warn(`Java will start slowly, because its class archive could not be created. ${reason}`);
  } finally {
    removeTree(directory);
  }
}

/** The name changes with the JVM, with the jars and with the training run. */
function archiveFile(): string {
  const hash = createHash('sha256').update(readFileSync(TRAINING_RUN));
  for (const file of [javaBinary, ...mainJars()]) hash.update(`${realpathSync(file)} ${statSync(file).mtimeMs}`);
  return join(CACHE, `classes-${hash.digest('hex').slice(0, 16)}.jsa`);
}
