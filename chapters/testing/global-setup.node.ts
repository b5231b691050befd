/** Runs once before Vitest starts its workers. */
import { createClassArchive } from '#testing/java.node.js';
import { peers, peersAreSkipped } from '#testing/peers.node.js';

export async function setup(): Promise<void> {
  if (peersAreSkipped() || !peers.apacheServer.isInstalled()) return;
  await createClassArchive().catch((error: unknown) => {
    console.warn(`Java will start slowly, because its class archive could not be created. ${String(error)}`);
  });
}
