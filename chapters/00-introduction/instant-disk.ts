/** A base for disks that never make their caller wait: each asynchronous operation simply runs the blocking one. */
import type { Disk, DiskFile } from '#00-introduction/world.js';

export abstract class InstantDisk {
  abstract open(path: string, mode: Parameters<Disk['open']>[1]): DiskFile;
  abstract rename(from: string, to: string): void;
  abstract remove(path: string): void;

  syncDirectory(): void {}
  async syncDirectoryAsync(): Promise<void> {}

  async openAsync(path: string, mode: Parameters<Disk['open']>[1]): Promise<DiskFile> {
    return this.open(path, mode);
  }

  async renameAsync(from: string, to: string): Promise<void> {
    this.rename(from, to);
  }

  async removeAsync(path: string): Promise<void> {
    this.remove(path);
  }
}
