/**
 * The events that `ZabChecker` checks. They are derived from what a server does to its data, not from the messages that
 * it sends: `instrumentMember` sits between a role and its database.
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { encodeTransaction } from '#06-network-protocol/transactions/txn.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import type { Database } from '#32-storage/database.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { intercept, withOverrides } from '#simulator/cluster/ensemble/with-overrides.js';

export type ZabEvent = {
  readonly server: ServerId;
} /** The server starts serving clients, and `last` is its last applied transaction. */ & (
  | { readonly kind: 'leads'; readonly epoch: bigint; readonly last: Zxid }
  | { readonly kind: 'follows'; readonly epoch: bigint; readonly last: Zxid }
  /** A leader appends a transaction to its log and proposes it. */
  | { readonly kind: 'proposes'; readonly txn: LoggedTxn; readonly previous: Zxid }
  /** A learner appends a transaction to its log. */
  | { readonly kind: 'logs'; readonly txn: LoggedTxn; readonly previous: Zxid }
  /** The server applies a transaction that it considers committed, which makes it visible to its clients. */
  | { readonly kind: 'delivers'; readonly zxid: Zxid; readonly previous: Zxid }
  /** The server truncates its log after a transaction. */
  | { readonly kind: 'truncates'; readonly to: Zxid }
  /** The server installs a snapshot from its leader. */
  | { readonly kind: 'installs a snapshot'; readonly last: Zxid }
  /** A new leader replaces its data with a backup, which counts as the first transaction of its epoch. */
  | { readonly kind: 'restores'; readonly last: Zxid; readonly previous: Zxid }
);

/** @returns a view of the member that emits an event for everything that a role does to its database */
export function instrumentMember(
  member: EnsembleMember,
  isLeader: boolean,
  emit: (event: ZabEvent) => void,
): EnsembleMember {
  const { id: server, database } = member;
  let isServing = false;
  const emitDelivery = (zxid: Zxid): void => {
    if (isServing) emit({ kind: 'delivers', server, zxid, previous: database.tree.lastProcessedZxid });
  };
  const overrides: Partial<Database> = {
    appendSerialized: (txn) => {
      emit({ kind: isLeader ? 'proposes' : 'logs', server, txn, previous: database.lastAppendedZxid });
      database.appendSerialized(txn);
    },
    apply: (transaction) => {
      emitDelivery(transaction.header.zxid);
      return database.apply(transaction);
    },
    applyCommitted: (txn, transaction) => {
      emitDelivery(txn.zxid);
      return database.applyCommitted(txn, transaction);
    },
    truncateTo: async (last) => {
      const isTruncated = await database.truncateTo(last);
      if (isTruncated) emit({ kind: 'truncates', server, to: last });
      return isTruncated;
    },
    replaceWith: async (data) => {
      const { lastProcessedZxid: last } = data.tree;
      if (isLeader) emit({ kind: 'restores', server, last, previous: database.lastAppendedZxid });
      await database.replaceWith(data);
      if (!isLeader) emit({ kind: 'installs a snapshot', server, last });
    },
  };
  return {
    ...member,
    database: withOverrides(database, overrides),
    onEpochEstablished: (epoch) => {
      isServing = true;
      emit({ kind: isLeader ? 'leads' : 'follows', server, epoch, last: database.tree.lastProcessedZxid });
      member.onEpochEstablished(epoch);
    },
  };
}

/** Makes a standalone server that has just started emit the events of a leader, whose epoch is always 0. */
export function instrumentStandalone(database: Database, emit: (event: ZabEvent) => void): void {
  const server = serverId(1n);
  const emitStart = (): void => emit({ kind: 'leads', server, epoch: 0n, last: database.tree.lastProcessedZxid });
  intercept(database, 'append', (append, transaction) => {
    const txn = { zxid: transaction.header.zxid, bytes: encodeTransaction(transaction) };
    emit({ kind: 'proposes', server, txn, previous: database.lastAppendedZxid });
    append();
  });
  intercept(database, 'apply', (apply, { header }) => {
    emit({ kind: 'delivers', server, zxid: header.zxid, previous: database.tree.lastProcessedZxid });
    return apply();
  });
  intercept(database, 'replaceWith', (replace) => replace().then(emitStart));
  emitStart();
}
