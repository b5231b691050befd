/**
 * Servers that are wrong, each in one way that somebody could believe to be right; some of these beliefs have lost data of
 * people who ran Apache ZooKeeper. The simulation has to find every one of them, or it would not find others.
 */
import type { TxnResult } from '#01-data-model/apply-txn.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { decodeTransaction } from '#06-network-protocol/txn.js';
import { Leader } from '#17-leader/leader.js';
import type { LeaderZooKeeperServer } from '#17-leader/leader-zookeeper-server.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { withOverrides } from '#29-zab/simulation/with-overrides.js';
import type { Database } from '#32-storage/database.js';
import { defectiveRoles, type EnsembleDefect } from '#simulator/cluster/ensemble/defect-injection.js';
import type { EnsembleFault } from '#simulator/cluster/ensemble/ensemble-plan.js';

/** Says in some phase of a role that all is written, and only then begins to write it. */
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

/** What a leader has, which is nobody's business but that of a wrong one. */
interface LeaderInternals {
  readonly broadcast: { readonly server: Pick<LeaderZooKeeperServer, 'proposals'> };
}

/** A server that finds another leader than server 5, which learns of it late. */
function staleLeaderFaults(server: number): EnsembleFault[] {
  return [2000, 11_000].flatMap((atMs) => [
    { kind: 'slow link', from: server, to: 5, latencyMs: 1100, atMs, forMs: 6000 },
    { kind: 'one-way partition', from: 5, to: server, atMs: atMs + 500, forMs: 5500 },
  ]);
}

const NO_COMMIT_LOST = 'nothing-committed-is-lost';
const ONE_LEADER_PER_EPOCH = 'one-leader-an-epoch';
const TOTAL_ORDER = 'total-order';
const AGREEMENT = 'agreement';
const REPLICAS_CONVERGE = 'all-servers-hold-the-same';
const NO_ACKED_WRITE_LOST = 'no-acknowledged-write-is-lost';
const READ_COMMITTED = 'a-read-tells-what-was-committed';
const FRESH_READ_AFTER_SYNC = 'a-read-after-sync-is-up-to-date';
const ENSEMBLE_RECOVERS = 'the-ensemble-comes-to-itself';
const NO_UNEXPECTED_STOP = 'only-a-broken-disk-stops-a-server';

