/** Locates the JDK as Maven does: in JAVA_HOME if that is set, and otherwise on the PATH. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';

/** @returns the absolute path, or null if the tool is not installed */
export function findJdkTool(
  name: 'java' | 'javac' | 'jdb' | 'keytool',
  env: NodeJS.ProcessEnv = process.env,
): string | null {
  const directories = env.JAVA_HOME ? [resolve(env.JAVA_HOME, 'bin')] : (env.PATH?.split(delimiter) ?? []);
  const file = process.platform === 'win32' ? `${name}.exe` : name;
  return directories.map((directory) => resolve(directory, file)).find((path) => existsSync(path)) ?? null;
}

/** @returns null if Java does not run */
export function javaVersion(): string | null {
  const java = findJdkTool('java');
  if (java === null) return null;
  const { stderr } = spawnSync(java, ['-version'], { encoding: 'utf8' });
  return /version "(.+?)"/.exec(stderr ?? '')?.[1] ?? null;
}
