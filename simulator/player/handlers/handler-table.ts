/**
 * The functions that the site shows for the steps of a simulation, each with its counterpart in Apache ZooKeeper.
 *
 * After changing one of Apache's names, run `npm run apache-links` with `--write`, which checks it and updates
 * apache-links.md. This file has no imports, because the site's configuration loads it without resolving `#` specifiers.
 */

/** By file and symbol. The protocols that ZooKeeper does not implement have no counterpart. */
const TABLE = {
  '02-watch/set-watches.ts': { setWatches: 'DataTree.setWatches' },
  '02-watch/watch-manager.ts': { 'WatchManager.trigger': 'WatchManager.triggerWatch' },
  '07-standalone-startup/connection/cnxn-auth.ts': { 'CnxnAuth.authenticate': 'ZooKeeperServer.processPacket' },
  '07-standalone-startup/server-cnxn.ts': {
    'ServerCnxn.handleConnectRequest': 'NIOServerCnxn.readConnectRequest',
  },
  '07-standalone-startup/standalone-server.ts': { 'StandaloneServer.start': 'ZooKeeperServerMain.runFromConfig' },
  '07-standalone-startup/zookeeper-server.ts': {
    'ZooKeeperServer.submit': 'ZooKeeperServer.processPacket',
  },
  '08-cluster-startup/peer-state-machine.ts': {
    'PeerStateMachine.elected': 'FastLeaderElection.setPeerState',
    'PeerStateMachine.runRole': 'QuorumPeer.run',
  },
  '08-cluster-startup/quorum-peer.ts': { 'QuorumPeer.start': 'QuorumPeer.start' },
  '09-session-creation/session-handshake.ts': { decideHandshake: 'ZooKeeperServer.processConnectRequest' },
  '10-client-cnxn/client-cnxn.ts': {
    'ClientCnxn.expire': 'SendThread.run',
    'ClientCnxn.onConnectResponse': 'SendThread.onConnected',
    'ClientCnxn.onConnectionLost': 'SendThread.cleanAndNotifyState',
    'ClientCnxn.receiveFrame': 'SendThread.readResponse',
  },
  '10-client-cnxn/outstanding-requests.ts': { 'OutstandingRequests.receive': 'SendThread.readResponse' },
  '10-client-cnxn/watches/client-watch-registry.ts': {
    'ClientWatchRegistry.materialize': 'ZKWatchManager.materialize',
  },
  '11-session-buckets/session-tracker.ts': { 'SessionTracker.touch': 'SessionTrackerImpl.touchSession' },
  '12-request-processors/operations/create.ts': {
    prepareCreate: 'PrepRequestProcessor.pRequest2TxnCreate',
    'createTtl.prepare': 'PrepRequestProcessor.pRequest2TxnCreate',
  },
  '12-request-processors/operations/delete.ts': { 'deleteNode.prepare': 'PrepRequestProcessor.pRequest2Txn' },
  '12-request-processors/operations/multi.ts': { 'multi.prepare': 'PrepRequestProcessor.pRequestHelper' },
  '12-request-processors/operations/reads.ts': {
    'exists.writeReply': 'FinalRequestProcessor.processRequest',
    'getAcl.writeReply': 'FinalRequestProcessor.processRequest',
    'getAllChildrenNumber.writeReply': 'FinalRequestProcessor.processRequest',
    'getChildren2.writeReply': 'FinalRequestProcessor.processRequest',
    'getData.writeReply': 'FinalRequestProcessor.handleGetDataRequest',
    'getEphemerals.writeReply': 'FinalRequestProcessor.processRequest',
    'multiRead.writeReply': 'FinalRequestProcessor.processRequest',
    'sync.writeReply': 'FinalRequestProcessor.processRequest',
    'whoAmI.writeReply': 'FinalRequestProcessor.processRequest',
  },
  '12-request-processors/operations/reconfig.ts': { 'reconfig.prepare': 'PrepRequestProcessor.pRequest2Txn' },
  '12-request-processors/operations/session.ts': {
    'closeSession.prepare': 'PrepRequestProcessor.pRequest2Txn',
  },
  '12-request-processors/operations/set-acl.ts': { 'setAcl.prepare': 'PrepRequestProcessor.pRequest2Txn' },
  '12-request-processors/operations/set-data.ts': { 'setData.prepare': 'PrepRequestProcessor.pRequest2Txn' },
  '12-request-processors/operations/watches.ts': {
    'addWatch.writeReply': 'DataTree.addWatch',
    'checkWatches.writeReply': 'DataTree.containsWatcher',
    'removeWatches.writeReply': 'DataTree.removeWatch',
  },
  '12-request-processors/primary-chain.ts': { 'PrimaryChain.expire': 'ZooKeeperServer.expire' },
  '12-request-processors/sync-request-processor.ts': {
    'SyncRequestProcessor.forwardBatch': 'SyncRequestProcessor.flush',
  },
  '15-fast-leader-election/election-round.ts': {
    'ElectionRound.onEstablishedNotification': 'FastLeaderElection.receivedFollowingNotification',
    'ElectionRound.onLookingNotification': 'FastLeaderElection.lookForLeader',
    'ElectionRound.remainingWaitMs': 'FastLeaderElection.lookForLeader',
  },
  '15-fast-leader-election/fast-leader-election.ts': {
    'FastLeaderElection.finishElection': 'FastLeaderElection.setPeerState',
    'FastLeaderElection.lookForLeader': 'FastLeaderElection.lookForLeader',
    'FastLeaderElection.received': 'WorkerReceiver.run',
    'FastLeaderElection.reply': 'WorkerReceiver.run',
  },
  '16-leader-follower-sync/snapshot-stream.ts': { receiveSnapshot: 'ZKDatabase.deserializeSnapshot' },
  '16-leader-follower-sync/synchronization.ts': {
    beginSync: 'Learner.syncWithLeader',
    planSync: 'LearnerHandler.syncFollower',
    receiveTxnsUntil: 'Learner.syncWithLeader',
    syncWithLeader: 'Learner.syncWithLeader',
  },
  '17-leader/leader-broadcast.ts': { 'LeaderBroadcast.start': 'Leader.startZkServer' },
  '17-leader/leader-zookeeper-server.ts': {
    'LeaderZooKeeperServer.submitLearnerRequest': 'Leader.submitLearnerRequest',
  },
  '17-leader/requests/leader-sessions.ts': {
    'LeaderSessions.revalidateSession': 'Leader.revalidateSession',
    'LeaderSessions.touchSessions': 'Leader.touch',
  },
  '17-leader/proposals.ts': {
    'Proposals.commit': 'Leader.tryToCommit',
    'Proposals.processAck': 'Leader.processAck',
    'Proposals.propose': 'Leader.propose',
    'Proposals.readBarrier': 'Leader.processSync',
  },
  '18-follower/follower.ts': {
    'Follower.commit': 'FollowerZooKeeperServer.commit',
    'Follower.onLogged': 'SendAckRequestProcessor.processRequest',
  },
  '18-follower/learner-request-chain.ts': {
    'LearnerRequestChain.drainTouchedSessions': 'Learner.ping',
    'LearnerRequestChain.onRevalidateReply': 'Learner.revalidate',
    'LearnerRequestChain.onSyncReply': 'FollowerZooKeeperServer.sync',
    'LearnerRequestChain.submit': 'FollowerRequestProcessor.run',
  },
  '18-follower/learner.ts': { 'Learner.broadcast': 'Follower.followLeader' },
  '19-observer/observer.ts': { 'Observer.processInform': 'ObserverZooKeeperServer.commitRequest' },
  '28-two-and-three-phase-commit/coordinator.ts': {
    'Coordinator.constructor': null,
    'Coordinator.abort': null,
    'Coordinator.commit': null,
    'Coordinator.onDecisionRequest': null,
    'Coordinator.onDone': null,
    'Coordinator.onYes': null,
  },
  '28-two-and-three-phase-commit/participant.ts': {
    'Participant.onDecision': null,
    'Participant.onDecisionRequest': null,
    'Participant.onPrepare': null,
    'Participant.receive': null,
    'Participant.recover': null,
  },
  '28-two-and-three-phase-commit/three-phase-coordinator.ts': {
    'ThreePhaseCoordinator.constructor': null,
    'ThreePhaseCoordinator.decide': null,
    'ThreePhaseCoordinator.receive': null,
  },
  '28-two-and-three-phase-commit/three-phase-participant.ts': {
    'ThreePhaseParticipant.constructor': null,
    'ThreePhaseParticipant.onDecision': null,
    'ThreePhaseParticipant.onPreCommit': null,
    'ThreePhaseParticipant.onPrepare': null,
    'ThreePhaseParticipant.receive': null,
  },
  '29-zab/new-epoch.ts': {
    acceptEpoch: 'Learner.registerWithLeader',
    'NewEpoch.getEpochToPropose': 'Leader.getEpochToPropose',
    'NewEpoch.waitForEpochAck': 'Leader.waitForEpochAck',
    'NewEpoch.waitForNewLeaderAck': 'Leader.waitForNewLeaderAck',
  },
  '30-zab-and-paxos/single-decree.ts': {
    'SingleDecreePaxos.constructor': null,
    'SingleDecreePaxos.learn': null,
    'SingleDecreePaxos.onAccept': null,
    'SingleDecreePaxos.onAccepted': null,
    'SingleDecreePaxos.onPrepare': null,
    'SingleDecreePaxos.onPromise': null,
    'SingleDecreePaxos.receive': null,
  },
  '31-two-phase-commit-in-zookeeper/pending-txns.ts': {
    'PendingTxns.propose': 'FollowerZooKeeperServer.logRequest',
  },
  '32-storage/database.ts': {
    'Database.replaceWith': 'ZooKeeperServer.takeSnapshot',
    'Database.truncateTo': 'ZKDatabase.truncateLog',
  },
  '32-storage/recovery.ts': { recover: 'FileTxnSnapLog.restore' },
  '32-storage/txn-log.ts': {
    'TxnLog.commit': 'FileTxnLog.commit',
    'TxnLog.writePending': 'FileTxnLog.append',
  },
  '32-storage/txn-log/file-padding.ts': { 'FilePadding.nextPadding': 'FilePadding.padFile' },
  '33-outlook/raft-server.ts': {
    'RaftServer.constructor': null,
    'RaftServer.advanceCommitIndex': null,
    'RaftServer.onAppendEntries': null,
    'RaftServer.onRequestVote': null,
    'RaftServer.onVote': null,
    'RaftServer.persistLog': null,
    'RaftServer.persistTermAndVote': null,
    'RaftServer.receive': null,
  },
} as const;

type Table = typeof TABLE;

/** A function or `Class.method` of the table. */
export type HandlerSymbol = { [File in keyof Table]: keyof Table[File] }[keyof Table];

export interface Handler {
  /** Relative to the project root. */
  readonly path: string;
  readonly symbol: HandlerSymbol;
  /** `Leader.processAck` */
  readonly apache: string | null;
}

export const allHandlers: readonly Handler[] = Object.entries(TABLE).flatMap(([file, symbols]) =>
  Object.entries<string | null>(symbols).map(([symbol, apache]) => ({
    path: `chapters/${file}`,
    symbol: symbol as HandlerSymbol,
    apache,
  })),
);

/** The Markdown file that defines a link for each of Apache's names, relative to the project root. */
export const APACHE_LINKS_FILE = 'simulator/player/handlers/apache-links.md';
