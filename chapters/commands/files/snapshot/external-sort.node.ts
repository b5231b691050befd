/**
 * An external merge sort, for data that does not fit in memory. Entries are buffered, sorted and spilled to a temporary
 * file in runs. Iteration merges the runs and buffers only a small chunk of each. A small input never reaches the disk.
 */
import { Buffer } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { FilesError } from '#commands/files/command-context.node.js';

const RUN_CHARACTERS = 0x40_0000;
const CHUNK_BYTES = 0x4000;

/** A sort key and any JSON-serializable value. */
type Entry<T> = readonly [key: string, value: T];

/** Yields entries in key order, and can be iterated repeatedly. The sort is stable. */
export class ExternalSort<T> implements Iterable<Entry<T>>, Disposable {
  private readonly runCharacters: number;
  /** Entries not yet spilled, already serialized as lines. */
  private pending: Entry<string>[] = [];
  private pendingCharacters = 0;
  private file: number | null = null;
  /** The end offset of each run in the file. */
  private readonly runEndOffsets: number[] = [];

  constructor(runCharacters = RUN_CHARACTERS) {
    this.runCharacters = runCharacters;
  }

  /** @throws {FilesError} if the temporary file cannot be written */
  add(key: string, value: T): void {
    const line = `${JSON.stringify([key, value])}\n`;
    this.pending.push([key, line]);
    this.pendingCharacters += line.length;
    if (this.pendingCharacters >= this.runCharacters) this.spill();
  }

  [Symbol.iterator](): Iterator<Entry<T>> {
    const runs = this.runEndOffsets.map((end, i) =>
      readLines(this.file as number, this.runEndOffsets[i - 1] ?? 0, end),
    );
    return mergeAll([...runs, this.sortedPending()].map((lines) => parseEntries<T>(lines)));
  }

  [Symbol.dispose](): void {
    if (this.file !== null) closeSync(this.file);
    this.file = null;
  }

  private sortedPending(): string[] {
    return this.pending.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)).map(([, line]) => line);
  }

  private spill(): void {
    const run = Buffer.from(this.sortedPending().join(''));
    try {
      this.file ??= openUnlinkedTempFile();
      writeFileSync(this.file, run);
    } catch (error) {
      const reason = (error as Error).message;
      throw new FilesError(
        `Cannot write a temporary file in ${tmpdir()} to sort the nodes (${reason}). Set TMPDIR to another directory.`,
      );
    }
    this.runEndOffsets.push((this.runEndOffsets.at(-1) ?? 0) + run.length);
    this.pending = [];
    this.pendingCharacters = 0;
  }
}

/** The file is unlinked at once, so it disappears however the process exits. */
function openUnlinkedTempFile(): number {
  const path = join(tmpdir(), `zoowalk-sort-${randomUUID()}`);
  const file = openSync(path, 'wx+', 0o600);
  unlinkSync(path);
  return file;
}

function* readLines(file: number, startBytes: number, endBytes: number): Generator<string, void> {
  const chunk = Buffer.alloc(CHUNK_BYTES);
  const decoder = new StringDecoder();
  let partialLine = '';
  for (let at = startBytes; at < endBytes;) {
    const read = readSync(file, chunk, 0, Math.min(chunk.length, endBytes - at), at);
    at += read;
    const lines = (partialLine + decoder.write(chunk.subarray(0, read))).split('\n');
    partialLine = lines.pop() as string;
    yield* lines;
  }
}

function* parseEntries<T>(lines: Iterable<string>): Generator<Entry<T>, void> {
  for (const line of lines) yield JSON.parse(line) as Entry<T>;
}

/** Merges pairwise in a balanced tree, so each entry takes a logarithmic number of comparisons. */
function mergeAll<T>(runs: readonly Iterator<Entry<T>>[]): Iterator<Entry<T>> {
  if (runs.length === 1) return runs[0] as Iterator<Entry<T>>;
  const half = runs.length >> 1;
  return merge(mergeAll(runs.slice(0, half)), mergeAll(runs.slice(half)));
}

function* merge<T>(earlier: Iterator<Entry<T>>, later: Iterator<Entry<T>>): Generator<Entry<T>, void> {
  for (let a = earlier.next(), b = later.next(); !a.done || !b.done;) {
    if (b.done || (!a.done && a.value[0] <= b.value[0])) {
      yield a.value;
      a = earlier.next();
    } else {
      yield b.value;
      b = later.next();
    }
  }
}
