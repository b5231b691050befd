/** Deliberately broken servers that replicate correctly but violate the session guarantees. */
import type { TxnResult } from '#01-data-model/apply-txn.js';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { SetWatches } from '#05-jute/records/proto.js';
import { type SessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import type { CnxnServer } from '#07-standalone-startup/server-cnxn.js';
import { defectiveRoles, type EnsembleDefect } from '#simulator/cluster/ensemble/defect-injection.js';
import { withOverrides } from '#simulator/cluster/ensemble/with-overrides.js';

/** Treats every setWatches request as empty. */
function dropSetWatches(server: CnxnServer): CnxnServer['submit'] {
  const submit = server.submit.bind(server);
  return (cnxn, session, xid, opcode, archive, frameBytes) => {
    const isSetWatches = opcode === OpCode.setWatches || opcode === OpCode.setWatches2;
    if (!isSetWatches) return submit(cnxn, session, xid, opcode, archive, frameBytes);
    const emptyRequest = new BinaryOutputArchive();
    SetWatches.write(emptyRequest, { relativeZxid: zxid(0n), dataWatches: [], existWatches: [], childWatches: [] });
    submit(cnxn, session, xid, OpCode.setWatches, new BinaryInputArchive(emptyRequest.bytes()), frameBytes);
  };
}

const NO_OP_TXN = { type: OpCode.check, record: { path: '', version: -1 } } as const;

export const SESSION_DEFECTS: readonly EnsembleDefect[] = [
  {
    assumption: 'Watches belong to the session, so they survive a reconnect without setWatches.',
    caughtBy: ['no-watch-is-lost'],
    roles: defectiveRoles({
      overrides: ({ cnxns }) => ({
        cnxns: withOverrides(cnxns, {
          setZooKeeperServer: (server) =>
            cnxns.setZooKeeperServer(Object.assign(server, { submit: dropSetWatches(server) })),
        }),
      }),
    }),
  },
  {
    assumption: 'Removing a session is enough; its ephemeral nodes disappear on their own.',
    caughtBy: ['no-ephemeral-outlives-its-session', 'recovery-gives-a-real-tree'],
    roles: defectiveRoles({
      overrides: ({ database }) => {
        const apply = (transaction: Transaction): TxnResult => {
          const { header, body } = transaction;
          if (body.type !== OpCode.closeSession) return database.apply(transaction);
          (database.sessionTimeoutsMs as Map<SessionId, number>).delete(header.clientId);
          return database.apply({ ...transaction, body: NO_OP_TXN });
        };
        return { database: withOverrides(database, { apply, applyCommitted: (_, transaction) => apply(transaction) }) };
      },
    }),
  },
];
