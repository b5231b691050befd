import { expect, test } from 'vitest';
import { sortSnapshotNames } from '#20-data-files/file-names.js';
import { isCopiedBackup } from '#32-storage/restore/copied-backup.js';

test.each([
  ['snapshot.50', false],
  ['snapshot.0 log.1', true],
  ['snapshot.1 log.100000001', true],
  ['snapshot.50 snapshot.50.gz log.51', true],
  ['snapshot.50 log.51', false],
  ['snapshot.0 snapshot.50 snapshot.50.gz snapshot.60 log.51', false],
])('the newest snapshot in "%s" came without its log: %s', (listing, expected) => {
  const names = listing.split(' ');
  expect(isCopiedBackup(sortSnapshotNames(names))).toBe(expected);
});
