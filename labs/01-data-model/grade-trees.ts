/**
 * A tree wrapper for the unit checks. It records each operation for the failure report and compares Stats field by
 * field.
 */
import { Buffer } from 'node:buffer';
import { DataNode, newStat } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import type { ACL, Stat } from '#05-jute/records/data.js';
import { type ErrorCode, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { hex, NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import type { Attempt } from '../runner/checks/attempt.js';

export const ALICE = sessionId(0x100000000000001n);
export const BOB = sessionId(0x100000000000002n);

type StatFields = Partial<{ -readonly [name in keyof Stat]: Stat[name] | number }>;

/** By default, transactions get the zxids 1, 2, 3 and so on, and the times 1000, 2000, 3000. */
export class TreeUnderTest {
  readonly tree: DataTree;
  private readonly attempt: Attempt;
  private lastZxid = 0;

  constructor(attempt: Attempt, Tree: typeof DataTree = DataTree, extendedTypes = true) {
    this.attempt = attempt;
    this.tree = new Tree({ extendedTypes });
    this.tree.createReservedNodes();
  }

  // ------------------------------------------------------------------------------------------ operations

  /** Inserts a node as if from a snapshot, which does not depend on any gap. */
  restore(path: string, fields: StatFields = {}, data: string | null = ''): DataNode {
    const formattedFields = Object.entries(fields).map(([name, value]) => `${name} ${formatField(name, value)}`);
    const text = `${data === null ? 'null data' : `data '${data}'`}${formattedFields.map((each) => `, ${each}`).join('')}`;
    this.attempt.record(`restore ${path} from a snapshot with ${text}`);
    const stat = { ...newStat(zxid(0n), 0, NO_SESSION), ...withZxids(fields) };
    const node = new DataNode(data === null ? null : Buffer.from(data), this.tree.acls.acquire(null), stat);
    this.tree.restoreNode(path, node);
    return node;
  }

  create(
    path: string,
    {
      data = '' as string | null,
      owner = NO_SESSION,
      acl = null as ACL[] | null,
      parentCVersion = 1,
      at = this.lastZxid + 1,
    } = {},
  ): DataNode {
    this.lastZxid = at;
    const ownerSuffix = owner === NO_SESSION ? '' : `, ephemeralOwner 0x${hex(owner)}`;
    this.attempt.record(
      `createNode('${path}', ${formatData(data)}, …) in transaction ${at}${ownerSuffix}, with parentCVersion ${parentCVersion}`,
    );
    const stat = newStat(zxid(BigInt(at)), at * 1000, owner);
    return this.tree.createNode(path, data === null ? null : Buffer.from(data), acl, stat, parentCVersion);
  }

  setData(path: string, data: string | null, version: number, at = this.lastZxid + 1): DataNode {
    this.lastZxid = at;
    this.attempt.record(`setData('${path}', ${formatData(data)}, …) to version ${version} in transaction ${at}`);
    const bytes = data === null ? null : Buffer.from(data);
    return this.tree.setData(path, bytes, version, zxid(BigInt(at)), at * 1000);
  }

  setAcl(path: string, acl: ACL[] | null, aversion: number): DataNode {
    this.lastZxid++;
    this.attempt.record(`setAcl('${path}', …) to aversion ${aversion} in transaction ${this.lastZxid}`);
    return this.tree.setAcl(path, acl, aversion);
  }

  delete(path: string, at = this.lastZxid + 1): void {
    this.lastZxid = at;
    this.attempt.record(`deleteNode('${path}') in transaction ${at}`);
    this.tree.deleteNode(path, zxid(BigInt(at)));
  }

  killSession(owner: SessionId, paths: readonly string[] | null, at = this.lastZxid + 1): string[] {
    this.lastZxid = at;
    const formattedPaths = paths === null ? 'null' : `[${paths.join(', ')}]`;
    this.attempt.record(`killSession(0x${hex(owner)}, ${formattedPaths}) in transaction ${at}`);
    return this.tree.killSession(owner, paths, zxid(BigInt(at)));
  }

  // ------------------------------------------------------------------------------------------ assertions

  /** Asserts the given fields of the Stat that clients see. */
  expectStat(path: string, expected: StatFields): void {
    const node = this.tree.get(path);
    if (node === undefined) this.attempt.fail(`a node ${path}`, 'no such node');
    const stat = this.tree.stat(node);
    const mismatched = Object.entries(withZxids(expected)).filter(
      ([name, value]) => stat[name as keyof Stat] !== value,
    );
    if (mismatched.length === 0) return;
    const text = (fieldOf: (name: string) => unknown): string =>
      mismatched.map(([name]) => `${name} ${formatField(name, fieldOf(name))}`).join(', ');
    this.attempt.fail(
      text((name) => expected[name as keyof Stat]),
      text((name) => stat[name as keyof Stat]),
      `the Stat of ${path}`,
    );
  }

  /** Asserts which nodes exist, ignoring the reserved ones. */
  expectPaths(...expected: string[]): void {
    const paths = [...this.tree.entries()].map(([path]) => path);
    const userPaths = paths.filter((path) => path !== '/' && !path.startsWith('/zookeeper'));
    this.attempt.equal(userPaths, expected, 'the paths in the tree');
  }

  expectError(run: () => unknown, code: ErrorCode): void {
    const name = errorCodeName(code);
    try {
      run();
    } catch (error) {
      if (!(error instanceof KeeperException)) throw error;
      if (error.code !== code)
        this.attempt.fail(`KeeperException ${name}`, `KeeperException ${errorCodeName(error.code)}`);
      return;
    }
    this.attempt.fail(`KeeperException ${name}`, 'no error');
  }
}

const formatData = (data: string | null): string => (data === null ? 'null' : `'${data}'`);

const ZXIDS = new Set(['czxid', 'mzxid', 'pzxid']);

/** Converts zxids, which the checks write as plain numbers, to bigints. */
const withZxids = (fields: StatFields): Partial<Stat> =>
  Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, ZXIDS.has(name) ? BigInt(value) : value]),
  ) as Partial<Stat>;

function formatField(name: string, value: unknown): string {
  return name === 'ephemeralOwner' && typeof value === 'bigint' ? `0x${hex(value)}` : String(value);
}
