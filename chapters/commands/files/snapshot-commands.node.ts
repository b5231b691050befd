/**
 * The snapshot subcommands of `zoowalk files`: `snapshot`, `summary` and `compare`.
 *
 * @apache zkSnapShotToolkit.sh, zkSnapshotRecursiveSummaryToolkit.sh, zkSnapshotComparer.sh
 */
import { Command } from 'commander';
import { dumpSnapshot } from '#20-data-files/dump/dump-snapshot.js';
import { formatJavaDate } from '#26-monitoring/four-letter-words/text-format.js';
import { type CommandContext, FilesError, type Terminal } from '#commands/files/command-context.node.js';
import { withSource } from '#commands/files/file-source.node.js';
import { printApacheSnapshot } from '#commands/files/format/apache-snapshot-format.js';
import { printSnapshotJson } from '#commands/files/format/json-lines.js';
import { SizeComparison } from '#commands/files/snapshot/compare-sizes.js';
import { compareSnapshots, type Difference } from '#commands/files/snapshot/compare-snapshots.node.js';
import { readBranchSizes } from '#commands/files/snapshot/snapshot-sizes.js';
import { ncduLines, summarize, summaryLines } from '#commands/files/snapshot/snapshot-summary.js';
import { readBreadthFirst, readDepthFirst } from '#commands/files/snapshot/sorted-nodes.node.js';
import { parseCount } from '#runtime/node/option-parsers.node.js';

// ------------------------------------------------------------------------------------------------ one snapshot

/** Accepts Apache's `-json` option, which commander would otherwise parse as `-j -s -o -n`. */
class SnapshotCommand extends Command {
  override parseOptions(args: string[]): ReturnType<Command['parseOptions']> {
    return super.parseOptions(args.map((arg) => (arg === '-json' ? '--ncdu' : arg)));
  }
}

export const snapshotCommand = ({ action, terminal }: CommandContext): Command =>
  new SnapshotCommand('snapshot')
    .description('print one line per session, ACL and node of a snapshot')
    .argument('<file>', 'a snapshot, such as version-2/snapshot.1b or version-2/snapshot.1b.gz')
    .option('--json', 'print one JSON object per item, including node data')
    .option('--apache', "use the output format of Apache's zkSnapShotToolkit.sh")
    .option('-d, --data', 'like --apache, with node data in base64')
    .option('--ncdu', 'export node sizes for ncdu; also available as -json, as in zkSnapShotToolkit.sh')
    .action(action((file: string, options: SnapshotOptions) => runSnapshotCommand(file, options, terminal)));

interface SnapshotOptions {
  readonly json?: true;
  readonly ncdu?: true;
  readonly apache?: true;
  readonly data?: true;
}

function runSnapshotCommand(file: string, options: SnapshotOptions, { out }: Terminal): void {
  const { json, ncdu, apache, data = false } = options;
  if (ncdu && data) throw new FilesError('-d and -json select different output formats; use only one');
  if (ncdu) {
    for (const line of ncduLines(readDepthFirst(file), Date.now())) out(line);
  } else if (apache || data) {
    printApacheSnapshot((use) => withSource(file, use), { withData: data, formatTime: formatJavaDate }, out);
  } else {
    withSource(file, (source) => (json ? printSnapshotJson : dumpSnapshot)(source, out));
  }
}

export const summaryCommand = ({ action, terminal }: CommandContext): Command =>
  new Command('summary')
    .description('print the node count and data size of each subtree of a snapshot')
    .argument('<file>', 'a snapshot')
    .argument('[node]', 'the path to start from', '/')
    .argument('[depth]', 'the maximum depth below that path; 0 for no limit', parseCount, 0)
    .option('--json', 'print one JSON object per subtree')
    .action(
      action((file: string, from: string, depth: number, { json = false }: { readonly json?: boolean }) =>
        runSummaryCommand(file, from, depth, json, terminal),
      ),
    );

function runSummaryCommand(file: string, from: string, depth: number, json: boolean, { out }: Terminal): void {
  const node = readBranchSizes((use) => withSource(file, use), from, depth).get(from);
  if (node === undefined) throw new FilesError(`node ${from} does not exist in this snapshot`);
  if (json) {
    for (const { path, descendants, totalBytes } of summarize(node)) {
      out(JSON.stringify({ path, descendants, dataBytes: totalBytes }));
    }
  } else {
    for (const line of summaryLines(node)) out(line);
  }
}

// ------------------------------------------------------------------------------------------------ two snapshots

