/**
 * The timing of a standalone server's transaction log in the stories and the Playground. Most runs are not about the disk,
 * so a commit takes no time, and is part of the step that causes it. Only after a read or a pipelined request does an fsync
 * take its usual time, so that a story can show what happens meanwhile.
 */
import type { Disk, DiskFile } from '#00-introduction/world.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { withOverrides } from '#simulator/cluster/ensemble/with-overrides.js';

const LOG_FILE = /\/log\.[0-9a-f]+$/;
/** For how many commits a read or a pipelined request lets the disk take time. */
const TIMED_COMMITS = 16;

/** @param currentServer returns the server that uses the disk, once it serves */
export function storyDisk(disk: Disk, currentServer: () => ZooKeeperServer | null): Disk {
  const isNextCommitTimed = commitTimer(currentServer);
  let isLinkingLog = false;
  return withOverrides(disk, {
    openAsync(path, mode) {
      if (mode !== 'create' || !LOG_FILE.test(path)) return disk.openAsync(path, mode);
      isLinkingLog = true;
      return instantly(() => logFile(disk.open(path, mode), isNextCommitTimed));
    },
    syncDirectoryAsync(directory) {
      if (!isLinkingLog) return disk.syncDirectoryAsync(directory);
      isLinkingLog = false;
      return instantly(() => disk.syncDirectory(directory));
    },
  });
}

function commitTimer(currentServer: () => ZooKeeperServer | null): () => boolean {
  let lastReadCount = 0;
  let remaining = 0;
  return () => {
    const server = currentServer();
    const readCount = server?.state.stats.reads ?? 0;
    const isPipelined = server?.cnxns.connections.some(({ order }) => order.length > 1);
    if (readCount !== lastReadCount || (remaining === 0 && isPipelined)) remaining = TIMED_COMMITS;
    lastReadCount = readCount;
    if (remaining === 0) return false;
    remaining--;
    return true;
  };
}

function logFile(file: DiskFile, isNextCommitTimed: () => boolean): DiskFile {
  let isTimed = false;
  return withOverrides(file, {
    async write(bytes, positionBytes) {
      const isPreallocation = bytes.every((byte) => byte === 0);
      if (isPreallocation && isTimed) return file.write(bytes, positionBytes);
      if (!isPreallocation && positionBytes > 0) isTimed = isNextCommitTimed();
      file.writeNow(bytes, positionBytes);
    },
    sync: () => (isTimed ? file.sync() : instantly(() => file.syncNow())),
  });
}

/** Runs after the caller's own statements, but before simulated time advances. */
const instantly = <T>(action: () => T): Promise<T> => Promise.resolve().then(action);
