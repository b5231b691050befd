/** The checks of lab 20, in the order of the text. Each unit check needs only gaps up to its own. */
import type { Disk } from '#00-introduction/world.js';
import { sortLogNames } from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/txn-log-error.js';
import { classifyLogEnd, findEntryEnd, readTxnLog } from '#20-data-files/txn-log-reader.js';
import { readRawEntries } from '#commands/files/repair/raw-log-entries.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { LOG_GAME } from './grade-calls.js';
import { changed, fileOf, logOf, windowOf } from './grade-logs.js';

const WHOLE = 'Only what is as it was written is an entry.';
const NO_SMALLER_TRUTH = 'What was acknowledged is there, or the server says that it is not.';
const STARTS = 'A power cut is no reason not to start.';
const IN_ORDER = 'A history has no holes.';
const AS_PROMISED = 'Each function does what the comment above it says.';

const MAX_BODY_BYTES = 1000;

// ------------------------------------------------------------------------------------------------- 20.1 one entry

function look(attempt: Attempt, bytes: Buffer, startBytes: number, what: string): ReturnType<typeof findEntryEnd> {
  attempt.record(`findEntryEnd(window, ${startBytes}, ${MAX_BODY_BYTES}) ${what}`);
  return findEntryEnd(windowOf(bytes), startBytes, MAX_BODY_BYTES);
}

unit({ gap: '20.1', name: 'a whole entry ends behind its B', invariant: WHOLE }, (attempt) => {
  const { bytes, boundaries } = logOf(2);
  const [first = 0, second = 0, end = 0] = boundaries;
  attempt.equal(look(attempt, bytes, first, 'for the first entry of two'), second);
  attempt.equal(look(attempt, bytes, second, 'for the second'), end);
});

unit({ gap: '20.1', name: 'behind the last entry there are zeros, or nothing', invariant: WHOLE }, (attempt) => {
  const { bytes, boundaries } = logOf(1, 20, 100);
  const end = boundaries[1] ?? 0;
  attempt.equal(look(attempt, bytes, end, 'where 100 zeros follow'), 'padding');
  attempt.equal(look(attempt, bytes.subarray(0, end + 12), end, 'where 12 zeros follow'), 'padding');
  attempt.equal(look(attempt, bytes.subarray(0, end), end, 'where the file ends'), 'end-of-file');
});

unit({ gap: '20.1', name: 'half an entry is none', invariant: WHOLE }, (attempt) => {
  const { bytes, boundaries } = logOf(1);
  const [start = 0, end = 0] = boundaries;
  attempt.equal(look(attempt, bytes.subarray(0, end - 1), start, 'where the last byte is missing'), 'partial-entry');
  attempt.equal(look(attempt, bytes.subarray(0, start + 5), start, 'where there are 5 bytes'), 'partial-entry');
});

unit({ gap: '20.1', name: 'other bytes have another checksum', invariant: WHOLE }, (attempt) => {
  const { bytes, boundaries } = logOf(1);
  const [start = 0] = boundaries;
  attempt.equal(
    look(attempt, changed(bytes, start + 40, 1), start, 'where a byte of the body has changed'),
    'checksum',
  );
});

unit({ gap: '20.1', name: 'no length is believed that an entry can not have', invariant: WHOLE }, (attempt) => {
  const { bytes, boundaries } = logOf(1);
  const [start = 0, end = 0] = boundaries;
  const long = changed(bytes, start + 8, 0x7f);
  attempt.equal(look(attempt, long, start, 'where the length is two thousand millions'), 'unreasonable-length');
  const bodyBytes = end - start - 13;
  attempt.record(`findEntryEnd(window, ${start}, ${bodyBytes}) for an entry with a body of ${bodyBytes} bytes`);
  attempt.equal(findEntryEnd(windowOf(bytes), start, bodyBytes), end);
});

// -------------------------------------------------------------------------------------- 20.2 an end, or damage

