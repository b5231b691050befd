/**
 * Deliberately broken servers, each based on one plausible but false assumption. Some of these defects have caused data
 * loss in Apache ZooKeeper. The simulation must catch all of them; otherwise it cannot be trusted to catch real bugs.
 */
import type { TxnResult } from '#01-data-model/apply-txn.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { decodeTransaction } from '#06-network-protocol/transactions/txn.js';
import { ExtendedLeader } from '#17-leader/extensions/extended-leader.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import type { Database } from '#32-storage/database.js';
import { defectiveRoles, type EnsembleDefect } from '#simulator/cluster/ensemble/defect-injection.js';
import type { EnsembleFault } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { withOverrides } from '#simulator/cluster/ensemble/with-overrides.js';

/** In the selected phase of a role, reports the log as durable before its fsync has completed. */
function ackBeforeFsync(member: EnsembleMember, skipsFsync: (isServing: boolean) => boolean): Partial<EnsembleMember> {
  const { database } = member;
  let isServing = false;
  const commit = (): Promise<void> => {
    const committed = database.commit();
    if (!skipsFsync(isServing)) return committed;
    committed.catch(() => {});
    return Promise.resolve();
  };
  return {
    onEpochEstablished: (epoch) => {
      isServing = true;
      member.onEpochEstablished(epoch);
    },
    database: withOverrides(database, { commit }),
  };
}

/** Makes `server` move to a new leader well before the old leader, server 5, notices. */
function staleLeaderFaults(server: number): EnsembleFault[] {
  return [2000, 11_000].flatMap((atMs) => [
    { kind: 'slow link', from: server, to: 5, latencyMs: 1100, atMs, forMs: 6000 },
    { kind: 'one-way partition', from: 5, to: server, atMs: atMs + 500, forMs: 5500 },
  ]);
}

const COMMITS_ON_DISK = 'a-quorum-of-disks-holds-every-commit';
const EPOCH_ON_DISK = 'a-quorum-of-disks-holds-the-epoch';
const ACKS_ON_DISK = 'counted-acks-are-on-disk';
const TOTAL_ORDER = 'total-order';
const AGREEMENT = 'agreement';
const REPLICAS_CONVERGE = 'replicas-converge';
const FRESH_READ_AFTER_SYNC = 'reads-after-sync-are-up-to-date';
const DEPOSED_SYNC = 'deposed-leaders-answer-no-sync';

