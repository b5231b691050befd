/** The checks of lab 20, in the order of the chapter. Each unit check depends only on the gaps up to its own. */
import { Buffer } from 'node:buffer';
import type { Disk } from '#00-introduction/world.js';
import { sortLogNames } from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { classifyLogEnd, findEntryEnd, readTxnLog } from '#20-data-files/txn-log-reader.js';
import { readRawEntries } from '#commands/files/repair/raw-log-entries.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { budget, compared, simulated, unit } from '../runner/checks/checks.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { measureReads } from './grade-budget.js';
import { LOG_COMPARISON, LOG_SITUATIONS } from './grade-calls.js';
import { fileOf, logOf, overwritten, undecidableTail, windowOf } from './grade-logs.js';

const VALID_ENTRIES = 'An entry is valid only if it is exactly as it was written.';
const NO_SILENT_LOSS = 'The server recovers every acknowledged write, or reports that it cannot.';
const SURVIVES_POWER_LOSS = 'A power loss does not prevent startup.';
const NO_GAPS = 'The transaction history has no gaps.';
const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';

const MAX_BODY_BYTES = 1000;

// ------------------------------------------------------------------------------------------ 20.1 validating an entry

function callFindEntryEnd(
  attempt: Attempt,
  bytes: Buffer,
  startBytes: number,
  description: string,
): ReturnType<typeof findEntryEnd> {
  attempt.record(`findEntryEnd(window, ${startBytes}, ${MAX_BODY_BYTES}) ${description}`);
  return findEntryEnd(windowOf(bytes), startBytes, MAX_BODY_BYTES);
}

unit({ gap: '20.1', name: 'a valid entry ends after its closing B', invariant: VALID_ENTRIES }, (attempt) => {
  const { bytes, boundaries } = logOf(2);
  const [first = 0, second = 0, end = 0] = boundaries;
  attempt.equal(callFindEntryEnd(attempt, bytes, first, 'for the first entry of two'), second);
  attempt.equal(callFindEntryEnd(attempt, bytes, second, 'for the second entry'), end);
});

unit(
  { gap: '20.1', name: 'the last entry is followed by padding or the end of the file', invariant: VALID_ENTRIES },
  (attempt) => {
    const { bytes, boundaries } = logOf(1, 20, 100);
    const end = boundaries[1] ?? 0;
    attempt.equal(callFindEntryEnd(attempt, bytes, end, 'where 100 zeros follow'), 'padding');
    attempt.equal(callFindEntryEnd(attempt, bytes.subarray(0, end + 12), end, 'where 12 zeros follow'), 'padding');
    attempt.equal(callFindEntryEnd(attempt, bytes.subarray(0, end), end, 'where the file ends'), 'end-of-file');
  },
);

unit({ gap: '20.1', name: 'an incomplete entry is a partial entry', invariant: VALID_ENTRIES }, (attempt) => {
  const { bytes, boundaries } = logOf(1);
  const [start = 0, end = 0] = boundaries;
  attempt.equal(
    callFindEntryEnd(attempt, bytes.subarray(0, end - 1), start, 'where the last byte is missing'),
    'partial-entry',
  );
  attempt.equal(
    callFindEntryEnd(attempt, bytes.subarray(0, start + 5), start, 'where only 5 bytes remain'),
    'partial-entry',
  );
});

unit({ gap: '20.1', name: 'a modified body fails the checksum', invariant: VALID_ENTRIES }, (attempt) => {
  const { bytes, boundaries } = logOf(1);
  const [start = 0] = boundaries;
  attempt.equal(
    callFindEntryEnd(attempt, overwritten(bytes, start + 40, 1), start, 'where a byte of the body has changed'),
    'checksum',
  );
});

unit(
  {
    gap: '20.1',
    name: 'a length above the limit is rejected, and one at the limit is accepted',
    invariant: VALID_ENTRIES,
  },
  (attempt) => {
    const { bytes, boundaries } = logOf(1);
    const [start = 0, end = 0] = boundaries;
    const long = overwritten(bytes, start + 8, 0x7f);
    attempt.equal(
      callFindEntryEnd(attempt, long, start, 'where the length is about two billion'),
      'unreasonable-length',
    );
    const bodyBytes = end - start - 13;
    attempt.record(`findEntryEnd(window, ${start}, ${bodyBytes}) for an entry with a body of ${bodyBytes} bytes`);
    attempt.equal(findEntryEnd(windowOf(bytes), start, bodyBytes), end);
    attempt.record(`findEntryEnd(window, ${start}, ${bodyBytes - 1}) for the same entry`);
    attempt.equal(findEntryEnd(windowOf(bytes), start, bodyBytes - 1), 'unreasonable-length');
  },
);

// ----------------------------------------------------------------------------------- 20.2 end of log or corruption

unit({ gap: '20.2', name: 'a torn write ends the newest log', invariant: SURVIVES_POWER_LOSS }, (attempt) => {
  const classify = attempt.function('classifyLogEnd', classifyLogEnd);
  attempt.equal(
    classify('partial-entry', { kind: 'torn' }, true, () => false),
    'partial-entry',
  );
  attempt.equal(
    classify('checksum', { kind: 'torn' }, true, () => false),
    'torn-entry',
  );
});

