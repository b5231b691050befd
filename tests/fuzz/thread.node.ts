/** The worker thread for `runWithWatchdog`, which registers all fuzz targets. */
import { readFileSync } from 'node:fs';
import { fuzzInThread } from '#tests/fuzz/fuzz-in-thread.node.js';
import { golden } from '#tests/harness/project-files.node.js';

const readGolden = (name: string) => readFileSync(golden(name));
const diskTargets = () => import('#tests/fuzz/disk-targets.js');

// Only the chosen target is loaded, because the cost of reading the coverage grows with the amount of loaded code.
fuzzInThread({
  server: async () => new (await import('#tests/fuzz/server-target.js')).ServerTarget(),
  client: async () => new (await import('#tests/fuzz/client-target.js')).ClientTarget(),
  decoder: async () => new (await import('#tests/fuzz/decoder-target.js')).DecoderTarget(),
  log: async () => new (await diskTargets()).LogTarget(readGolden('log.1')),
  snapshot: async () => new (await diskTargets()).SnapshotTarget(readGolden('snapshot.1b')),
  packed: async () =>
    new (await diskTargets()).CompressedSnapshotTarget({
      gz: readGolden('snapshot.1b.gz'),
      snappy: readGolden('snapshot.1b.snappy'),
    }),
});
