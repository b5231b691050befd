/** Servers that agree on every transaction, and are wrong to their clients. */
import type { TxnResult } from '#01-data-model/apply-txn.js';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { SetWatches } from '#05-jute/records/proto.js';
import { type SessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/txn.js';
import type { CnxnServer } from '#07-standalone-startup/server-cnxn.js';
import { withOverrides } from '#29-zab/simulation/with-overrides.js';
import { defectiveRoles, type EnsembleDefect } from '#simulator/cluster/ensemble/defect-injection.js';

/** Takes what a client says of its watches for an empty list. */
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
    assumption: 'The watches of a client belong to its session, and that goes on.',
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
    assumption: 'When a session ends its nodes go with it: nobody has to do anything.',
    caughtBy: ['no-ephemeral-outlives-its-session'],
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
