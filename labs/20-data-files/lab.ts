import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Where a log tears',
  goal: 'Read a log after a power cut, and never take damage for its end.',
  file: 'txn-log-reader.ts',
  effortMinutes: [40, 90],
  after: ['04'],
  points: 24,
  gaps: [
    {
      id: '20.1',
      title: 'One entry',
      hints: [
        'Checksum, length, body, `B`: you need the first twelve bytes to know how long the rest is. Does the file have twelve?',
        'Bring the twelve bytes into memory, read the length, look whether it makes sense; then bring all of the entry.',
        'The checksum in the file has 64 bits, and that of `adler32` has 32. What has to be in the others?',
      ],
    },
    {
      id: '20.2',
      title: 'An end, or damage',
      hints: [
        'Four kinds of tail, and what was found: draw the table before you write it.',
        'Two of the answers are only for who may cut. In a log that is not the last one, nothing can be under way.',
        'A whole entry behind a bad one was written later. Only a sector that was never written says that the bad one was not there yet.',
      ],
    },
    {
      id: '20.3',
      title: 'From one to the next',
      hints: [
        '`findEntryEnd` returns a number, or a word.',
        'Three fields remember where you are: `offset`, `lastZxid`, `logEnd`. When may each of them change?',
      ],
    },
    {
      id: '20.4',
      title: 'The rest of the file',
      hints: [
        'Two cases need no look at the rest of the file. In one of them there is none; in the other nobody wants to look.',
        '`needsTruncation` is for whoever appends to this file. What could happen if a leftover stayed behind a new entry?',
      ],
    },
    {
      id: '20.5',
      title: 'The first sixteen bytes',
      hints: [
        '`txnLogHeader()` has the bytes that should be there. Find the first one that is another.',
        'A header that the disk has lost looks like one that was never written. What tells them apart lies behind it.',
      ],
    },
  ],
});
