/** Runs once before Vitest starts its workers. */
import { isBuildCurrent } from '#tests/harness/current-build.node.js';
import { createClassArchive } from '#tests/peers/java.node.js';
import { peers, peersAreSkipped } from '#tests/peers/peers.node.js';

export async function setup(): Promise<void> {
  if (!isBuildCurrent()) {
    console.warn('dist/ is missing or out of date, so server processes will start slowly. To fix it: npm run build');
  }
  // The lookup comes first, so that a wrong ZOOWALK_APACHE_HOME fails once instead of in every file.
  if (!peers.apacheServer.isInstalled() || peersAreSkipped()) return;
  await createClassArchive();
}
