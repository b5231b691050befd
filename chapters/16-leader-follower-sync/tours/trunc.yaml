# The steps of traces/scenarios/trunc.ts. traces/README.md explains the fields.
title: 'TRUNC: a former leader has an uncommitted write'
setting: '`zoo3` logged `create /lost` as the leader, and crashed before any follower had logged it. `zoo2` now leads
  epoch 2, and `zoo3` restarts.'
steps:
  - on: zoo3
    caption: The former leader reports the zxid of `/lost`, because a log does not say which entries were committed.
    apache:
      at: Learner.registerWithLeader
      calls: Learner.writePacket
      thread: QuorumPeer
      show: { packet: ackNewEpoch.type, last zxid: lastLoggedZxid }
      when: { packet: ACKEPOCH }
      marks:
        - { at: 490 lastLoggedZxid, note: 'The server replayed its whole log at startup, so `/lost` is in its tree.' }
        - { at: 527 ackNewEpoch, lines: 2 }
      folds: [{ at: 488 Send }, { at: 491 qp, lines: 12 }, { at: 508 epoch, lines: 19 }]
    ours:
      file: 29-zab/new-epoch.ts
      at: acceptEpoch
      calls: channel.send
      show: { last zxid: lastZxid }
      folds: [{ at: 'const { epoch }', lines: 10 }]

  - on: zoo2
    caption: 'This follower is ahead of the leader, but is not rejected: a quorum has already settled the history.'
    apache:
      at: Leader.waitForEpochAck
      reads: Leader.electionFinished
      thread: LearnerHandler
      via: { kind: message, name: ACKEPOCH, fromProcess: zoo3, fromThread: QuorumPeer }
      show:
        learner zxid: ss.lastZxid
        leader zxid: leaderStateSummary.lastZxid
        already had quorum: electionFinished
      marks:
        - at: 1510 electionFinished
          lines: 2
          note: '`electionFinished` became true when a quorum had sent ACKEPOCH. Whatever that quorum lacked was never
            committed.'
        - at: 1514 isMoreRecentThan
          values: [learner zxid, leader zxid]
          note: Not reached. `ss` is the follower's history, which would have failed this check before the quorum
            formed.
      folds: [{ at: 1521 getLastZxid, lines: 20 }]
    ours:
      file: 29-zab/new-epoch.ts
      at: NewEpoch.waitForEpochAck
      show:
        learner zxid: stateSummary.zxid
        leader zxid: this.leaderStateSummary.zxid
        already had quorum: this.epochAcks.isComplete

  - on: zoo2
    caption: The follower's last zxid is beyond the leader's last committed one, so the handler queues TRUNC.
    apache:
      at: LearnerHandler.syncFollower
      calls: LearnerHandler.queueOpPacket
      thread: LearnerHandler
      show: { learner zxid: peerLastZxid, committed zxid: maxCommittedLog }
      marks:
        - at: 858 isPeerNewEpochZxid
          values: [learner zxid, committed zxid]
          note: The second test excludes a zxid with a counter of 0, which is no transaction and leaves nothing to
            remove.
        - { at: 864 TRUNC, note: 'The packet names the last transaction that the follower may keep.' }
        - at: 872 queueCommittedProposals
          lines: 2
          note: A follower that is only behind would get DIFF here. If no branch clears `needSnap`, the mode is SNAP.
      folds: [{ at: 815 getCommittedLog, lines: 14 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: planSync
      before: "kind: 'trunc'"
      show: { learner zxid: learnerZxid, committed zxid: commonTxn.zxid }
      marks:
        - { at: historyFrom(learnerZxid) }
        - { at: 'firstMissing === undefined', note: 'The follower lacks nothing, so it is only ahead.' }

  - on: zoo3
    caption: The first packet is TRUNC, so the follower first discards every transaction after the packet's zxid.
    apache:
      at: Learner.syncWithLeader
      calls: ZKDatabase.truncateLog
      thread: QuorumPeer
      via: { kind: message, name: TRUNC, fromProcess: zoo2, fromThread: Sender }
      show: { packet: qp.type, zxid: qp.zxid }
      marks:
        - { at: 622 truncateLog, note: 'Removes `/lost` from the log and from the tree, as the next step shows.' }
        - { at: 626 requestSystemExit, note: 'A server that cannot remove it must not serve it, so the process exits.' }
      folds: [{ at: 634 initConfigInZKDatabase, lines: 15 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: beginSync
      calls: truncateTo
      show: { packet: packet.type, zxid: packet.zxid }
    difference: If Zoowalk cannot truncate its log, it reconnects and asks for a snapshot.

  - on: zoo3
    caption: A transaction cannot be undone in the tree, so the follower shortens its log and rebuilds the tree from
      disk.
    apache:
      at: ZKDatabase.truncateLog
      calls: FileTxnSnapLog.truncateLog
      thread: QuorumPeer
      show: { keep up to zxid: zxid }
      marks:
        - { at: 612 clear, note: 'Drops the whole tree: a transaction does not record what it overwrote.' }
        - { at: 615 truncateLog, note: '`snapLog` manages the files. It cuts the log after this zxid.' }
        - { at: 621 loadDataBase, note: 'Loads the newest snapshot and replays the shorter log, as at startup.' }
    ours:
      file: 32-storage/database.ts
      at: Database.truncateTo
      calls: truncateLog
      show: { keep up to zxid: last }
      marks: [{ at: recoverUpTo }, { at: truncateLog( }, { at: installData }]
    difference: Zoowalk rebuilds the earlier tree first, so that nothing has changed if that fails.

  - on: zoo3
    caption: At NEWLEADER, the follower takes a snapshot, because the leader may have sent it further writes after
      TRUNC, which it applies but does not log.
    apache:
      at: Learner.syncWithLeader
      calls: ZooKeeperServer.takeSnapshot
      thread: QuorumPeer
      via: { kind: message, name: NEWLEADER, fromProcess: zoo2, fromThread: Sender, sentAt: 3 }
      show: { needed: snapshotNeeded, fsync: syncSnapshot }
      marks:
        - at: 759 snapshotNeeded
          note: True after every TRUNC, even if the leader sent no further write, as in this run.
        - at: 760 takeSnapshot
          note: '`false` means no fsync. That is a gap in Apache: a power failure just after the ACK could lose this
            copy of those writes.'
      folds:
        - { at: 586 DIFF, lines: 63 }
        - { at: 749 getData, lines: 9 }
        - { at: 764 writeToTxnLog, lines: 58 }
        - { at: 825 ack, lines: 47 }
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: LogSyncTarget.persist
      show: { last zxid: this.lastZxid }
    difference: Zoowalk takes no snapshot and only fsyncs its log, because it logs the transactions that follow TRUNC.

  - on: zoo3
    caption: The follower enters epoch 2 only now that its history is the leader's, and then acknowledges NEWLEADER.
    apache:
      at: Learner.syncWithLeader
      calls: QuorumPeer.setCurrentEpoch
      thread: QuorumPeer
      show: { current epoch: self.currentEpoch, new epoch: newEpoch }
      marks:
        - at: 813 setCurrentEpoch
          note: Replaces 1 with 2. Had it done so before the truncation and crashed, it could have won an election with
            `/lost` in its log.
        - { at: 819 writePacket }
      folds: [{ at: 815 sock, lines: 2 }, { at: 825 ack, lines: 47 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: syncWithLeader
      calls: setCurrent
      show: { current epoch: epochs.current, new epoch: epoch }

  - on: zoo3
    caption: 'The follower starts to serve without `/lost`, which violates no guarantee: no client was told that it was
      created.'
    apache:
      at: Learner.syncWithLeader
      calls: ZooKeeperServer.startup
      thread: QuorumPeer
      via: { kind: message, name: UPTODATE, fromProcess: zoo2, fromThread: Sender }
      show: { last zxid: zk.zkDb.dataTree.lastProcessedZxid }
      marks:
        - { at: 745 outerLoop, note: 'The leader has answered the ACK with UPTODATE.' }
        - at: 827 startup
          note: Clients are admitted only from here on, so none saw `/lost` while it was in the tree.
      folds: [{ at: 733 newLeaderQV, lines: 10 }, { at: 825 ack, lines: 2 }, { at: 829 Update, lines: 43 }]
    ours:
      file: 18-follower/learner.ts
      at: Learner.broadcast
      calls: server.start
      show: { last zxid: member.database.tree.lastProcessedZxid }
