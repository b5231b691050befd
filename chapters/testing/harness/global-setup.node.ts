/** Runs once before Vitest starts its workers. */
import { statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { hasSourceNewerThan } from '#runtime/node/stale-bundle.node.js';
import { createClassArchive } from '#testing/peers/java.node.js';
import { peers, peersAreSkipped } from '#testing/peers/peers.node.js';

export async function setup(): Promise<void> {
  if (!isBundleCurrent()) {
    console.warn('dist/ is missing or out of date, so server processes will start slowly. To fix it: npm run build');
  }
  if (peersAreSkipped() || !peers.apacheServer.isInstalled()) return;
  await createClassArchive().catch((error: unknown) => {
    console.warn(`Java will start slowly, because its class archive could not be created. ${String(error)}`);
  });
}

function isBundleCurrent(): boolean {
  const bundle = statSync(new URL('../../../dist/zoowalk.js', import.meta.url), { throwIfNoEntry: false });
  return bundle !== undefined && !hasSourceNewerThan(fileURLToPath(new URL('../..', import.meta.url)), bundle.mtimeMs);
}
