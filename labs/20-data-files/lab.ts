import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Torn writes in the transaction log',
  goal: 'Read a transaction log after a power loss, and never mistake corruption for the end of the log.',
  file: 'txn-log-reader.ts',
  effortMinutes: [40, 90],
  after: ['04'],
  points: 26,
  simulations: ['power-loss-during-write'],
  gaps: [
    {
      id: '20.1',
      title: 'Validating an entry',
      hints: [
        'An entry is a checksum, a length, a body and a `B`. You need its first 12 bytes to know how long the rest is. Does the file have 12 more bytes?',
        'Load the first 12 bytes, read the length and check that it is plausible. Only then load the entire entry.',
        'The stored checksum has 64 bits, but `adler32` returns 32. What must the other 32 be?',
      ],
    },
    {
      id: '20.2',
      title: 'End of log or corruption',
      hints: [
        'The result depends on the four kinds of tail and on `stopReason`. Draw the table before you write the code.',
        'Two of the results require `mayTruncate`. Only the newest log can have had a write in flight.',
        'A valid entry after an invalid one was written later. Only an unwritten sector shows that the invalid entry was never fsynced.',
      ],
    },
    {
      id: '20.3',
      title: 'Reading the next entry',
      hints: [
        '`findEntryEnd` returns either an offset or a string that gives the reason. Pass an offset to `readTransactionAt`, and a reason to `resolveEnd`.',
        "Three fields hold the reader's state: `offset`, `lastZxid` and `logEnd`. When may each of them change?",
      ],
    },
    {
      id: '20.4',
      title: 'Classifying the tail',
      hints: [
        'You can skip the scan in two cases: the reader is at the end of the file, or it has reached the padding and `checkPadding` is off.',
        '`needsTruncation` matters to the code that appends to this file. What could happen if leftover bytes remained after a new entry?',
        "A znode's data may contain a copy of older entries. `classifyTail` ignores them only if it gets the zxid of the last entry, so `next` must keep `lastZxid` up to date.",
        'Call `classifyTail` once. Pass its result to `classifyLogEnd`, along with a function that calls `hasUnwrittenSector` from `offset`. Null means corruption.',
      ],
    },
    {
      id: '20.5',
      title: 'A torn file header',
      hints: [
        '`txnLogHeader()` returns the expected bytes. Find the first byte that differs.',
        'A header that corruption has zeroed looks like one that was never written. Only the bytes after it tell them apart.',
        'Which of the four results of `classifyTail` make it certain that no valid entry follows?',
      ],
    },
  ],
});
