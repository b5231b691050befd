/** Locates the JDK as Maven does: in JAVA_HOME if that is set, and otherwise on the PATH. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { projectPath } from '#tests/harness/project-files.node.js';

const OLDEST_JAVA = 25;

/** Makes a JVM print the same text on every system and in every locale. They take precedence over JAVA_TOOL_OPTIONS. */
export const UNIFORM_OUTPUT_OPTIONS: readonly string[] = [
  '-Dline.separator=\n',
  '-Duser.language=en',
  '-Duser.country=US',
  ...['file', 'stdout', 'stderr'].map((name) => `-D${name}.encoding=UTF-8`),
];

/** @returns the absolute path, or null if the tool is not installed or Java is too old */
export function findJdkTool(
  name: 'java' | 'javac' | 'jdb' | 'keytool',
  env: NodeJS.ProcessEnv = process.env,
): string | null {
  const java = findJava(env);
  return java === null || isTooOld(java) ? null : findExecutable([join(java.home, 'bin')], name);
}

/** @returns null if Java does not run */
export function javaVersion(): string | null {
  return findJava(process.env)?.version ?? null;
}

/** @throws {Error} unless there is a JDK that can run this checkout's programs; the message says what to do */
export function assertJdkInstalled(env: NodeJS.ProcessEnv = process.env): void {
  const [java, binary] = [findJava(env), findJdkTool('java', env)];
  if (binary === null || findJdkTool('javac', env) === null) {
    const place = env.JAVA_HOME ? `JAVA_HOME (${env.JAVA_HOME})` : 'the PATH';
    const found =
      java === null ? 'no bin/java that runs' : `Java ${java.version}${isTooOld(java) ? '' : ' without a compiler'}`;
    throw new Error(`Install JDK ${OLDEST_JAVA} or later and set JAVA_HOME to its directory: ${place} has ${found}.`);
  }
  // Java converts arguments and file names to the system's encoding, which no option overrides.
  for (const path of [projectPath(), tmpdir()].filter((path) => /[^ -~]/.test(path))) {
    if (settingsOf(binary, env, `-Dpath=${path}`).includes(path)) continue;
    const setting =
      process.platform === 'win32' ? 'Turn on "Use Unicode UTF-8" in the system locale' : 'Set LC_ALL to C.UTF-8';
    throw new Error(`${setting}, or use a folder with an ASCII path: Java cannot read the name ${path}.`);
  }
}

interface Java {
  readonly home: string;
  readonly version: string;
}

const isTooOld = ({ version }: Java): boolean => Number.parseInt(version, 10) < OLDEST_JAVA;

/** Keyed by the executable's real path. */
const descriptions = new Map<string, string>();

function findJava(env: NodeJS.ProcessEnv): Java | null {
  const directories = env.JAVA_HOME ? [join(env.JAVA_HOME, 'bin')] : (env.PATH?.split(delimiter) ?? []);
  const link = findExecutable(directories, 'java');
  if (link === null) return null;
  const binary = realpathSync(link);
  const home = resolve(binary, '../..');
  const release = join(home, 'release');
  // Without that file, it may be a launcher outside the JDK, which we bypass. The one in macOS exists even without a
  // JDK, and those on Windows start the JVM as a child, which has another process ID.
  const text =
    descriptions.get(binary) ?? (existsSync(release) ? readFileSync(release, 'utf8') : settingsOf(link, env));
  descriptions.set(binary, text);
  const version = /^(?:JAVA_VERSION=|\S+ version )"(.+?)"/m.exec(text)?.[1];
  return version === undefined ? null : { version, home: /java\.home = (.+)/.exec(text)?.[1] ?? home };
}

function findExecutable(directories: readonly string[], name: string): string | null {
  const file = process.platform === 'win32' ? `${name}.exe` : name;
  return directories.map((directory) => resolve(directory, file)).find((path) => existsSync(path)) ?? null;
}

/** Java's system properties and version, as it prints them. */
function settingsOf(java: string, env: NodeJS.ProcessEnv, ...options: readonly string[]): string {
  const args = [...UNIFORM_OUTPUT_OPTIONS, ...options, '-XshowSettings:properties', '-version'];
  return spawnSync(java, args, { encoding: 'utf8', env }).stderr ?? '';
}
