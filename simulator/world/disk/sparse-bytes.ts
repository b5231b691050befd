/**
 * Sparse storage for the contents of a simulated file. All-zero pages take no memory, because a preallocated
 * transaction log consists mostly of zeros.
 */
import { Buffer } from 'node:buffer';

const PAGE_BYTES = 4096;
const ZEROES = Buffer.alloc(PAGE_BYTES);

export class SparseBytes {
  private pages = new Map<number, Uint8Array>();
  /** The pages that no clone shares. Any other is copied before it changes. */
  private readonly ownPages = new Set<number>();
  private size = 0;

  get sizeBytes(): number {
    return this.size;
  }

  clone(): SparseBytes {
    const copy = new SparseBytes();
    copy.size = this.size;
    copy.pages = new Map(this.pages);
    this.ownPages.clear();
    return copy;
  }

  /** @returns the number of bytes read */
  read(into: Uint8Array, position: number): number {
    const length = Math.max(0, Math.min(into.length, this.size - position));
    forEachPage(position, length, (number, offset, done, count) => {
      const page = this.pages.get(number);
      if (page === undefined) into.fill(0, done, done + count);
      else into.set(page.subarray(offset, offset + count), done);
    });
    return length;
  }

  write(bytes: Uint8Array, position: number): void {
    forEachPage(position, bytes.length, (number, offset, done, count) => {
      const piece = bytes.subarray(done, done + count);
      if (this.pages.has(number) || !isZero(piece)) this.writablePage(number).set(piece, offset);
    });
    if (bytes.length > 0) this.size = Math.max(this.size, position + bytes.length);
  }

  /** Truncates the contents, or extends them with zeros. */
  resize(sizeBytes: number): void {
    const lastPage = Math.floor(sizeBytes / PAGE_BYTES);
    if (sizeBytes < this.size) {
      for (const number of [...this.pages.keys()]) if (number > lastPage) this.pages.delete(number);
      if (this.pages.has(lastPage)) this.writablePage(lastPage).fill(0, sizeBytes % PAGE_BYTES);
    }
    this.size = sizeBytes;
  }

  private writablePage(number: number): Uint8Array {
    const page = this.pages.get(number);
    if (page && this.ownPages.has(number)) return page;
    const own = page?.slice() ?? new Uint8Array(PAGE_BYTES);
    this.pages.set(number, own);
    this.ownPages.add(number);
    return own;
  }
}

/**
 * @param visit receives the page number, the offset within the page, the offset within the range, and the byte count
 */
function forEachPage(
  position: number,
  length: number,
  visit: (page: number, offset: number, done: number, count: number) => void,
): void {
  for (let done = 0; done < length;) {
    const at = position + done;
    const offset = at % PAGE_BYTES;
    const count = Math.min(PAGE_BYTES - offset, length - done);
    visit(Math.floor(at / PAGE_BYTES), offset, done, count);
    done += count;
  }
}

function isZero(bytes: Uint8Array): boolean {
  return Buffer.compare(bytes, ZEROES.subarray(0, bytes.length)) === 0;
}
