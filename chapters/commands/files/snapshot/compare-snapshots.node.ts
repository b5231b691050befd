/** What is otherwise in one snapshot than in another: nodes, their data, rights and numbers, and sessions. */
import { hash } from 'node:crypto';
import type { ACL, StatPersisted } from '#05-jute/records/data.js';
import { hexText, quotedText } from '#20-data-files/dump/format-record.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { readSnapshot } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { ExternalSort } from '#commands/files/snapshot/external-sort.node.js';

export interface Difference {
  /** The path of a node in quotes, or `session 0x…`. */
  readonly what: string;
  readonly isIn: 'left' | 'right' | 'both';
  /** What is in both, and not the same: on the left, and on the right. */
  readonly changes: Readonly<Record<string, readonly [string, string]>>;
}

type Side = 'left' | 'right';

/**
 * Two servers write the same nodes in different orders. Sorted together, what belongs together stands side by side.
 * @param tell gets one after the other, sorted by `what`, when both files are known to be whole
 * @throws {SnapshotError | FilesError}
 */
export function compareSnapshots(left: ByteSource, right: ByteSource, tell: (difference: Difference) => void): void {
  using sort = new ExternalSort<[side: Side, values: string]>();
  readContents(left, (what, values) => sort.add(what, ['left', values]));
  readContents(right, (what, values) => sort.add(what, ['right', values]));
  let alone = null as { readonly what: string; readonly side: Side; readonly values: string } | null;
  for (const [what, [side, values]] of sort) {
    if (alone?.what === what && alone.side !== side) {
      if (alone.values !== values) tell({ what, isIn: 'both', changes: changesOf(alone.values, values) });
      alone = null;
    } else {
      if (alone) tell({ what: alone.what, isIn: alone.side, changes: {} });
      alone = { what, side, values };
    }
  }
  if (alone) tell({ what: alone.what, isIn: alone.side, changes: {} });
}

const NUMBERS = [
  ...['czxid', 'mzxid', 'ctime', 'mtime'],
  ...['version', 'cversion', 'aversion', 'ephemeralOwner', 'pzxid'],
] as const satisfies (keyof StatPersisted)[];
const FIELDS_OF_NODE = ['data', 'acl', ...NUMBERS];
const FIELDS_OF_SESSION = ['timeout'];

/** @param tell gets the value of each field, a line for each. All of it goes through a file, so it is short. */
function readContents(source: ByteSource, tell: (what: string, values: string) => void): void {
  const acls = new Map<bigint, string>();
  readSnapshot(
    source,
    {
      session: (id, timeoutMs) => tell(`session ${hexText(id)}`, `${timeoutMs} ms`),
      acl: (aclId, acl) => acls.set(aclId, aclText(acl)),
      node(path, data, aclId, stat) {
        const numbers = NUMBERS.map((name) => (typeof stat[name] === 'bigint' ? hexText(stat[name]) : stat[name]));
        // The number of a list is a server's own.
        tell(quotedText(path), [dataText(data), acls.get(aclId) ?? OPEN, ...numbers].join('\n'));
      },
    },
    { maxElementBytes: MAX_STORED_BYTES },
  );
}

function changesOf(left: string, right: string): Difference['changes'] {
  const [lefts, rights] = [left, right].map((values) => values.split('\n')) as [string[], string[]];
  const names = lefts.length === FIELDS_OF_SESSION.length ? FIELDS_OF_SESSION : FIELDS_OF_NODE;
  const pairs = names.map((name, i) => [name, [lefts[i] ?? '', rights[i] ?? '']] as const);
  return Object.fromEntries(pairs.filter(([, [one, other]]) => one !== other));
}

const LONGEST_SHOWN_BYTES = 40;

function dataText(data: Buffer | null): string {
  if (data === null) return 'null';
  const text = data.length <= LONGEST_SHOWN_BYTES ? data.toString('utf8') : '';
  if (Buffer.from(text).equals(data)) return quotedText(text);
  return `${data.length} bytes (SHA-256 ${hash('sha256', data).slice(0, 32)})`;
}

const aclText = (acl: readonly ACL[]): string =>
  acl.map(({ perms, id }) => `${perms} for ${quotedText(`${id.scheme}:${id.id}`)}`).join(', ');

/** Nodes that anybody may do anything with name no list. */
const OPEN = aclText([{ perms: 31, id: { scheme: 'world', id: 'anyone' } }]);
