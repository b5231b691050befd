/** Detects whether a bundle is older than its sources. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Recurses manually, because Node's recursive `readdir` is several times slower and this runs at every startup. */
export function hasSourceNewerThan(directory: string, builtMs: number): boolean {
  return readdirSync(directory, { withFileTypes: true }).some((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return hasSourceNewerThan(path, builtMs);
    return entry.name.endsWith('.ts') && !entry.name.endsWith('.test.ts') && statSync(path).mtimeMs > builtMs;
  });
}
