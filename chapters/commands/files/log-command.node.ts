/**
 * `zoowalk files log`: dumps a transaction log, or writes a repaired or truncated copy of it.
 *
 * @apache zkTxnLogToolkit.sh
 */
import { Command, InvalidArgumentError } from 'commander';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { dumpLog } from '#20-data-files/dump/dump-log.js';
import { formatHex, formatIsoTime } from '#20-data-files/dump/format-record.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { type CommandContext, FilesError, type Terminal } from '#commands/files/command-context.node.js';
import { withLog } from '#commands/files/file-source.node.js';
import { apacheLogLines } from '#commands/files/format/apache-log-format.js';
import { logJsonLines } from '#commands/files/format/json-lines.js';
import { describeUnreadTail, type RawLogEntry, readRawEntries } from '#commands/files/repair/raw-log-entries.js';
import { type EntryAction, rewriteLog } from '#commands/files/repair/rewrite-log.js';
import { formatJavaShortDate } from '#commands/java-date.js';
import { absolutePath, RealDisk } from '#runtime/node/real-disk.node.js';

interface LogOptions {
  readonly json?: true;
  readonly dump?: true;
  readonly recover?: true;
  readonly verbose?: true;
  readonly yes?: true;
  readonly chop?: true;
  readonly zxid?: Zxid;
}

export const logCommand = ({ action, terminal }: CommandContext): Command =>
  new Command('log')
    .description('print one line per transaction of a log: offset, zxid, time, session, cxid and operation')
    .argument('<file>', 'a transaction log, such as version-2/log.1')
    .option('--json', 'print one JSON object per transaction')
    .option('-d, --dump', "use the output format of Apache's zkTxnLogToolkit.sh")
    .option('-r, --recover', 'write <file>.fixed, a copy in which mismatched checksums are recomputed')
    .option('-v, --verbose', 'with -r: also list the valid entries')
    .option('-y, --yes', 'with -r: repair every entry without prompting')
    .option('-c, --chop', 'write <file>.chopped<zxid>, a copy truncated after the zxid given by -z')
    .option('-z, --zxid <zxid>', 'with -c: the last zxid to keep, such as 0x100000005', parseZxidArgument)
    .action(action((file: string, options: LogOptions) => runLogCommand(file, options, terminal)));

/** @throws {InvalidArgumentError} */
function parseZxidArgument(text: string): Zxid {
  if (!/^(0x[0-9a-f]{1,16}|\d{1,18})$/i.test(text))
    throw new InvalidArgumentError('Expected a decimal or hexadecimal zxid.');
  return zxid(BigInt(text));
}

async function runLogCommand(file: string, options: LogOptions, terminal: Terminal): Promise<void> {
  const { json, dump, chop, recover, zxid: last } = options;
  if (chop) {
    if (last === undefined) throw new FilesError('-c requires -z <zxid>, the last transaction to keep');
    const endBytes = withLog(file, (source) => findChopOffset(source, last));
    const entries = writeRepairedLog(file, `.chopped${last}`, (entry) =>
      entry.startBytes < endBytes ? 'copy' : 'truncate',
    );
    terminal.out(`wrote ${file}.chopped${last}: ${entries} transactions`);
  } else if (recover) {
    await recoverLog(file, options, terminal);
  } else if (dump) {
    withLog(file, (source) => {
      const lines = apacheLogLines(source, formatJavaShortDate);
      for (let line = lines.next(); ; line = lines.next()) {
        if (!line.done) terminal.out(line.value);
        else if (line.value === null) return;
        else throw new FilesError(line.value);
      }
    });
  } else {
    withLog(file, (source) => {
      const lines = json ? logJsonLines(source) : dumpLog(source, formatIsoTime);
      for (const line of lines) terminal.out(line);
    });
  }
}

/**
 * @returns the end offset of the transaction `last`
 * @throws {FilesError} unless the log has that transaction, and is intact up to there
 */
function findChopOffset(source: ByteSource, last: Zxid): number {
  let reached: Zxid | null = null;
  for (const { zxid: id, endBytes, hasValidChecksum } of readRawEntries(source)) {
    if (!hasValidChecksum || id > last) break;
    if (id === last) return endBytes;
    reached = id;
  }
  const progress = reached === null ? 'be empty' : `end at ${formatHex(reached)}`;
  throw new FilesError(
    `Nothing was written: the copy would ${progress}, because ${source.path} has no transaction ${formatHex(last)} or is ` +
      'corrupt before it. `zoowalk files log` lists its transactions. A hexadecimal zxid needs the prefix 0x.',
  );
}

async function recoverLog(file: string, { verbose, yes }: LogOptions, terminal: Terminal): Promise<void> {
  const corruptEntries: { readonly at: number; readonly line: string }[] = [];
  const unreadTail = withLog(file, (source) => {
    let last: Pick<RawLogEntry, 'endBytes' | 'zxid'> | null = null;
    for (const { startBytes, endBytes, zxid: id, hasValidChecksum } of readRawEntries(source)) {
      const line = `@${startBytes}  ${formatHex(id)}`;
      if (!hasValidChecksum) corruptEntries.push({ at: startBytes, line });
      else if (verbose) terminal.out(line);
      last = { endBytes, zxid: id };
    }
    return describeUnreadTail(source, last);
  });
  const repairedOffsets = new Set<number>();
  for (const { at, line } of corruptEntries) {
    terminal.out(`${line}  checksum mismatch`);
    if (yes || (await confirmRepair(terminal))) repairedOffsets.add(at);
  }
  const entries = writeRepairedLog(file, '.fixed', ({ startBytes }) =>
    repairedOffsets.has(startBytes) ? 'repair' : 'copy',
  );
  terminal.out(`wrote ${file}.fixed: ${entries} transactions, ${repairedOffsets.size} with a recomputed checksum`);
  if (unreadTail !== null) throw new FilesError(`The rest of the log was not copied: ${unreadTail}`);
}

async function confirmRepair(terminal: Terminal): Promise<boolean> {
  for (;;) {
    const answer = await terminal.prompt(
      "Recompute the checksum? The entry's contents may be corrupt. (Yes/No/Abort) ",
    );
    if (answer === null)
      throw new FilesError('cannot prompt because standard input is closed; use -y to repair every entry');
    const [letter] = answer.trim().toLowerCase();
    if (letter === 'a') throw new FilesError('aborted; nothing was written');
    if (letter === 'y' || letter === 'n') return letter === 'y';
  }
}

/** @returns the number of transactions in the new file */
function writeRepairedLog(
  file: string,
  suffix: string,
  actionFor: (entry: { readonly startBytes: number; readonly zxid: Zxid }) => EntryAction,
): number {
  const disk = new RealDisk();
  const path = absolutePath(file) + suffix;
  if (disk.exists(path)) throw new FilesError(`${path} already exists; move it away first`);
  let entryCount = -1; // The first chunk is the file header.
  withLog(file, (source) => {
    // Validates the header first, so that a failure leaves no empty copy that could replace the original.
    readTxnLog(source);
    const copy = disk.open(path, 'create', 'owner-only');
    try {
      let at = 0;
      for (const chunk of rewriteLog(source, actionFor)) {
        copy.writeNow(chunk, at);
        at += chunk.length;
        entryCount++;
      }
      copy.syncNow();
    } finally {
      copy.close();
    }
  });
  return entryCount;
}
