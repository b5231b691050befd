/** Detects a node_modules that is out of date, which is common after a `git pull`. */
import { existsSync } from 'node:fs';
import { LabError, readText, type Workspace } from '../project.node.js';

export function missingPackages(workspace: Workspace): string[] {
  const manifest = JSON.parse(readText(workspace.path('package.json'))) as { devDependencies: Record<string, string> };
  return Object.keys(manifest.devDependencies).filter((name) => !existsSync(workspace.path('node_modules', name)));
}

/**
 * Without this check, a missing package would look like an error in the learner's file.
 * @throws {LabError} if a package is missing
 */
export function requirePackages(workspace: Workspace): void {
  const missing = missingPackages(workspace);
  if (missing.length === 0) return;
  throw new LabError(`Some packages are not installed (${missing.join(', ')}).\nInstall them with: npm ci`);
}