unit({ gap: '20.2', name: 'half a write is the end of the last log', invariant: STARTS }, (attempt) => {
  const called = attempt.function('classifyLogEnd', classifyLogEnd);
  attempt.equal(
    called('partial-entry', { kind: 'torn' }, true, () => false),
    'partial-entry',
  );
  attempt.equal(
    called('checksum', { kind: 'torn' }, true, () => false),
    'torn-entry',
  );
});

unit({ gap: '20.2', name: 'what was whole once is damaged', invariant: NO_SMALLER_TRUTH }, (attempt) => {
  const called = attempt.function('classifyLogEnd', classifyLogEnd);
  const tail = { kind: 'entries-follow', entryBytes: 500 } as const;
  attempt.equal(
    called('checksum', tail, false, () => false),
    null,
  );
});

// ------------------------------------------------------------------------------------ 20.3 from one to the next

unit({ gap: '20.3', name: 'each transaction comes once, with its place', invariant: IN_ORDER }, (attempt) => {
  const { bytes, boundaries } = logOf(3);
  const log = readTxnLog(fileOf(bytes));
  for (const expected of [1, 2, 3]) {
    attempt.record(`log.next(), for the ${['first', 'second', 'third'][expected - 1]} time`);
    const entry = log.next();
    attempt.equal(Number(entry?.transaction.header.zxid), expected, 'the number of the transaction');
    attempt.equal([entry?.startBytes, entry?.endBytes], boundaries.slice(expected - 1, expected + 1), 'its place');
  }
});

// ----------------------------------------------------------------------------------------- 20.4 the rest of the file

unit({ gap: '20.4', name: 'a sound log ends with zeros, and can be appended to', invariant: STARTS }, (attempt) => {
  const { bytes, boundaries } = logOf(2, 20, 100);
  const log = readTxnLog(fileOf(bytes), { isLastLog: true, onTornTail: 'cut' });
  attempt.record('a log of 2 entries and 100 zeros is read to its end');
  attempt.equal([...log].length, 2, 'how many entries were read');
  attempt.equal(log.end, { reason: 'padding', endBytes: boundaries[2] ?? 0, needsTruncation: false }, 'log.end');
});

unit({ gap: '20.4', name: 'a leftover has to be cut off', invariant: NO_SMALLER_TRUTH }, (attempt) => {
  const { bytes, boundaries } = logOf(2);
  const log = readTxnLog(fileOf(bytes.subarray(0, -3)), { isLastLog: true, onTornTail: 'cut' });
  attempt.record('a log is read that lacks the last 3 bytes of its second entry');
  attempt.equal([...log].length, 1, 'how many entries were read');
  attempt.equal(log.end, { reason: 'partial-entry', endBytes: boundaries[1] ?? 0, needsTruncation: true }, 'log.end');
});

unit({ gap: '20.4', name: 'damage is an error, and no end', invariant: NO_SMALLER_TRUTH }, (attempt) => {
  const { bytes, boundaries } = logOf(3);
  const log = readTxnLog(fileOf(changed(bytes, (boundaries[1] ?? 0) + 40, 1)));
  attempt.record('a byte of the second of 3 entries has changed; all are read');
  attempt.throws(() => [...log], TxnLogError, 'reading it');
});

// -------------------------------------------------------------------------------- 20.5 the first sixteen bytes

unit({ gap: '20.5', name: 'a log that was being made has nothing in it', invariant: STARTS }, (attempt) => {
  const { bytes } = logOf(0);
  for (const left of [3, 0]) {
    const file = Buffer.concat([bytes.subarray(0, left), Buffer.alloc(100)]);
    attempt.record(`the newest log has ${left} bytes of its header, and zeros`);
    const log = readTxnLog(fileOf(file), { isLastLog: true, onTornTail: 'cut' });
    attempt.equal(log.end, { reason: 'no-header', endBytes: 0, needsTruncation: true }, 'log.end');
  }
});

