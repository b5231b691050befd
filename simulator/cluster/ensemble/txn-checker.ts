/**
 * Checks each transaction against the tree to which a server is about to apply it:
 *
 * - `no-write-follows-the-close-of-its-session`, unless it fails.
 * - `only-unused-nodes-delete-themselves`: a container has lost its last child, and a TTL node has outlived its TTL.
 */
import { ttlMsOf } from '#01-data-model/znode/ephemeral-owner.js';
import { hex, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import type { Database } from '#32-storage/database.js';
import { hasFailed } from '#simulator/checkers/write-order.js';
import type { ReportViolation } from '#simulator/checkers/zab-checker.js';

export class TxnChecker {
  private readonly fail: ReportViolation;
  /** A restore or a truncation can undo a close, so a session may still be open after it. */
  private readonly closeZxids = new Map<SessionId, Zxid>();

  constructor(fail: ReportViolation) {
    this.fail = fail;
  }

  beforeApply({ tree, sessionTimeoutsMs }: Database, { header, body }: Transaction): void {
    const { clientId, zxid, time } = header;
    const closeZxid = this.closeZxids.get(clientId) ?? zxid;
    if (body.type === OpCode.closeSession) this.closeZxids.set(clientId, zxid);
    else if (closeZxid < zxid && !sessionTimeoutsMs.has(clientId) && !hasFailed(body)) {
      const details = `session 0x${hex(clientId)} is closed at 0x${hex(closeZxid)}, and writes at 0x${hex(zxid)}`;
      this.fail('no-write-follows-the-close-of-its-session', details);
    }
    if (body.type !== OpCode.deleteContainer) return;
    const { path, ephemeralOwner, mtime, cversion, childCount } = tree.require(body.record.path ?? '');
    const kind = tree.kind(ephemeralOwner);
    const isUnused = kind === 'ttl' ? time - mtime > ttlMsOf(ephemeralOwner) : kind === 'container' && cversion > 0;
    if (isUnused && childCount === 0) return;
    const details = `0x${hex(zxid)} deletes the ${kind} node ${path}, which was set ${time - mtime} ms before and has had ${cversion} children`;
    this.fail('only-unused-nodes-delete-themselves', details);
  }
}