export const ENSEMBLE_DEFECTS: readonly EnsembleDefect[] = [
  {
    assumption: 'A proposal can be acknowledged before its fsync completes.',
    caughtBy: [ACKS_ON_DISK, COMMITS_ON_DISK],
    plan: { faults: ['power loss'] },
    roles: defectiveRoles({ overrides: (member) => ackBeforeFsync(member, (isServing) => isServing) }),
  },
  {
    assumption: 'A proposal that was sent to all followers will reach a quorum, so it can be committed at once.',
    caughtBy: [COMMITS_ON_DISK],
    plan: { faults: ['isolate the leader', 'partition'] },
    roles: defectiveRoles({
      createLeader: ({ database, ...member }) => {
        const acknowledgeForAll = async (zxid: Zxid): Promise<void> => {
          const { server } = await leader.broadcastStarted.promise;
          for (const id of member.verifier.votingMembers.keys()) server.processAck(id, zxid);
        };
        const appendSerialized: Database['appendSerialized'] = (txn) => {
          database.appendSerialized(txn);
          member.world.clock.atEndOfTurn(() => acknowledgeForAll(txn.zxid));
        };
        const leader = new ExtendedLeader({ ...member, database: withOverrides(database, { appendSerialized }) });
        return leader;
      },
    }),
  },
  {
    assumption: "A follower can acknowledge NEWLEADER before the leader's history is on its disk.",
    caughtBy: [COMMITS_ON_DISK],
    apache: 'ZOOKEEPER-3911, ZOOKEEPER-4646, ZOOKEEPER-4785',
    plan: {
      participants: 3,
      observers: 0,
      clients: 1,
      script: [
        // The leader, server 3, logs transactions that no follower receives.
        { kind: 'one-way partition', from: 3, to: 1, atMs: 2000, forMs: 1000 },
        { kind: 'one-way partition', from: 3, to: 2, atMs: 2000, forMs: 1000 },
        { kind: 'power loss', atMs: 2900, forMs: 300 },
        // Reelected, it sends them to the followers, whose disks are slow.
        { kind: 'slow disk', server: 1, atMs: 3000, forMs: 9000 },
        { kind: 'slow disk', server: 2, atMs: 3000, forMs: 9000 },
        // At the next power loss, it is still the only server that has them on disk.
        { kind: 'crash', server: 1, atMs: 3550, forMs: 500 },
        { kind: 'crash', server: 2, atMs: 3550, forMs: 500 },
        { kind: 'crash', server: 3, atMs: 3550, forMs: 9000 },
      ],
    },
    roles: defectiveRoles({ overrides: (member) => ackBeforeFsync(member, (isServing) => !isServing) }),
  },
  {
    assumption: "A follower can persist currentEpoch before it persists the leader's history.",
    caughtBy: [COMMITS_ON_DISK],
    apache: 'ZOOKEEPER-4643',
    plan: {
      participants: 3,
      observers: 0,
      script: [
        // Server 1 misses transactions that the others commit.
        { kind: 'crash', server: 1, atMs: 1000, forMs: 8000 },
        { kind: 'crash', server: 2, atMs: 4500, forMs: 6500 },
        // It enters the next epoch, but crashes before it has that epoch's history.
        { kind: 'interrupted start', server: 1, afterSteps: 13, atMs: 7500, forMs: 3500 },
        // Among the remaining servers, it now has the highest epoch.
        { kind: 'crash', server: 3, atMs: 9000, forMs: 15_000 },
      ],
    },
    roles: defectiveRoles({
      overrides: ({ epochs }) => ({
        epochs: withOverrides(epochs, { prepareCurrent: (epoch) => epochs.setCurrent(epoch) }),
      }),
    }),
  },
  {
    assumption: 'Logged transactions that are uncommitted when a role ends never have to be applied.',
    caughtBy: [TOTAL_ORDER, AGREEMENT, REPLICAS_CONVERGE],
    apache: 'ZOOKEEPER-2845',
    plan: { participants: 3, observers: 0, clients: 1 },
    roles: defectiveRoles({
      overrides: ({ database }) => ({
        database: withOverrides(database, { applyUncommitted: () => database.commit() }),
      }),
    }),
  },
  {
    assumption: 'A follower can keep its logged transactions when the leader sends TRUNC.',
    caughtBy: [AGREEMENT],
    roles: defectiveRoles({
      overrides: ({ database }) => ({ database: withOverrides(database, { truncateTo: () => Promise.resolve(true) }) }),
    }),
  },
  {
    assumption: 'A transaction in the local log will be committed, so clients may already see it.',
    caughtBy: [COMMITS_ON_DISK],
    roles: defectiveRoles({
      overrides: ({ database }) => {
        const results = new Map<Zxid, TxnResult>();
        const changes: Partial<Database> = {
          appendSerialized: (txn) => {
            database.appendSerialized(txn);
            results.set(txn.zxid, database.applyCommitted(txn, decodeTransaction(txn.bytes)));
          },
          applyCommitted: (txn) => results.get(txn.zxid) as TxnResult,
          apply: ({ header }) => results.get(header.zxid) as TxnResult,
        };
        return { database: withOverrides(database, changes) };
      },
    }),
  },
  {
    assumption: 'Observers count toward a quorum.',
    caughtBy: [EPOCH_ON_DISK],
    plan: { participants: 3, observers: 2, faults: ['partition'] },
    roles: defectiveRoles({
      overrides: ({ verifier }) => ({
        verifier: withOverrides(verifier, { containsQuorum: (ids) => 2 * ids.size > verifier.votingMembers.size }),
      }),
    }),
  },
  {
    assumption: 'Any two servers form a quorum.',
    caughtBy: [EPOCH_ON_DISK],
    plan: { participants: 5, faults: ['partition', 'isolate the leader'] },
    roles: defectiveRoles({
      overrides: ({ verifier }) => ({ verifier: withOverrides(verifier, { containsQuorum: (ids) => ids.size > 1 }) }),
    }),
  },
  {
    assumption: 'An elected leader can serve before a quorum has acknowledged NEWLEADER.',
    caughtBy: [EPOCH_ON_DISK],
    roles: defectiveRoles({
      createLeader: (member) => {
        const leader = new ExtendedLeader(member);
        leader.newEpoch.waitForNewLeaderAck = () => Promise.resolve();
        return leader;
      },
    }),
  },
  {
    assumption: 'The elected leader has the latest history, so it can ignore the zxids in ACKEPOCH.',
    plan: {
      participants: 3,
      observers: 0,
      script: [
        // The followers commit writes that never reach the disk of their leader, server 3.
        { kind: 'stalled disk', server: 3, atMs: 2000, forMs: 1000 },
        // It restarts while they wait for their own disks, so they still name it as their leader.
        { kind: 'stalled disk', server: 1, atMs: 2990, forMs: 300 },
        { kind: 'stalled disk', server: 2, atMs: 2990, forMs: 600 },
        { kind: 'crash', server: 3, atMs: 2995, forMs: 20 },
      ],
    },
    caughtBy: [COMMITS_ON_DISK],
    roles: defectiveRoles({
      createLeader: (member) => {
        const leader = new ExtendedLeader(member);
        const { newEpoch } = leader;
        const waitForEpochAck = newEpoch.waitForEpochAck.bind(newEpoch);
        newEpoch.waitForEpochAck = (id, summary) => waitForEpochAck(id, summary && { epoch: 0n, zxid: zxid(0n) });
        return leader;
      },
    }),
  },
  {
    assumption: 'A server can ignore a failed fsync and continue.',
    plan: {
      participants: 3,
      observers: 0,
      script: [
        { kind: 'fsync error', server: 1, atMs: 1000, forMs: 9000 },
        // Servers 1 and 3 commit without server 2; then 1 and 2 must recover without server 3.
        { kind: 'crash', server: 2, atMs: 2000, forMs: 7000 },
        { kind: 'crash', server: 1, atMs: 6000, forMs: 1000 },
        { kind: 'crash', server: 3, atMs: 6000, forMs: 14_000 },
      ],
    },
    caughtBy: [ACKS_ON_DISK, COMMITS_ON_DISK],
    roles: defectiveRoles({
      overrides: ({ database }) => ({
        database: withOverrides(database, { commit: () => database.commit().catch(() => {}) }),
      }),
    }),
  },
  {
    assumption: 'A leader can answer sync without confirming that it still has a quorum.',
    apache: 'seen by Jepsen',
    plan: { participants: 5, observers: 0, clients: 2, script: [2, 3, 4].flatMap(staleLeaderFaults) },
    caughtBy: [DEPOSED_SYNC, 'deposed-leaders-resume-no-session', FRESH_READ_AFTER_SYNC],
    roles: defectiveRoles({
      createLeader: (member) => {
        const leader = new ExtendedLeader(member);
        void leader.broadcastStarted.promise.then(({ server: { proposals } }) => {
          const readBarrier = proposals.readBarrier.bind(proposals);
          proposals.readBarrier = (callback) => {
            readBarrier(callback);
            for (const id of member.verifier.votingMembers.keys()) proposals.onPingReply(id, proposals.pingZxid);
          };
        });
        return leader;
      },
    }),
  },
  {
    assumption: 'Transactions received during synchronization do not have to be added to the committed log.',
    apache: 'ZOOKEEPER-4925',
    plan: {
      participants: 5,
      observers: 0,
      script: [
        { kind: 'crash', server: 1, atMs: 1500, forMs: 11_000 },
        // Server 5 falls behind, catches up, and is the leader when server 1 returns even further behind.
        { kind: 'isolate the leader', atMs: 2500, forMs: 4500 },
        { kind: 'crash the leader', atMs: 9000, forMs: 12_000 },
      ],
    },
    caughtBy: ['a-diff-ends-at-the-last-commit'],
    roles: defectiveRoles({
      overrides: ({ database, onEpochEstablished }) => {
        let isServing = false;
        return {
          onEpochEstablished: (epoch) => {
            isServing = true;
            onEpochEstablished(epoch);
          },
          database: withOverrides(database, {
            applyCommitted: (txn, transaction) =>
              isServing ? database.applyCommitted(txn, transaction) : database.apply(transaction),
          }),
        };
      },
    }),
  },
  {
    assumption: "A follower's ACK still counts after its connection has ended.",
    apache: 'reproduced with 3.9.5',
    plan: { participants: 3, observers: 0, clients: 1, faults: ['break connections'] },
    caughtBy: ['acks-count-only-while-connected'],
    roles: defectiveRoles({
      createLeader: (member) => {
        const leader = new ExtendedLeader(member);
        void leader.broadcastStarted.promise.then(({ server: { proposals } }) => {
          proposals.removeLearner = () => {};
        });
        return leader;
      },
    }),
  },
];