export const compareCommand = ({ action, terminal }: CommandContext): Command =>
  new Command('compare')
    .description('print the differences between two snapshots; exits with 1 if their contents differ')
    .argument('[left]', 'the first snapshot; alternatively use -l')
    .argument('[right]', 'the second snapshot; alternatively use -r')
    .option('--json', 'print one JSON object per difference')
    .option('-l, --left <file>', "the first snapshot, as in Apache's zkSnapshotComparer.sh")
    .option('-r, --right <file>', 'the second snapshot')
    .option(
      '-b, --bytes <bytes>',
      'compare subtree sizes, and print subtrees that differ by more than this many bytes',
      parseCount,
    )
    .option(
      '-n, --nodes <count>',
      'compare subtree sizes, and print subtrees that differ by more than this many nodes',
      parseCount,
    )
    .option('-d, --debug', 'compare subtree sizes, and print each step of the comparison')
    .option('-i, --interactive', 'compare subtree sizes, and prompt before each level of the tree')
    .action(
      action((left: string | undefined, right: string | undefined, options: CompareOptions) =>
        runCompareCommand([left, right], options, terminal),
      ),
    );

interface CompareOptions {
  readonly json?: true;
  readonly left?: string;
  readonly right?: string;
  readonly bytes?: number;
  readonly nodes?: number;
  readonly debug?: true;
  readonly interactive?: true;
}

/** @returns whether the snapshots are equal; always true for a size comparison */
async function runCompareCommand(
  files: readonly (string | undefined)[],
  options: CompareOptions,
  terminal: Terminal,
): Promise<boolean> {
  const paths = [options.left, ...files, options.right].filter((file) => file !== undefined);
  if (paths.length !== 2) throw new FilesError('specify exactly two snapshots');
  const [left, right] = paths as [string, string];
  const { bytes, nodes, debug, interactive } = options;
  if (bytes === undefined && nodes === undefined && !debug && !interactive) {
    return compareContents(left, right, options.json ?? false, terminal);
  }
  const thresholds = {
    bytes: bytes ?? 0,
    nodes: nodes ?? 0,
    isVerbose: debug ?? false,
    showsFiltered: interactive ?? false,
  };
  using leftInput = readBreadthFirst(left);
  using rightInput = readBreadthFirst(right);
  const comparison = new SizeComparison(leftInput, rightInput, thresholds, terminal.out);
  comparison.printTotals();
  if (interactive) await compareInteractively(comparison, terminal);
  else {
    comparison.printThresholds();
    for (let depth = 0; depth < comparison.depth; depth++) comparison.printLevel(depth);
  }
  terminal.out('All layers compared.');
  return true;
}

function compareContents(left: string, right: string, json: boolean, { out }: Terminal): boolean {
  const counts = { left: 0, right: 0, both: 0 };
  withSource(left, (leftInput) =>
    withSource(right, (rightInput) =>
      compareSnapshots(leftInput, rightInput, (difference) => {
        counts[difference.isIn]++;
        out(json ? JSON.stringify(difference) : formatDifference(difference));
      }),
    ),
  );
  const areEqual = counts.left + counts.right + counts.both === 0;
  if (!json) {
    const totals = `${counts.left} only on the left, ${counts.right} only on the right, ${counts.both} changed`;
    out(areEqual ? 'The snapshots have the same nodes and sessions.' : totals);
  }
  return areEqual;
}

function formatDifference({ what, isIn, changes }: Difference): string {
  if (isIn !== 'both') return `only on the ${isIn}  ${what}`;
  const texts = Object.entries(changes).map(([name, [left, right]]) => `${name} ${left} -> ${right}`);
  return `changed  ${what}  ${texts.join(', ')}`;
}

const INTERACTIVE_HELP = [
  '- Press enter to move to print current depth layer;',
  '- Type a number to jump to and print all nodes at a given depth;',
  "- Enter an ABSOLUTE path to print the immediate subtree of a node. Path must start with '/'.",
];

/** Prints the levels or paths that the user selects, until the last level has been shown or input ends. */
async function compareInteractively(comparison: SizeComparison, { out, prompt }: Terminal): Promise<void> {
  for (let depth = 0; depth < comparison.depth;) {
    for (const line of [`Current depth is ${depth}`, ...INTERACTIVE_HELP]) out(line);
    const answer = await prompt('');
    if (answer === null) return;
    comparison.printThresholds();
    if (answer === '') comparison.printLevel(depth++);
    else if (answer.startsWith('/')) comparison.printChildren(answer);
    else if (/^\d{1,9}$/.test(answer) && Number(answer) < comparison.depth) {
      depth = Number(answer);
      comparison.printLevel(depth);
    } else out(`Enter a depth from 0 to ${comparison.depth - 1}, or a path that starts with a slash.`);
    out('');
  }
}
