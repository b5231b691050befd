/**
 * Servers that are wrong, each in one way that somebody could believe to be right; some of these beliefs have lost data of
 * people who ran Apache ZooKeeper. The simulation has to find every one of them, or it would not find others.
 */
import type { TxnResult } from '#01-data-model/apply-txn.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { decodeTransaction } from '#06-network-protocol/txn.js';
import { Leader } from '#17-leader/leader.js';
import type { LeaderServer } from '#17-leader/leader-zookeeper-server.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { altered } from '#29-zab/simulation/with-overrides.js';
import type { Database } from '#32-storage/database.js';
import { type EnsembleDefect, wrong } from '#simulator/cluster/ensemble/defect-injection.js';
import type { EnsembleFault } from '#simulator/cluster/ensemble/ensemble-plan.js';

/** Says in some phase of a role that all is written, and only then begins to write it. */
function hastyDisk(member: EnsembleMember, isHasty: (isServing: boolean) => boolean): Partial<EnsembleMember> {
  const { database } = member;
  let isServing = false;
  const commit = (): Promise<void> => {
    const committed = database.commit();
    if (!isHasty(isServing)) return committed;
    committed.catch(() => {});
    return Promise.resolve();
  };
  return {
    established: (epoch) => {
      isServing = true;
      member.established(epoch);
    },
    database: altered(database, { commit }),
  };
}

/** What a leader has, which is nobody's business but that of a wrong one. */
interface Inside {
  readonly leading: { readonly server: Pick<LeaderServer, 'proposals'> };
}

/** A server that finds another leader than server 5, which learns of it late. */
function hearsNothingAndIsHeardLate(server: number): EnsembleFault[] {
  return [2000, 11_000].flatMap((atMs) => [
    { kind: 'slow link', from: server, to: 5, latencyMs: 1100, atMs, forMs: 6000 },
    { kind: 'one-way partition', from: 5, to: server, atMs: atMs + 500, forMs: 5500 },
  ]);
}

const LOST = 'nothing-committed-is-lost';
const LEADER = 'one-leader-an-epoch';
const ORDER = 'total-order';
const AGREEMENT = 'agreement';
const SAME = 'all-servers-hold-the-same';
const ACKNOWLEDGED = 'no-acknowledged-write-is-lost';
const READ = 'a-read-tells-what-was-committed';
const SYNC = 'a-read-after-sync-is-up-to-date';
const ENDS = 'the-ensemble-comes-to-itself';
const STOPS = 'only-a-broken-disk-stops-a-server';

