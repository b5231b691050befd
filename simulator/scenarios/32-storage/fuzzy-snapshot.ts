/**
 * A scenario in which orders move between two workers during a fuzzy snapshot, followed by a power loss with or without
 * the log.
 */

import { sortLogNames, sortSnapshotNames, VERSION_DIR } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readSnapshot } from '#20-data-files/snapshot-reader.js';
import type { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import {
  LARGE_PATH,
  LOG_DELETED,
  NODES,
  SNAPSHOT_FINISHED,
  SNAPSHOT_STARTED,
  story,
} from '#simulator/scenarios/32-storage/fuzzy-snapshot-story.js';

/** Is written between the two nodes and fills a snapshot slice. */
const LARGE_NODE = { path: LARGE_PATH, data: 'x'.repeat(300_000) };
/** The time to write a slice, long enough for a transaction to run in between. */
const SLICE_MS = 20;

export const fuzzySnapshot: ServerStory = {
  title: 'A fuzzy snapshot',
  description:
    'w1 has 100 orders to pay and w2 has none. While a snapshot is being written, one transaction moves 60 of them to w2. Then the server loses power. Can it recover without the transaction log?',
  clients: ['w1', 'w2'],
  choices: { 'transaction log': ['intact', 'deleted'] },
  // The first snapshot starts at the seventh write or later, after the nodes have been created.
  config: () => ({ snapCount: 14 }),
  shows: { disk: true },
  async run({ zoo, choice, connect, wait, narrate }) {
    await zoo.start();
    const w1 = await connect('w1');
    await w1.create('/payout');
    await w1.create(NODES[0], '100');
    await w1.create(LARGE_NODE.path, LARGE_NODE.data);
    await w1.create(NODES[1], '0');
    zoo.machine.disk.faults.writeMs = [SLICE_MS, SLICE_MS];
    const snapshot = nextSnapshot(zoo);
    while (!snapshot.isStarted) await w1.setData('/payout', 'open');
    narrate('server', 'The server has started to write a snapshot.', SNAPSHOT_STARTED);
    await w1.multi([
      { op: 'setData', path: NODES[0], data: '40' },
      { op: 'setData', path: NODES[1], data: '60' },
    ]);
    await snapshot.finished;
    narrate('server', `The finished snapshot contains ${formatSnapshotOrders(zoo)}.`, SNAPSHOT_FINISHED);
    // The server would otherwise keep refusing w1, which has seen a later zxid than that of the renamed snapshot.
    if (choice('transaction log') === 'deleted') await w1.close();
    // These waits give the snapshot and the outage frames of their own.
    await wait(0);
    zoo.crash();
    await wait(0);
    zoo.machine.restart();
    if (choice('transaction log') === 'deleted') {
      keepOnlySnapshot(zoo);
      narrate('server', 'An operator deletes the transaction log, and keeps only the snapshot.', LOG_DELETED);
    }
    await zoo.start();
    const w2 = await connect('w2');
    const [first, second] = await Promise.all(NODES.map((path) => w2.getData(path)));
    narrate('w2', `reads ${first?.data} and ${second?.data}`);
    return `w1 has ${first?.data} orders, w2 has ${second?.data}`;
  },
  story,
};

function nextSnapshot(zoo: SimulatedServer): { readonly isStarted: boolean; readonly finished: Promise<void> } {
  const snapshot = { isStarted: false, finished: Promise.resolve() };
  let isRenamed = false;
  snapshot.finished = new Promise((resolve) => {
    const stop = zoo.simulation.onEvent((event) => {
      if (event.kind === 'create' && event.path.includes('snapshot')) snapshot.isStarted = true;
      if (event.kind === 'rename') isRenamed = true;
      // The rename survives a power loss only after the directory is fsynced.
      if (!isRenamed || event.kind !== 'sync' || !event.path.endsWith(VERSION_DIR)) return;
      stop();
      resolve();
    });
  });
  return snapshot;
}

function formatSnapshotOrders(zoo: SimulatedServer): string {
  const dir = `${zoo.config.dataDir}/${VERSION_DIR}`;
  const [newest] = sortSnapshotNames(zoo.machine.world.disk.list(dir));
  const path = `${dir}/${newest?.name}`;
  const orders = new Map<string, string>();
  readSnapshot(bufferSource(path, zoo.machine.world.disk.readFile(path)), {
    session() {},
    acl() {},
    node: (name, data) => void orders.set(name, String(data)),
  });
  return NODES.map((name) => `${name}=${orders.get(name) ?? 'nothing'}`).join(' and ');
}

/** Zoowalk refuses a fuzzy snapshot without its log, so this operator also gives it the name of a restored backup. */
function keepOnlySnapshot(zoo: SimulatedServer): void {
  const { disk } = zoo.machine.world;
  const dir = `${zoo.config.dataDir}/${VERSION_DIR}`;
  for (const { name } of sortLogNames(disk.list(dir))) disk.remove(`${dir}/${name}`);
  const [newest] = sortSnapshotNames(disk.list(dir));
  disk.rename(`${dir}/${newest?.name}`, `${dir}/snapshot.0`);
  disk.syncDirectory(dir);
}
