/** Tells whether a bundle is older than the sources that it was built from. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Recurses by hand: Node's recursive `readdir` takes several times as long, and this runs at every start. */
export function hasSourceNewerThan(folder: string, builtMs: number): boolean {
  return readdirSync(folder, { withFileTypes: true }).some((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return hasSourceNewerThan(path, builtMs);
    return entry.name.endsWith('.ts') && !entry.name.endsWith('.test.ts') && statSync(path).mtimeMs > builtMs;
  });
}
