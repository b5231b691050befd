import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { zipSync } from 'fflate';
import { packTar } from 'modern-tar';
import { expect, test } from 'vitest';
import { type Budget, openArchive, STUDENT_LIMITS } from './archives.node.js';
import { type Entry, LimitError } from './entries.node.js';

const TEXT = 'export const answer = 42;\n'.repeat(20);
const zipOf = (name: string, text = TEXT): Buffer => Buffer.from(zipSync({ [name]: Buffer.from(text) }));
const tarOf = async (...names: string[]): Promise<Buffer> =>
  Buffer.from(await packTar(names.map((name) => ({ header: { name, size: TEXT.length }, body: TEXT }))));

/** The offsets of fields in an entry of the central directory. */
const [FLAGS, METHOD, CHECKSUM, SIZE, NAME] = [8, 10, 16, 24, 46];

function patched(zip: Buffer, field: number, bytes: ArrayLike<number>): Buffer {
  zip.set(bytes, zip.lastIndexOf('PK\x01\x02') + field);
  return zip;
}

/** The path and text of every file. */
async function unpack(bytes: Buffer, budget: Budget = { ...STUDENT_LIMITS }): Promise<string[][]> {
  const readAll = async (entry: Entry): Promise<string[][]> =>
    entry.kind === 'file'
      ? [[entry.path, (await entry.read(10_000)).toString()]]
      : (await Promise.all(entry.list().map(readAll))).flat();
  return readAll(await openArchive({ kind: 'file', name: 'a.zip', path: '', read: async () => bytes }, budget));
}

test.each([
  ['UTF-8', zipOf('Jürgen'), 'Jürgen'],
  ['UTF-8 without its flag', patched(zipOf('Jürgen'), FLAGS, [0, 0]), 'Jürgen'],
  ['code page 437', patched(zipOf('Jurgen'), NAME + 1, [0x81]), 'Jürgen'],
  ['decomposed accents', zipOf('Ju\u0308rgen'), 'Jürgen'],
  ['backslashes', zipOf('a\\b.ts'), 'a/b.ts'],
  ['a path that leaves the archive', zipOf('/../../a.ts'), 'a.ts'],
  ['control characters', zipOf('a\x1b[2J\n'), 'a?[2J?'],
])('a name may have %s', async (_, zip, path) => {
  expect(await unpack(zip)).toEqual([[path, TEXT]]);
});

test.each([
  ['is encrypted', patched(zipOf('a'), FLAGS, [1]), 'it is encrypted'],
  ['uses bzip2', patched(zipOf('a'), METHOD, [12]), 'compression method is not supported'],
  ['has a wrong checksum', patched(zipOf('a'), CHECKSUM, [0, 0]), 'damaged (wrong checksum)'],
  ['is too large', zipOf('a', 'x'.repeat(10_001)), 'is larger than'],
  ['understates its size', patched(zipOf('a', 'x'.repeat(1e6)), SIZE, [9, 0, 0]), 'damaged (too many bytes'],
])('a member that %s is not read', async (_, zip, message) => {
  await expect(unpack(zip)).rejects.toThrow(message);
});

test('archives share a budget of members and of inflated bytes', async () => {
  const tar = await tarOf('a', 'b');
  const budget = { bytes: 2 * tar.length - 1, members: 3 };
  expect(await unpack(gzipSync(tar), budget)).toHaveLength(2);
  await expect(unpack(gzipSync(tar), { ...budget, members: 2 })).rejects.toThrow(LimitError);
  await expect(unpack(tar, { ...budget, bytes: tar.length })).rejects.toThrow(LimitError);
  await expect(unpack(zipOf('a'), { ...budget, members: 0 })).rejects.toThrow(LimitError);
});

test('a damaged archive yields a reason, and a zip never yields other contents', async () => {
  const originals = [zipOf('a/b.ts'), await tarOf('a/b.ts'), gzipSync(await tarOf('a/b.ts'))];
  const edits = fc.array(fc.tuple(fc.nat(600), fc.nat(255)), { minLength: 1, maxLength: 3 });
  const property = fc.property(fc.nat(2), edits, fc.option(fc.nat(600)), async (kind, changes, length) => {
    const bytes = Buffer.from(originals[kind] as Buffer).subarray(0, length ?? undefined);
    for (const [at, value] of changes) bytes[at % bytes.length] = value;
    const result = await unpack(bytes).catch((error: Error) => error);
    if (result instanceof Error) expect(result.message).toMatch(/^(?:the archive|the file|it|its) /);
    else if (kind === 0) for (const [, text] of result) expect(text).toBe(TEXT);
  });
  await fc.assert(property, { numRuns: 500 });
});
