/** Computes the differences between two snapshots: in sessions, and in nodes with their data, ACLs and stats. */
import { hash } from 'node:crypto';
import type { ACL, StatPersisted } from '#05-jute/records/data.js';
import { formatHex, formatQuoted } from '#20-data-files/dump/format-record.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { readSnapshot } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { ExternalSort } from '#commands/files/snapshot/external-sort.node.js';

export interface Difference {
  /** A quoted node path, or `session 0x…`. */
  readonly what: string;
  readonly isIn: 'left' | 'right' | 'both';
  /** For an item in both snapshots, the left and right values of each field that differs. */
  readonly changes: Readonly<Record<string, readonly [string, string]>>;
}

type Side = 'left' | 'right';

/**
 * Two servers may write the same nodes in different orders, so this sorts both snapshots together to make matching
 * items adjacent.
 * @param onDifference called in `what` order, and only after both files have been verified
 * @throws {SnapshotError | FilesError}
 */
export function compareSnapshots(
  left: ByteSource,
  right: ByteSource,
  onDifference: (difference: Difference) => void,
): void {
  using sort = new ExternalSort<[side: Side, values: string]>();
  readContents(left, (what, values) => sort.add(what, ['left', values]));
  readContents(right, (what, values) => sort.add(what, ['right', values]));
  let unmatched = null as { readonly what: string; readonly side: Side; readonly values: string } | null;
  for (const [what, [side, values]] of sort) {
    if (unmatched?.what === what && unmatched.side !== side) {
      if (unmatched.values !== values)
        onDifference({ what, isIn: 'both', changes: diffFields(unmatched.values, values) });
      unmatched = null;
    } else {
      if (unmatched) onDifference({ what: unmatched.what, isIn: unmatched.side, changes: {} });
      unmatched = { what, side, values };
    }
  }
  if (unmatched) onDifference({ what: unmatched.what, isIn: unmatched.side, changes: {} });
}

const STAT_FIELDS = [
  ...['czxid', 'mzxid', 'ctime', 'mtime'],
  ...['version', 'cversion', 'aversion', 'ephemeralOwner', 'pzxid'],
] as const satisfies (keyof StatPersisted)[];
const NODE_FIELDS = ['data', 'acl', ...STAT_FIELDS];
const SESSION_FIELDS = ['timeout'];

/**
 * @param onRecord receives the field values, one per line. They are kept compact because they go through a temporary
 * file.
 */
function readContents(source: ByteSource, onRecord: (key: string, values: string) => void): void {
  const acls = new Map<bigint, string>();
  readSnapshot(
    source,
    {
      session: (id, timeoutMs) => onRecord(`session ${formatHex(id)}`, `${timeoutMs} ms`),
      acl: (aclId, acl) => acls.set(aclId, formatAcl(acl)),
      node(path, data, aclId, stat) {
        const statValues = STAT_FIELDS.map((name) =>
          typeof stat[name] === 'bigint' ? formatHex(stat[name]) : stat[name],
        );
        // Compare ACL contents, because ACL IDs differ between servers.
        onRecord(formatQuoted(path), [formatData(data), acls.get(aclId) ?? OPEN_ACL_TEXT, ...statValues].join('\n'));
      },
    },
    { maxElementBytes: MAX_STORED_BYTES },
  );
}

function diffFields(left: string, right: string): Difference['changes'] {
  const [leftValues, rightValues] = [left, right].map((values) => values.split('\n')) as [string[], string[]];
  const names = leftValues.length === SESSION_FIELDS.length ? SESSION_FIELDS : NODE_FIELDS;
  const pairs = names.map((name, i) => [name, [leftValues[i] ?? '', rightValues[i] ?? '']] as const);
  return Object.fromEntries(pairs.filter(([, [one, other]]) => one !== other));
}

const MAX_INLINE_DATA_BYTES = 40;

function formatData(data: Buffer | null): string {
  if (data === null) return 'null';
  const text = data.length <= MAX_INLINE_DATA_BYTES ? data.toString('utf8') : '';
  if (Buffer.from(text).equals(data)) return formatQuoted(text);
  return `${data.length} bytes (SHA-256 ${hash('sha256', data).slice(0, 32)})`;
}

const formatAcl = (acl: readonly ACL[]): string =>
  acl.map(({ perms, id }) => `${perms} for ${formatQuoted(`${id.scheme}:${id.id}`)}`).join(', ');

/** Nodes with the open ACL have no entry in the ACL table. */
const OPEN_ACL_TEXT = formatAcl([{ perms: 31, id: { scheme: 'world', id: 'anyone' } }]);