unit(
  { gap: '20.2', name: 'an invalid entry followed by a valid one is corruption', invariant: NO_SILENT_LOSS },
  (attempt) => {
    const classify = attempt.function('classifyLogEnd', classifyLogEnd);
    const tail = { kind: 'entries-follow', entryBytes: 500 } as const;
    attempt.equal(
      classify('checksum', tail, false, () => false),
      null,
    );
  },
);

// ---------------------------------------------------------------------------------------- 20.3 reading the next entry

unit(
  { gap: '20.3', name: 'next returns each transaction once, with its byte range', invariant: NO_GAPS },
  (attempt) => {
    const { bytes, boundaries } = logOf(3);
    const log = readTxnLog(fileOf(bytes));
    for (const expected of [1, 2, 3]) {
      attempt.record(`log.next(), for the ${['first', 'second', 'third'][expected - 1]} time`);
      const entry = log.next();
      attempt.equal(Number(entry?.transaction.header.zxid), expected, "the transaction's zxid");
      attempt.equal(
        [entry?.startBytes, entry?.endBytes],
        boundaries.slice(expected - 1, expected + 1),
        "the entry's byte range",
      );
    }
  },
);

// ------------------------------------------------------------------------------------------ 20.4 classifying the tail

unit(
  { gap: '20.4', name: 'an intact log ends in padding and needs no truncation', invariant: SURVIVES_POWER_LOSS },
  (attempt) => {
    const { bytes, boundaries } = logOf(2, 20, 100);
    const log = readTxnLog(fileOf(bytes), { isLastLog: true, onTornTail: 'cut' });
    attempt.record('read a log of 2 entries followed by 100 zeros');
    attempt.equal([...log].length, 2, 'the number of entries read');
    attempt.equal(log.end, { reason: 'padding', endBytes: boundaries[2] ?? 0, needsTruncation: false }, 'log.end');
  },
);

unit({ gap: '20.4', name: 'a partial entry at the end needs truncation', invariant: NO_SILENT_LOSS }, (attempt) => {
  const { bytes, boundaries } = logOf(2);
  const log = readTxnLog(fileOf(bytes.subarray(0, -3)), { isLastLog: true, onTornTail: 'cut' });
  attempt.record('read a log whose second entry lacks its last 3 bytes');
  attempt.equal([...log].length, 1, 'the number of entries read');
  attempt.equal(log.end, { reason: 'partial-entry', endBytes: boundaries[1] ?? 0, needsTruncation: true }, 'log.end');
});

unit(
  { gap: '20.4', name: 'corruption throws an error instead of ending the log', invariant: NO_SILENT_LOSS },
  (attempt) => {
    const { bytes, boundaries } = logOf(3);
    const log = readTxnLog(fileOf(overwritten(bytes, (boundaries[1] ?? 0) + 40, 1)));
    attempt.record('read a log of 3 entries with a corrupt byte in the second');
    attempt.throws(() => [...log], TxnLogError, 'reading the log');
  },
);

// ------------------------------------------------------------------------------------------- 20.5 a torn file header

unit({ gap: '20.5', name: 'a log with an unwritten header is empty', invariant: SURVIVES_POWER_LOSS }, (attempt) => {
  const { bytes } = logOf(0);
  for (const headerBytes of [3, 0]) {
    const file = Buffer.concat([bytes.subarray(0, headerBytes), Buffer.alloc(100)]);
    attempt.record(`the newest log has ${headerBytes} bytes of its header, followed by zeros`);
    const log = readTxnLog(fileOf(file), { isLastLog: true, onTornTail: 'cut' });
    attempt.equal(log.end, { reason: 'no-header', endBytes: 0, needsTruncation: true }, 'log.end');
  }
});

unit({ gap: '20.5', name: 'a file with other content is not a log', invariant: NO_SILENT_LOSS }, (attempt) => {
  attempt.record('the newest log starts with "some other", a zero byte and "file"');
  const read = () =>
    readTxnLog(fileOf(Buffer.from('some other\0file, and more')), { isLastLog: true, onTornTail: 'cut' });
  attempt.throws(read, TxnLogError, 'reading the log');
});

unit(
  { gap: '20.5', name: 'a file that may contain a valid entry is not treated as empty', invariant: NO_SILENT_LOSS },
  (attempt) => {
    attempt.record('the newest log starts with 16 zeros, and classifyTail reports the rest as undecided');
    const file = fileOf(Buffer.concat([Buffer.alloc(16), undecidableTail()]));
    attempt.throws(() => readTxnLog(file, { isLastLog: true, onTornTail: 'cut' }).end, TxnLogError, 'reading the log');
  },
);

// ------------------------------------------------------------------------------------------------ simulated server

/** Large enough for a write to span several sectors. */
const DATA = 'x'.repeat(400);

