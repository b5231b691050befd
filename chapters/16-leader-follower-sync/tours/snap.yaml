# The steps of traces/scenarios/snap.ts. traces/README.md explains the fields.
title: 'SNAP: an empty server joins during a write'
setting: '`zoo3` leads, and `zoo2` follows. A client runs `set /config blue`, and `zoo1` starts with an empty disk. The
  debugger holds back the ACK of `zoo2`, so that the write stays uncommitted.'
steps:
  - on: zoo3
    caption: The leader broadcasts a proposal before `zoo1` has joined, so `zoo1` will have to get it another way.
    apache:
      at: Leader.propose
      calls: Leader.sendPacket
      thread: prep
      show: { zxid: lastProposed }
      # The session and the `create` come first, which determines the zxid.
      when: { zxid: '0x100000003' }
      marks:
        - { at: 1323 outstandingProposals, note: 'The proposal stays here until a quorum has acknowledged it.' }
        - { at: 1324 sendPacket, note: 'Reaches only `zoo2`, whose ACK the debugger holds back until the end.' }
      folds: [{ at: 1289 isThrottled, lines: 13 }, { at: 1310 addQuorumVerifier, lines: 9 }]
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.propose
      calls: sendToFollowers
      show: { zxid: proposal.zxid }
      when: { zxid: '0x100000003' }
      marks: [{ at: outstanding.push }]
    difference: The debugger holds back the ACK only in Apache, so Zoowalk commits this write early, and its snapshot is
      one zxid further.

  - on: zoo1
    caption: The new server reports the zxid 0 in its ACKEPOCH, because it has no history.
    apache:
      at: Learner.registerWithLeader
      calls: Learner.writePacket
      thread: QuorumPeer
      waits: true
      show: { packet: ackNewEpoch.type, last zxid: lastLoggedZxid }
      when: { packet: ACKEPOCH }
      marks:
        - { at: 490 lastLoggedZxid, note: 'The data directory was empty.' }
        - { at: 527 ackNewEpoch, lines: 2 }
      folds: [{ at: 488 Send }, { at: 491 qp, lines: 12 }, { at: 508 epoch, lines: 19 }]
    ours:
      file: 29-zab/new-epoch.ts
      at: acceptEpoch
      calls: channel.send
      show: { last zxid: lastZxid }
      folds: [{ at: 'const { epoch }', lines: 10 }]

  - on: zoo3
    caption: The follower's last zxid precedes the committed log in memory, so the leader tries the log files.
    apache:
      at: LearnerHandler.syncFollower
      calls: ZKDatabase.getProposalsFromTxnLog
      thread: LearnerHandler
      via: { kind: message, name: ACKEPOCH, fromProcess: zoo1, fromThread: QuorumPeer }
      show: { learner zxid: peerLastZxid, oldest zxid: minCommittedLog }
      marks:
        - { at: 795 needSnap, note: 'SNAP is the default. Only a branch that queues DIFF or TRUNC clears this.' }
        - { at: 874 minCommittedLog, values: [learner zxid, oldest zxid] }
        - at: 881 getProposalsFromTxnLog
          note: This disk I/O runs under the committed log's lock, so writes stall on the leader meanwhile.
    ours:
      file: 32-storage/txn-log/txn-history.ts
      at: TxnHistory.readAndUse
      calls: readHistory
      show: { learner zxid: first, oldest zxid: oldest.zxid }
      folds: [{ at: let laterBytes, lines: 6 }]
    difference: Zoowalk reads the log in the background before it plans, so that commits can continue meanwhile.

  - on: zoo3
    caption: The log files start after the follower's last zxid too, which leaves only a snapshot.
    apache:
      at: ZKDatabase.getProposalsFromTxnLog
      reads: TxnLogProposalIterator.EMPTY_ITERATOR
      thread: LearnerHandler
      show: { learner zxid: startZxid, first logged zxid: itr.hdr.zxid }
      marks:
        - at: 399 startZxid
          values: [learner zxid, first logged zxid]
          note: '`itr` is at the first logged transaction. The leader cannot tell whether earlier ones were purged or
            never existed.'
        - { at: 404 EMPTY_ITERATOR, note: 'With nothing to iterate over, the caller leaves `needSnap` true.' }
        - { at: 409 sizeLimit, note: "It also gives up if the log to read is over a third of the snapshot's size." }
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: planSync
      before: commonTxn === undefined
      show: { learner zxid: learnerZxid, common transaction: "commonTxn ?? 'none'" }
      folds: [{ at: 'commonTxn.zxid === learnerZxid', lines: 8 }]

  - on: zoo3
    caption: The uncommitted proposal will not be in the snapshot, so the leader queues it for this follower.
    apache:
      at: Leader.startForwarding
      calls: LearnerHandler.queuePacket
      thread: LearnerHandler
      show: { snapshot zxid: lastSeenZxid, zxid: zxid }
      marks:
        - { at: 1363 lastSeenZxid, note: "For a snapshot, `lastSeenZxid` is the last zxid in the leader's tree." }
        - { at: 1364 toBeApplied, note: 'Committed, but not in the tree yet. There are none in this run.' }
        - at: 1382 outstandingProposals
          note: The proposal from step 1. It gets no COMMIT, because it has no quorum.
      folds: [{ at: 1365 lastSeenZxid, lines: 8 }]
    ours:
      file: 17-leader/leader-broadcast.ts
      at: LeaderBroadcast.addLearner
      show: { proposals: this.server.proposals.outstandingProposals.length }
    difference: Zoowalk does the same with uncommitted proposals, but has none left in this run.

  - on: zoo3
    caption: The handler writes SNAP and the live tree directly to the socket, ahead of everything in the queue.
    apache:
      at: LearnerHandler.run
      calls: ZKDatabase.serializeSnapshot
      thread: LearnerHandler
      show: { needs snapshot: needSnap, zxid: zxidToSend }
      marks:
        - { at: 569 SNAP, note: '`oa` writes to the socket. The zxid says how far the snapshot is certain to reach.' }
        - at: 583 serializeSnapshot
          note: 'Locks one znode at a time while writes continue, so the snapshot is fuzzy: it may include some later
            writes.'
        - at: 610 startSendingPackets
          note: The queue is not sent before this, so it cannot overtake the snapshot.
      folds: [{ at: 570 messageTracker, lines: 2 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: syncFollower
      calls: sendSnapshot
      show: { zxid: last }
      marks:
        - { at: PacketType.snap }
        - { at: sendSnapshot(, note: 'Starts a stream, behind which later packets wait.' }
      folds: [{ at: const isTrunc, lines: 9 }]
    difference: Zoowalk is one zxid further, because the debugger has not held back its write.

  - on: zoo1
    caption: The first packet is SNAP, so the follower replaces its tree with the one that follows on the socket.
    apache:
      at: Learner.syncWithLeader
      calls: ZKDatabase.deserializeSnapshot
      thread: QuorumPeer
      via: { kind: message, name: SNAP, fromProcess: zoo3, fromThread: LearnerHandler }
      waits: true
      show: { packet: qp.type, zxid: qp.zxid }
      marks:
        - at: 601 deserializeSnapshot
          note: Clears the tree, and reads the new one from `leaderIs`, the leader's socket. No file changes yet.
        - at: 610 signature
          note: The stream has no checksum. This fixed string shows that it ended in the right place.
        - { at: 614 setlastProcessedZxid, note: "The follower's history continues from the zxid of the SNAP packet." }
      folds: [{ at: 602 ZOOKEEPER, lines: 7 }, { at: 634 initConfigInZKDatabase, lines: 15 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: beginSync
      calls: receiveSnapshot
      show: { packet: packet.type, zxid: packet.zxid }
    difference: Zoowalk keeps its old tree until the new one is durable. Its zxid is higher for the reason in step 1.

  - on: zoo1
    caption: The new tree exists only in memory, so at NEWLEADER the follower writes it to a snapshot file.
    apache:
      at: Learner.syncWithLeader
      calls: ZooKeeperServer.takeSnapshot
      thread: QuorumPeer
      via: { kind: message, name: NEWLEADER, fromProcess: zoo3, fromThread: Sender, sentAt: 6 }
      show: { needed: snapshotNeeded, fsync: syncSnapshot }
      marks:
        - at: 760 takeSnapshot
          note: "`syncSnapshot` asks for an fsync, because the follower's log has none of this history."
        - { at: 819 writePacket, note: 'This ACK covers the snapshot, but not the proposal, which is still in memory.' }
      folds:
        - { at: 749 getData, lines: 9 }
        - { at: 764 writeToTxnLog, lines: 49 }
        - { at: 815 sock, lines: 4 }
        - { at: 825 ack, lines: 47 }
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: SnapshotSyncTarget.persist
      show: { last zxid: this.lastZxid }
    difference: Zoowalk is one zxid further, because the debugger has not held back its write.

  - on: zoo1
    caption: After UPTODATE, the follower logs the proposal like any other, so no write is lost between snapshot and
      broadcast.
    apache:
      at: Learner.syncWithLeader
      calls: FollowerZooKeeperServer.logRequest
      thread: QuorumPeer
      via: { kind: message, name: UPTODATE, fromProcess: zoo3, fromThread: Sender }
      show: { zxid: p.hdr.zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 827 startup, note: 'Starts the sync thread. Clients see a tree that holds only committed writes.' }
        - { at: 840 packetsNotLogged, note: 'The proposals that have arrived but are not in the log: here, one.' }
        - { at: 841 logRequest, note: 'Queues it for the sync thread, which logs it and sends an ordinary ACK.' }
      folds: [{ at: 571 ack, lines: 256 }, { at: 829 Update, lines: 7 }]
    ours:
      file: 18-follower/learner.ts
      at: Learner.broadcast
      calls: server.log.add
      show: { proposals left: pendingTxns.uncommitted.length }
      marks: [{ at: server.start }]
    difference: Zoowalk does the same with the proposals that are left, but its write was not held back.

  - on: zoo2
    caption: The debugger releases the ACK that it has held back since step 1, and the write can commit.
    apache:
      at: SendAckRequestProcessor.processRequest
      calls: Learner.writePacket
      thread: sync
      waits: true
      show: { zxid: si.zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 46 writePacket, note: "Either this ACK or that of `zoo1` completes the proposal's quorum." }
    ours:
      file: 18-follower/follower.ts
      at: Follower.onLogged
      calls: channel.send
      show: { zxid: zxid }
      when: { zxid: '0x100000003' }
    difference: Zoowalk sent this ACK right after step 1, because it was not held back.