export const ENSEMBLE_DEFECTS: readonly EnsembleDefect[] = [
  {
    assumption: 'What is on its way to the disk can be acknowledged.',
    caughtBy: [NO_COMMIT_LOST, NO_UNEXPECTED_STOP],
    plan: { faults: ['power cut'] },
    roles: defectiveRoles({ overrides: (member) => ackBeforeFsync(member, (isServing) => isServing) }),
  },
  {
    assumption: 'What all were sent a quorum will have, so it is as good as committed.',
    caughtBy: [NO_COMMIT_LOST],
    plan: { faults: ['isolate the leader', 'partition'] },
    roles: defectiveRoles({
      createLeader: ({ database, ...member }) => {
        const acknowledgeForAll = (zxid: Database['lastLoggedZxid']): void => {
          const ack = { type: PacketType.ack, zxid, data: null, authinfo: null };
          for (const id of member.verifier.votingMembers.keys()) leader.processPacket({ id, send: () => {} }, ack);
        };
        const appendSerialized: Database['appendSerialized'] = (txn) => {
          database.appendSerialized(txn);
          member.world.clock.atEndOfTurn(() => acknowledgeForAll(txn.zxid));
        };
        const leader = new Leader({ ...member, database: withOverrides(database, { appendSerialized }) });
        return leader;
      },
    }),
  },
  {
    assumption: "To have heard the leader's history is to have it.",
    caughtBy: [NO_COMMIT_LOST, REPLICAS_CONVERGE, NO_UNEXPECTED_STOP],
    apache: 'ZOOKEEPER-3911, ZOOKEEPER-4646, ZOOKEEPER-4785',
    plan: {
      participants: 3,
      observers: 0,
      clients: 1,
      script: [
        // Server 3 leads, and writes down what nobody else hears of …
        { kind: 'one-way partition', from: 3, to: 1, atMs: 2000, forMs: 1000 },
        { kind: 'one-way partition', from: 3, to: 2, atMs: 2000, forMs: 1000 },
        { kind: 'power cut', atMs: 2900, forMs: 300 },
        // … tells the others when it leads again, whose disks take their time …
        { kind: 'slow disk', server: 1, atMs: 3000, forMs: 9000 },
        { kind: 'slow disk', server: 2, atMs: 3000, forMs: 9000 },
        // … and when the power fails once more it was the only one to have it.
        { kind: 'crash', server: 1, atMs: 3550, forMs: 500 },
        { kind: 'crash', server: 2, atMs: 3550, forMs: 500 },
        { kind: 'crash', server: 3, atMs: 3550, forMs: 9000 },
      ],
    },
    roles: defectiveRoles({ overrides: (member) => ackBeforeFsync(member, (isServing) => !isServing) }),
  },
  {
    assumption: "Who is with a leader is in its epoch, and may write that down before the leader's history.",
    caughtBy: [NO_COMMIT_LOST],
    apache: 'ZOOKEEPER-4643',
    plan: {
      participants: 3,
      observers: 0,
      script: [
        // Server 1 misses what the others commit …
        { kind: 'crash', server: 1, atMs: 1000, forMs: 8000 },
        { kind: 'crash', server: 2, atMs: 4500, forMs: 6500 },
        // … comes into the next epoch, and not to the end of its history …
        { kind: 'interrupted start', server: 1, afterSteps: 13, atMs: 7500, forMs: 3500 },
        // … and has the latest epoch of those who are left.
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
    assumption: 'What was never committed when a role ends is not part of the data.',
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
    assumption: 'What this server has logged it has, whatever the leader says.',
    caughtBy: [AGREEMENT],
    roles: defectiveRoles({
      overrides: ({ database }) => ({ database: withOverrides(database, { truncateTo: () => Promise.resolve(true) }) }),
    }),
  },
  {
    assumption: 'What is on the own disk will be committed, so its clients may see it.',
    caughtBy: [NO_ACKED_WRITE_LOST, READ_COMMITTED, NO_COMMIT_LOST, REPLICAS_CONVERGE],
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
    assumption: 'Observers are servers too, and count.',
    caughtBy: [ENSEMBLE_RECOVERS, FRESH_READ_AFTER_SYNC, NO_COMMIT_LOST, ONE_LEADER_PER_EPOCH],
    plan: { participants: 3, observers: 2, faults: ['partition'] },
    roles: defectiveRoles({
      overrides: ({ verifier }) => ({
        verifier: withOverrides(verifier, { containsQuorum: (ids) => 2 * ids.size > verifier.votingMembers.size }),
      }),
    }),
  },
  {
    assumption: 'Two servers are enough to remember something.',
    caughtBy: [NO_COMMIT_LOST, ONE_LEADER_PER_EPOCH],
    plan: { participants: 5, faults: ['partition', 'isolate the leader'] },
    roles: defectiveRoles({
      overrides: ({ verifier }) => ({ verifier: withOverrides(verifier, { containsQuorum: (ids) => ids.size > 1 }) }),
    }),
  },
  {
    assumption: 'Who was elected leads: the others will follow.',
    caughtBy: [ENSEMBLE_RECOVERS],
    roles: defectiveRoles({
      createLeader: (member) => {
        const leader = new Leader(member);
        leader.newEpoch.waitForNewLeaderAck = () => Promise.resolve();
        return leader;
      },
    }),
  },
  {
    assumption: 'Who was elected knows most, so nobody need be asked what he knows.',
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
    caughtBy: [NO_COMMIT_LOST, AGREEMENT],
    roles: defectiveRoles({
      createLeader: (member) => {
        const leader = new Leader(member);
        const { newEpoch } = leader;
        const promise = newEpoch.waitForEpochAck.bind(newEpoch);
        newEpoch.waitForEpochAck = (id, summary) => promise(id, summary && { epoch: 0n, zxid: zxid(0n) });
        return leader;
      },
    }),
  },
  {
    assumption: 'A disk that has failed once will do better the next time.',
    plan: {
      participants: 3,
      observers: 0,
      script: [
        { kind: 'failing sync', server: 1, atMs: 1000, forMs: 9000 },
        // Servers 1 and 3 go on without server 2, and it without server 3.
        { kind: 'crash', server: 2, atMs: 2000, forMs: 7000 },
        { kind: 'crash', server: 1, atMs: 6000, forMs: 1000 },
        { kind: 'crash', server: 3, atMs: 6000, forMs: 14_000 },
      ],
    },
    caughtBy: [NO_COMMIT_LOST],
    roles: defectiveRoles({
      overrides: ({ database }) => ({
        database: withOverrides(database, { commit: () => database.commit().catch(() => {}) }),
      }),
    }),
  },
  {
    assumption: 'Who leads knows everything: what else could a sync wait for than what is under way here?',
    apache: 'seen by Jepsen',
    plan: { participants: 5, observers: 0, clients: 2, script: [2, 3, 4].flatMap(staleLeaderFaults) },
    caughtBy: [FRESH_READ_AFTER_SYNC],
    roles: defectiveRoles({
      createLeader: (member) => {
        const leader = new Leader(member);
        void leader.serving.then(() => {
          const { proposals } = (leader as unknown as LeaderInternals).broadcast.server;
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
    assumption: 'What I have learnt while I was catching up I need not be able to hand on.',
    apache: 'ZOOKEEPER-4925',
    plan: {
      participants: 5,
      observers: 0,
      script: [
        { kind: 'crash', server: 1, atMs: 1500, forMs: 11_000 },
        // Server 5 misses something, is told of it, and leads when server 1 comes back, which has missed more.
        { kind: 'isolate the leader', atMs: 2500, forMs: 4500 },
        { kind: 'crash the leader', atMs: 9000, forMs: 12_000 },
      ],
    },
    caughtBy: [TOTAL_ORDER, NO_COMMIT_LOST, REPLICAS_CONVERGE],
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
];