export const ENSEMBLE_DEFECTS: readonly EnsembleDefect[] = [
  {
    belief: 'What is on its way to the disk can be acknowledged.',
    caughtBy: [LOST, STOPS],
    plan: { faults: ['power cut'] },
    roles: wrong({ given: (member) => hastyDisk(member, (isServing) => isServing) }),
  },
  {
    belief: 'What all were sent a quorum will have, so it is as good as committed.',
    caughtBy: [LOST],
    plan: { faults: ['isolate the leader', 'partition'] },
    roles: wrong({
      lead: ({ database, ...member }) => {
        const acknowledgeForAll = (zxid: Database['lastLoggedZxid']): void => {
          const ack = { type: PacketType.ack, zxid, data: null, authinfo: null };
          for (const id of member.verifier.votingMembers.keys()) leader.take({ id, send: () => {} }, ack);
        };
        const appendSerialized: Database['appendSerialized'] = (txn) => {
          database.appendSerialized(txn);
          member.world.clock.atEndOfTurn(() => acknowledgeForAll(txn.zxid));
        };
        const leader = new Leader({ ...member, database: altered(database, { appendSerialized }) });
        return leader;
      },
    }),
  },
  {
    belief: "To have heard the leader's history is to have it.",
    caughtBy: [LOST, SAME, STOPS],
    apache: 'ZOOKEEPER-3911, ZOOKEEPER-4646, ZOOKEEPER-4785',
    plan: {
      ...{ participants: 3, observers: 0, clients: 1 },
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
    roles: wrong({ given: (member) => hastyDisk(member, (isServing) => !isServing) }),
  },
  {
    belief: "Who is with a leader is in its epoch, and may write that down before the leader's history.",
    caughtBy: [LOST],
    apache: 'ZOOKEEPER-4643',
    plan: {
      ...{ participants: 3, observers: 0 },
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
    roles: wrong({
      given: ({ epochs }) => ({ epochs: altered(epochs, { prepare: (epoch) => epochs.setCurrent(epoch) }) }),
    }),
  },
  {
    belief: 'What was never committed when a role ends is not part of the data.',
    caughtBy: [ORDER, AGREEMENT, SAME],
    apache: 'ZOOKEEPER-2845',
    plan: { participants: 3, observers: 0, clients: 1 },
    roles: wrong({
      given: ({ database }) => ({ database: altered(database, { bringForward: () => database.commit() }) }),
    }),
  },
  {
    belief: 'What this server has logged it has, whatever the leader says.',
    caughtBy: [AGREEMENT],
    roles: wrong({
      given: ({ database }) => ({ database: altered(database, { cutBackTo: () => Promise.resolve(true) }) }),
    }),
  },
  {
    belief: 'What is on the own disk will be committed, so its clients may see it.',
    caughtBy: [ACKNOWLEDGED, READ, LOST, SAME],
    roles: wrong({
      given: ({ database }) => {
        const results = new Map<Zxid, TxnResult>();
        const changes: Partial<Database> = {
          appendSerialized: (txn) => {
            database.appendSerialized(txn);
            results.set(txn.zxid, database.applyCommitted(txn, decodeTransaction(txn.bytes)));
          },
          applyCommitted: (txn) => results.get(txn.zxid) as TxnResult,
          apply: ({ header }) => results.get(header.zxid) as TxnResult,
        };
        return { database: altered(database, changes) };
      },
    }),
  },
  {
    belief: 'Observers are servers too, and count.',
    caughtBy: [ENDS, SYNC, LOST, LEADER],
    plan: { participants: 3, observers: 2, faults: ['partition'] },
    roles: wrong({
      given: ({ verifier }) => ({
        verifier: altered(verifier, { containsQuorum: (ids) => 2 * ids.size > verifier.votingMembers.size }),
      }),
    }),
  },
  {
    belief: 'Two servers are enough to remember something.',
    caughtBy: [LOST, LEADER],
    plan: { participants: 5, faults: ['partition', 'isolate the leader'] },
    roles: wrong({
      given: ({ verifier }) => ({ verifier: altered(verifier, { containsQuorum: (ids) => ids.size > 1 }) }),
    }),
  },
  {
    belief: 'Who was elected leads: the others will follow.',
    caughtBy: [ENDS],
    roles: wrong({
      lead: (member) => {
        const leader = new Leader(member);
        leader.newEpoch.follow = () => Promise.resolve();
        return leader;
      },
    }),
  },
  {
    belief: 'Who was elected knows most, so nobody need be asked what he knows.',
    plan: {
      ...{ participants: 3, observers: 0 },
      script: [
        // The followers commit writes that never reach the disk of their leader, server 3.
        { kind: 'stalled disk', server: 3, atMs: 2000, forMs: 1000 },
        // It restarts while they wait for their own disks, so they still name it as their leader.
        { kind: 'stalled disk', server: 1, atMs: 2990, forMs: 300 },
        { kind: 'stalled disk', server: 2, atMs: 2990, forMs: 600 },
        { kind: 'crash', server: 3, atMs: 2995, forMs: 20 },
      ],
    },
    caughtBy: [LOST, AGREEMENT],
    roles: wrong({
      lead: (member) => {
        const leader = new Leader(member);
        const { newEpoch } = leader;
        const promise = newEpoch.promise.bind(newEpoch);
        newEpoch.promise = (id, known) => promise(id, known && { epoch: 0n, zxid: zxid(0n) });
        return leader;
      },
    }),
  },
  {
    belief: 'A disk that has failed once will do better the next time.',
    plan: {
      ...{ participants: 3, observers: 0 },
      script: [
        { kind: 'failing sync', server: 1, atMs: 1000, forMs: 9000 },
        // Servers 1 and 3 go on without server 2, and it without server 3.
        { kind: 'crash', server: 2, atMs: 2000, forMs: 7000 },
        { kind: 'crash', server: 1, atMs: 6000, forMs: 1000 },
        { kind: 'crash', server: 3, atMs: 6000, forMs: 14_000 },
      ],
    },
    caughtBy: [LOST],
    roles: wrong({
      given: ({ database }) => ({
        database: altered(database, { commit: () => database.commit().catch(() => {}) }),
      }),
    }),
  },
  {
    belief: 'Who leads knows everything: what else could a sync wait for than what is under way here?',
    apache: 'seen by Jepsen',
    plan: { participants: 5, observers: 0, clients: 2, script: [2, 3, 4].flatMap(hearsNothingAndIsHeardLate) },
    caughtBy: [SYNC],
    roles: wrong({
      lead: (member) => {
        const leader = new Leader(member);
        void leader.serving.then(() => {
          const { proposals } = (leader as unknown as Inside).leading.server;
          const whenInStep = proposals.whenInStep.bind(proposals);
          proposals.whenInStep = (tell) => {
            whenInStep(tell);
            for (const id of member.verifier.votingMembers.keys()) proposals.answered(id, proposals.pingZxid);
          };
        });
        return leader;
      },
    }),
  },
  {
    belief: 'What I have learnt while I was catching up I need not be able to hand on.',
    apache: 'ZOOKEEPER-4925',
    plan: {
      ...{ participants: 5, observers: 0 },
      script: [
        { kind: 'crash', server: 1, atMs: 1500, forMs: 11_000 },
        // Server 5 misses something, is told of it, and leads when server 1 comes back, which has missed more.
        { kind: 'isolate the leader', atMs: 2500, forMs: 4500 },
        { kind: 'crash the leader', atMs: 9000, forMs: 12_000 },
      ],
    },
    caughtBy: [ORDER, LOST, SAME],
    roles: wrong({
      given: ({ database, established }) => {
        let isServing = false;
        return {
          established: (epoch) => {
            isServing = true;
            established(epoch);
          },
          database: altered(database, {
            applyCommitted: (txn, transaction) =>
              isServing ? database.applyCommitted(txn, transaction) : database.apply(transaction),
          }),
        };
      },
    }),
  },
];
