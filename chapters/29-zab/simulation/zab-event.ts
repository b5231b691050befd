/**
 * What members of an ensemble do that Zab has something to say about. It is told by what they do to their data, so no
 * message has to be believed: `instrumentMember` stands between a role and the database that it is given.
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { withOverrides } from '#29-zab/simulation/with-overrides.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import type { Database } from '#32-storage/database.js';

export type ZabEvent = {
  readonly server: ServerId;
} /** It serves from now on, and `last` is the last transaction that it has. */ & (
  | { readonly kind: 'leads'; readonly epoch: bigint; readonly last: Zxid }
  | { readonly kind: 'follows'; readonly epoch: bigint; readonly last: Zxid }
  /** A leader puts a transaction behind what it has, and sends it to the others … */
  | { readonly kind: 'proposes'; readonly txn: LoggedTxn; readonly previous: Zxid }
  /** … who put it behind what they have. */
  | { readonly kind: 'logs'; readonly txn: LoggedTxn; readonly previous: Zxid }
  /** A transaction is committed, as far as this server knows, and takes effect for its clients. */
  | { readonly kind: 'delivers'; readonly zxid: Zxid; readonly previous: Zxid }
  /** It forgets what comes after a transaction. */
  | { readonly kind: 'goes back'; readonly to: Zxid }
  /** It takes over the whole tree of its leader. */
  | { readonly kind: 'takes a tree'; readonly last: Zxid }
);

/** @returns the same member for a role that leads, or does not; what it does is told */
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
      emit({ kind: isLeader ? 'proposes' : 'logs', server, txn, previous: database.lastLoggedZxid });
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
      if (isTruncated) emit({ kind: 'goes back', server, to: last });
      return isTruncated;
    },
    replaceWith: async (data) => {
      await database.replaceWith(data);
      emit({ kind: 'takes a tree', server, last: data.tree.lastProcessedZxid });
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
