/**
 * Limits the total size of the ACLs that the steps of one multi produce. An `auth` entry of 16 bytes can expand to 64
 * KiB, so the total is checked while the steps are prepared, not only at the end.
 */
import type { AccessControl } from '#03-acl/access-control.js';
import type { ACL } from '#05-jute/records/data.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';

export class AclBudget {
  private readonly access: AccessControl;
  private readonly lists: (readonly ACL[])[] = [];
  private approximateBytes = 0;
  private checkedBytes = 0;

  constructor(access: AccessControl) {
    this.access = access;
  }

  /** @throws {KeeperException} InvalidACL if the total exceeds the limit */
  add({ record }: TxnBody): void {
    if (record === null || !('acl' in record) || record.acl === null) return;
    this.lists.push(record.acl);
    for (const { id } of record.acl) this.approximateBytes += 1 + (id.id?.length ?? 0);
    // A check measures all lists again. Checking whenever the total has doubled keeps the overall cost linear.
    if (this.approximateBytes > 2 * this.checkedBytes) this.check();
  }

  /** @throws {KeeperException} InvalidACL if the total exceeds the limit */
  check(): void {
    this.checkedBytes = this.approximateBytes;
    this.access.checkLength(this.lists);
  }
}
