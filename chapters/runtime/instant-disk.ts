/** A base for disks that never make their caller wait: each asynchronous operation simply runs the blocking one. */
import type { Buffer } from 'node:buffer';
import type { ByteRange, Disk, DiskFile } from '#00-introduction/world.js';

export abstract class InstantDisk {
  abstract list(directory: string): string[];
  abstract readFile(path: string): Buffer;
  abstract open(path: string, mode: Parameters<Disk['open']>[1]): DiskFile;
  abstract rename(from: string, to: string): void;
  abstract remove(path: string): void;

  syncDirectory(): void {}
  async syncDirectoryAsync(): Promise<void> {}

  async listAsync(directory: string): Promise<string[]> {
    return this.list(directory);
  }

  async sizeAsync(path: string): Promise<number> {
    return this.readFile(path).length;
  }

  async readFileAsync(path: string, range?: ByteRange): Promise<Buffer> {
    return this.readFile(path).subarray(range?.startBytes, range?.endBytes);
  }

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