unit({ gap: '20.5', name: 'another file is no log', invariant: NO_SMALLER_TRUTH }, (attempt) => {
  attempt.record('the newest log begins with "some other", a zero, "file"');
  const read = () =>
    readTxnLog(fileOf(Buffer.from('some other\0file, and more')), { isLastLog: true, onTornTail: 'cut' });
  attempt.throws(read, TxnLogError, 'reading it');
});

// -------------------------------------------------------------------------------------------- a server, simulated

/** Enough for a write to lie in several sectors. */
const DATA = 'x'.repeat(400);

/** Clients that write at the same time, so that several transactions wait for the same sync. */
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
  // Each has several requests under way.
  for (const [who, client] of clients.entries()) {
    for (let hand = 0; hand < 8; hand++) write(client, `node-${round}-${who}-${hand}`).catch(() => {});
  }
  let eventsLeft = 1 + attempt.random.integer(12);
  const stop = zoo.simulation.onEvent((event) => {
    if (event.kind === 'write' && event.path.includes('/log.') && eventsLeft-- === 0) zoo.crash();
  });
  await zoo.simulation.runUntil(() => !zoo.machine.isRunning);
  stop();
  attempt.record('the power fails while the server writes');
  return acknowledged;
}

simulated(
  {
    gap: '20.2',
    name: 'after a power cut the server starts, with all that was acknowledged',
    invariant: STARTS,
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
      const refusal = await startOf(zoo);
      attempt.equal(refusal, null, 'why it does not start');
      const missing = acknowledged.filter((path) => !zoo.server?.tree.get(path));
      attempt.equal(missing, [], 'what was acknowledged, and is not there');
    }
  },
);

/** @returns why it refuses to start; null when it does not */
async function startOf(zoo: SimulatedServer): Promise<string | null> {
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
    name: 'a damaged log is never read as a smaller truth',
    invariant: NO_SMALLER_TRUTH,
    points: 3,
    seeds: 16,
  },
  async (attempt) => {
    const zoo = new SimulatedServer({ seed: attempt.seed });
    // It may give up here.
    attempt.observe({ simulation: zoo.simulation, transcript: zoo.transcript });
    await zoo.settle(zoo.start());
    const alice = await zoo.settle(zoo.connect('alice'));
    attempt.record('alice creates 20 nodes');
    for (let i = 0; i < 20; i++) await zoo.settle(alice.create(`/node-${i}`, 'data'));
    zoo.crash();
    zoo.machine.restart();
    changeBit(attempt, zoo.machine.world.disk, `${zoo.config.dataDir}/version-2`);
    const refusal = await startOf(zoo);
    if (refusal !== null) return;
    const nodes = Array.from({ length: 20 }, (_, i) => `/node-${i}`).filter((path) => zoo.server?.tree.get(path));
    attempt.assert(
      nodes.length === 20,
      'it has all 20 nodes, or does not start',
      `it has started with ${nodes.length}`,
    );
  },
);

/** Somewhere in the log, but not in its last transaction: that could have been under way. */
function changeBit(attempt: SimulatedAttempt, disk: Disk, directory: string): void {
  const [log] = sortLogNames(disk.list(directory));
  const file = disk.open(`${directory}/${log?.name}`, 'write');
  const places = [...readRawEntries(file)].map(({ startBytes, endBytes }) => ({ startBytes, endBytes }));
  const { startBytes = 0, endBytes = 0 } = places[attempt.random.integer(places.length - 1)] ?? {};
  const at = startBytes + attempt.random.integer(endBytes - startBytes);
  const byte = new Uint8Array(1);
  file.read(byte, at);
  file.writeNow(
    byte.map((value) => value ^ (1 << attempt.random.integer(8))),
    at,
  );
  file.syncNow();
  file.close();
  attempt.record(`a bit at offset ${at} of ${log?.name} has changed; the entry there begins at ${startBytes}`);
}

compared({ gap: '20.3', name: 'whatever has happened to a log', invariant: AS_PROMISED, points: 5 }, LOG_GAME);
