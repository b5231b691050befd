/** A file on a simulated disk. It tracks both the contents that programs see and the contents that are durable. */
import { applySurvivingChanges, type FileChange, type PowerLossMode } from '#simulator/world/disk/power-loss.js';
import { SparseBytes } from '#simulator/world/disk/sparse-bytes.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

export class SimulatedFile {
  /** The contents that reads return. */
  content = new SparseBytes();
  /** The contents that are guaranteed to survive a power loss. */
  durable = new SparseBytes();
  /** A byte that has rotted: reads return it with one bit flipped, until it is written again. */
  rottenPosition: number | null = null;
  /** The changes since the last fsync, oldest first. */
  private unsynced: FileChange[] = [];
  private syncedChanges = 0;

  /** The total number of changes ever made. */
  get changeCount(): number {
    return this.syncedChanges + this.unsynced.length;
  }

  clone(): SimulatedFile {
    const { content, durable, unsynced } = this;
    const copies = { content: content.clone(), durable: durable.clone(), unsynced: [...unsynced] };
    return Object.assign(new SimulatedFile(), this, copies);
  }

  /** @returns the number of bytes read */
  read(into: Uint8Array, position: number): number {
    const count = this.content.read(into, position);
    const index = (this.rottenPosition ?? -1) - position;
    if (index >= 0 && index < count) into[index] = (into[index] as number) ^ (1 << ((position + index) % 8));
    return count;
  }

  write(bytes: Uint8Array, position: number): void {
    if (bytes.length === 0) return;
    const index = (this.rottenPosition ?? -1) - position;
    if (index >= 0 && index < bytes.length) this.rottenPosition = null;
    this.content.write(bytes, position);
    this.unsynced.push({ kind: 'write', position, bytes: new Uint8Array(bytes) });
  }

  resize(sizeBytes: number): void {
    if (sizeBytes === this.content.sizeBytes) return;
    this.content.resize(sizeBytes);
    this.unsynced.push({ kind: 'resize', sizeBytes });
  }

  /** Makes the first `upToChange` changes durable. Changes made while the fsync was in flight are not included. */
  sync(upToChange: number): void {
    for (const change of this.drainChanges(upToChange)) {
      if (change.kind === 'write') this.durable.write(change.bytes, change.position);
      else this.durable.resize(change.sizeBytes);
    }
  }

  /**
   * Models a failed fsync. The operating system marks the pages clean although only some of them were written, so no
   * later fsync retries them. Reads still return the cached data.
   */
  failSync(upToChange: number, random: SeededRandom): void {
    applySurvivingChanges(this.durable, this.drainChanges(upToChange), random);
  }

  losePower(random: SeededRandom, lossMode: PowerLossMode): void {
    applySurvivingChanges(this.durable, this.drainChanges(this.changeCount), random, lossMode);
    this.content = this.durable.clone();
  }

  private drainChanges(upToChange: number): FileChange[] {
    const count = Math.max(0, upToChange - this.syncedChanges);
    this.syncedChanges += count;
    return this.unsynced.splice(0, count);
  }
}
