/**
 * A disk for the stories and the Playground. Most runs are not about the disk, so a commit to the transaction log takes no
 * time, and is part of the step that causes it.
 */
import type { Disk, DiskFile } from '#00-introduction/world.js';
import { withOverrides } from '#simulator/cluster/ensemble/with-overrides.js';

const LOG_FILE = /\/log\.[0-9a-f]+$/;

/** @param isTimed whether an fsync takes its usual time now, so that a story can show what happens meanwhile */
export function storyDisk(disk: Disk, isTimed: () => boolean = () => false): Disk {
  let isLinkingLog = false;
  return withOverrides(disk, {
    openAsync(path, mode) {
      if (mode !== 'create' || !LOG_FILE.test(path)) return disk.openAsync(path, mode);
      isLinkingLog = true;
      return instantly(() => logFile(disk.open(path, mode), isTimed));
    },
    syncDirectoryAsync(directory) {
      if (!isLinkingLog) return disk.syncDirectoryAsync(directory);
      isLinkingLog = false;
      return instantly(() => disk.syncDirectory(directory));
    },
  });
}

function logFile(file: DiskFile, isTimed: () => boolean): DiskFile {
  return withOverrides(file, {
    write: async (bytes, positionBytes) => file.writeNow(bytes, positionBytes),
    sync: () => (isTimed() ? file.sync() : instantly(() => file.syncNow())),
  });
}

/** Runs after the caller's own statements, but before simulated time advances. */
const instantly = <T>(action: () => T): Promise<T> => Promise.resolve().then(action);