/** Runs concurrent writers, so that several transactions share one fsync, and cuts the power during a log write. */
async function writeUntilCrash(attempt: SimulatedAttempt, zoo: SimulatedServer, round: number): Promise<string[]> {
  const acknowledged: string[] = [];
  const clients = await zoo.settle(
    Promise.all(['alice', 'bob', 'carol'].map((name) => zoo.connect(`${name}${round}`))),
  );
  const write = async (client: (typeof clients)[number], name: string): Promise<void> => {
    for (let i = 0; zoo.server !== null; i++) {
      await client.create(`/${name}-${i}`, DATA);
      acknowledged.push(`/${name}-${i}`);
    }
  };
  // Each client keeps several requests in flight.
  for (const [clientIndex, client] of clients.entries()) {
    for (let writer = 0; writer < 8; writer++) write(client, `node-${round}-${clientIndex}-${writer}`).catch(() => {});
  }
  let eventsLeft = 1 + attempt.random.integer(12);
  const stop = zoo.simulation.onEvent((event) => {
    if (event.kind === 'write' && event.path.includes('/log.') && eventsLeft-- === 0) zoo.crash();
  });
  await zoo.simulation.runUntil(() => !zoo.machine.isRunning);
  stop();
  attempt.record('power is lost while the server is writing');
  return acknowledged;
}

simulated(
  {
    gap: '20.2',
    name: 'after a power loss, the server starts and has every acknowledged write',
    invariant: SURVIVES_POWER_LOSS,
    points: 3,
    seeds: 12,
  },
  async (attempt) => {
    const zoo = attempt.server();
    await zoo.settle(zoo.start());
    const acknowledged: string[] = [];
    for (let round = 1; round <= 4; round++) {
      acknowledged.push(...(await writeUntilCrash(attempt, zoo, round)));
      zoo.machine.restart();
      const startupError = await tryStart(zoo);
      attempt.equal(startupError, null, 'the startup error');
      const missing = acknowledged.filter((path) => !zoo.server?.tree.get(path));
      attempt.safety('committed-writes-survive').equal(missing, [], 'the acknowledged nodes that are missing');
    }
  },
);

/** @returns the message of the `TxnLogError` that prevents startup, or null if the server starts */
async function tryStart(zoo: SimulatedServer): Promise<string | null> {
  try {
    await zoo.settle(zoo.start());
    return null;
  } catch (error) {
    if (error instanceof TxnLogError) return error.message;
    throw error;
  }
}

simulated(
  {
    gap: '20.2',
    name: 'a corrupt log never causes silent data loss',
    invariant: NO_SILENT_LOSS,
    points: 3,
    seeds: 16,
  },
  async (attempt) => {
    const zoo = new SimulatedServer({ seed: attempt.seed });
    // Not `attempt.server()`, because this server is allowed to fail at startup.
    attempt.observe({ simulation: zoo.simulation, transcript: zoo.transcript, zoo });
    await zoo.settle(zoo.start());
    const alice = await zoo.settle(zoo.connect('alice'));
    attempt.record('alice creates 20 nodes');
    for (let i = 0; i < 20; i++) await zoo.settle(alice.create(`/node-${i}`, 'data'));
    zoo.crash();
    zoo.machine.restart();
    flipRandomBit(attempt, zoo.machine.world.disk, `${zoo.config.dataDir}/version-2`);
    const startupError = await tryStart(zoo);
    if (startupError !== null) return;
    const nodes = Array.from({ length: 20 }, (_, i) => `/node-${i}`).filter((path) => zoo.server?.tree.get(path));
    attempt
      .safety('committed-writes-survive')
      .assert(
        nodes.length === 20,
        'the server has all 20 nodes or refuses to start',
        `the server started with only ${nodes.length}`,
      );
  },
);

/** Flips a bit in any entry but the last, where it would be indistinguishable from a torn write. */
function flipRandomBit(attempt: SimulatedAttempt, disk: Disk, directory: string): void {
  const [log] = sortLogNames(disk.list(directory));
  const file = disk.open(`${directory}/${log?.name}`, 'write');
  const ranges = [...readRawEntries(file)].map(({ startBytes, endBytes }) => ({ startBytes, endBytes }));
  const { startBytes = 0, endBytes = 0 } = ranges[attempt.random.integer(ranges.length - 1)] ?? {};
  const at = startBytes + attempt.random.integer(endBytes - startBytes);
  const byte = new Uint8Array(1);
  file.read(byte, at);
  file.writeNow(
    byte.map((value) => value ^ (1 << attempt.random.integer(8))),
    at,
  );
  file.syncNow();
  file.close();
  attempt.record(`a bit is flipped at offset ${at} of ${log?.name}, in the entry that starts at ${startBytes}`);
}

compared(
  {
    gap: '20.3',
    name: 'matches the reference on randomly corrupted logs',
    invariant: MATCHES_CONTRACT,
    points: 5,
    situations: LOG_SITUATIONS,
  },
  LOG_COMPARISON,
);

budget(
  {
    gap: '20.4',
    name: 'the padding is read once for recovery, and not for a reread',
    invariant: 'Reading a log costs one pass over the file.',
    unit: 'KiB read',
    reference: 8960,
    limit: 11_000,
  },
  measureReads,
);
