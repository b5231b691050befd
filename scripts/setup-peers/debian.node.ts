/** Installs and queries Debian packages. */
import { spawnSync } from 'node:child_process';

/**
 * Without apt-get or root privileges, it only says what is missing.
 * @throws {Error} if apt-get fails
 */
export function installDebianPackages(packages: readonly string[]): void {
  if (packages.length === 0) return;
  const names = packages.join(' ');
  if (spawnSync('apt-get', ['--version']).status !== 0) {
    console.log(`Skipping these Debian packages, because this system has no apt-get: ${names}`);
  } else if (process.getuid?.() !== 0) {
    console.log(`Skipping the Debian packages. To add them: sudo apt-get install --no-install-recommends ${names}`);
  } else {
    console.log(`Installing ${names}`);
    aptGet('update');
    aptGet('install', '--yes', '--no-install-recommends', ...packages);
  }
}

/** @returns null if the package is not installed */
export function debianVersion(name: string): string | null {
  const { stdout } = spawnSync('dpkg-query', ['--show', name], { encoding: 'utf8' });
  return /\t(\S+)/.exec(stdout ?? '')?.[1] ?? null;
}

function aptGet(...args: readonly string[]): void {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  const { status } = spawnSync('apt-get', args, { stdio: 'inherit', env });
  if (status !== 0) throw new Error(`apt-get ${args[0]} failed; its output is above.`);
}
