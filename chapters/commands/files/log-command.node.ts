/**
 * `zoowalk files log`: shows a log, or makes a new one of it.
 *
 * @apache zkTxnLogToolkit.sh
 */
import { Command, InvalidArgumentError } from 'commander';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { dumpLog } from '#20-data-files/dump/dump-log.js';
import { hexText, isoTime } from '#20-data-files/dump/format-record.js';
import { FilesError, type Terminal, type Toolbox } from '#commands/files/command-context.node.js';
import { withSource } from '#commands/files/file-source.node.js';
import { apacheLogLines } from '#commands/files/format/apache-log-format.js';
import { javaShortDate } from '#commands/files/format/java-date.node.js';
import { logAsJson } from '#commands/files/format/json-lines.js';
import { entriesOf, type LogEntry, unreadRest } from '#commands/files/repair/raw-log-entries.js';
import { type Fate, mendedLog } from '#commands/files/repair/rewrite-log.js';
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

export const logCommand = ({ action, terminal }: Toolbox): Command =>
  new Command('log')
    .description('a line for each transaction of a log: offset, zxid, time, session, cxid, what it does')
    .argument('<file>', 'such as version-2/log.1')
    .option('--json', 'an object in JSON for each')
    .option('-d, --dump', "the lines of Apache's zkTxnLogToolkit.sh")
    .option('-r, --recover', 'write <file>.fixed, in which entries with a wrong checksum have got a right one')
    .option('-v, --verbose', 'with -r: show the others, too')
    .option('-y, --yes', 'with -r: mend all, and ask nothing')
    .option('-c, --chop', 'write <file>.chopped<zxid>, which ends with the transaction of -z')
    .option('-z, --zxid <zxid>', 'for -c: a number, such as 0x100000005', readZxid)
    .action(action((file: string, options: LogOptions) => onLog(file, options, terminal)));

/** @throws {InvalidArgumentError} */
function readZxid(text: string): Zxid {
  if (!/^(0x[0-9a-f]{1,16}|\d{1,18})$/i.test(text)) throw new InvalidArgumentError('It has to be a number.');
  return zxid(BigInt(text));
}

async function onLog(file: string, options: LogOptions, terminal: Terminal): Promise<void> {
  const { json, dump, chop, recover, zxid: last } = options;
  if (chop) {
    if (last === undefined) throw new FilesError('-c needs -z, the last transaction that is to stay');
    const entries = writeMended(file, `.chopped${last}`, (entry) => (entry.zxid <= last ? 'copied' : 'left out'));
    terminal.out(`${file}.chopped${last} has ${entries} transactions`);
  } else if (recover) {
    await recoverLog(file, options, terminal);
  } else if (dump) {
    withSource(file, (source) => {
      const lines = apacheLogLines(source, javaShortDate);
      for (let line = lines.next(); ; line = lines.next()) {
        if (!line.done) terminal.out(line.value);
        else if (line.value === null) return;
        else throw new FilesError(line.value);
      }
    });
  } else {
    withSource(file, (source) => {
      const lines = json ? logAsJson(source) : dumpLog(source, isoTime);
      for (const line of lines) terminal.out(line);
    });
  }
}

async function recoverLog(file: string, { verbose, yes }: LogOptions, terminal: Terminal): Promise<void> {
  const damaged: { readonly at: number; readonly line: string }[] = [];
  const rest = withSource(file, (source) => {
    let last: Pick<LogEntry, 'endBytes' | 'zxid'> | null = null;
    for (const { startBytes, endBytes, zxid: id, isSound } of entriesOf(source)) {
      const line = `@${startBytes}  ${hexText(id)}`;
      if (!isSound) damaged.push({ at: startBytes, line });
      else if (verbose) terminal.out(line);
      last = { endBytes, zxid: id };
    }
    return unreadRest(source, last);
  });
  const mended = new Set<number>();
  for (const { at, line } of damaged) {
    terminal.out(`${line}  has a wrong checksum`);
    if (yes || (await isWanted(terminal))) mended.add(at);
  }
  const entries = writeMended(file, '.fixed', ({ startBytes }) => (mended.has(startBytes) ? 'mended' : 'copied'));
  terminal.out(`${file}.fixed has ${entries} transactions, ${mended.size} of them with a new checksum`);
  if (rest !== null) throw new FilesError(`What comes after them is not in it: ${rest}`);
}

async function isWanted(terminal: Terminal): Promise<boolean> {
  for (;;) {
    const answer = await terminal.ask('Mend it? What is in it may be wrong (Yes/No/Abort) ');
    if (answer === null) throw new FilesError('nobody can be asked; -y mends all');
    const [letter] = answer.trim().toLowerCase();
    if (letter === 'a') throw new FilesError('nothing was written');
    if (letter === 'y' || letter === 'n') return letter === 'y';
  }
}

/** @returns how many transactions are in the new file */
function writeMended(
  file: string,
  suffix: string,
  fateOf: (entry: { readonly startBytes: number; readonly zxid: Zxid }) => Fate,
): number {
  const disk = new RealDisk();
  const path = absolutePath(file) + suffix;
  if (disk.exists(path)) throw new FilesError(`${path} is there already; remove it first`);
  let pieces = -1; // The first one is the header.
  withSource(file, (source) => {
    const copy = disk.open(path, 'create');
    try {
      let at = 0;
      for (const piece of mendedLog(source, fateOf)) {
        copy.writeNow(piece, at);
        at += piece.length;
        pieces++;
      }
      copy.syncNow();
    } finally {
      copy.close();
    }
  });
  return pieces;
}
