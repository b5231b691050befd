/** Tells whether a bundle is older than the sources that it was built from. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Recurses by hand: Node's recursive `readdir` takes several times as long, and this runs at every start. */
export function hasSourceNewerThan(directory: string, builtMs: number): boolean {
  return readdirSync(directory, { withFileTypes: true }).some((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return hasSourceNewerThan(path, builtMs);
    return entry.name.endsWith('.ts') && !entry.name.endsWith('.test.ts') && statSync(path).mtimeMs > builtMs;
  });
}
