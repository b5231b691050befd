# The steps of traces/scenarios/diff.ts. traces/README.md explains the fields.
title: 'DIFF: a follower has missed a write'
setting: '`zoo3` leads. `zoo1` was down while a client ran `set /config blue`, and now restarts.'
steps:
  - on: zoo1
    caption: The follower reports its last zxid in ACKEPOCH, from which the leader can work out which writes to send.
    apache:
      at: Learner.registerWithLeader
      calls: Learner.writePacket
      thread: QuorumPeer
      show: { packet: ackNewEpoch.type, last zxid: lastLoggedZxid }
      when: { packet: ACKEPOCH }
      marks:
        - { at: 490 lastLoggedZxid, note: 'The last transaction that the server recovered from its own disk.' }
        - at: 504 writePacket
          lines: 2
          note: Sends FOLLOWERINFO, and blocks until the leader announces its epoch.
        - { at: 527 ackNewEpoch, lines: 2, note: '`true` flushes the socket.' }
      folds: [{ at: 488 Send }, { at: 491 qp, lines: 12 }, { at: 508 epoch, lines: 19 }]
    ours:
      file: 29-zab/new-epoch.ts
      at: acceptEpoch
      calls: channel.send
      show: { last zxid: lastZxid }
      folds: [{ at: 'const { epoch }', lines: 10 }]

  - on: zoo3
    caption: The follower's last zxid is within the committed log, so the leader can send the rest from memory.
    apache:
      at: LearnerHandler.syncFollower
      calls: LearnerHandler.queueCommittedProposals
      thread: LearnerHandler
      via: { kind: message, name: ACKEPOCH, fromProcess: zoo1, fromThread: QuorumPeer }
      show: { learner zxid: peerLastZxid, oldest zxid: minCommittedLog, committed zxid: maxCommittedLog }
      marks:
        - at: 801 rl
          note: The committed log's read lock, held through step 4. No transaction can be added to that log meanwhile.
        - at: 868 minCommittedLog
          values: [learner zxid, oldest zxid, committed zxid]
          note: The oldest and the newest zxid of the transactions cached in memory.
        - { at: 872 queueCommittedProposals, note: 'Queues the DIFF, as the next step shows.' }
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: planSync
      before: commonTxn.zxid === learnerZxid
      show: { learner zxid: learnerZxid, common zxid: commonTxn.zxid, committed zxid: leaderZxid }
      folds: [{ at: // The learner has transactions, lines: 7 }]

  - on: zoo3
    caption: After DIFF, the handler queues a PROPOSAL and a COMMIT for each transaction beyond the follower's last
      zxid.
    apache:
      at: LearnerHandler.queueCommittedProposals
      calls: LearnerHandler.queueOpPacket
      thread: LearnerHandler
      show: { learner zxid: peerLastZxid, zxid: packetZxid }
      # The session and the `create` come first, which determines the zxid.
      when: { zxid: '0x100000003' }
      marks:
        - at: 982 DIFF
          note: The previous iteration found the follower's zxid. `needOpPacket` is true until DIFF or TRUNC is queued.
        - at: 1023 queuePacket
          lines: 2
          note: The PROPOSAL and its COMMIT go into this follower's `queuedPackets`. Nothing is sent yet.
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: syncFollower
      before: PacketType.commit
      show: { learner zxid: learnerZxid, zxid: txn.zxid }
      when: { zxid: '0x100000003' }
      marks: [{ at: PacketType.diff }, { at: PacketType.proposal, lines: 2 }]

  - on: zoo3
    caption: The follower joins the broadcast while the committed log is still locked, so no write can fall into a gap.
    apache:
      at: Leader.startForwarding
      calls: Leader.addForwardingFollower
      thread: LearnerHandler
      show: { queued zxid: lastSeenZxid, proposed zxid: lastProposed, learner: handler.sid }
      marks:
        - at: 1360 synchronized
          note: The caller still holds the committed log's lock. `synchronized` adds the `Leader`'s, which keeps out new
            proposals and commits.
        - { at: 1363 lastProposed, note: 'Would queue the writes that are in flight. There are none in this run.' }
        - at: 1387 addForwardingFollower
          note: From now on, every PROPOSAL and COMMIT is queued for this follower too, behind its DIFF.
      folds: [{ at: 1364 toBeApplied, lines: 21 }]
    ours:
      file: 17-leader/learner-handler.ts
      at: LearnerHandler.startTransfer
      calls: master.startForwarding
      show: { learner: learner.id }
      marks: [{ at: syncFollower(channel }]
      folds: [{ at: // Zoowalk's `forceSnapshot`, lines: 2 }, { at: // If `startForwarding`, lines: 5 }]
    difference: Zoowalk needs no lock, because it sends the history and registers the follower in one turn of the event
      loop.

  - on: zoo3
    caption: NEWLEADER is queued behind the history, and only now does a sender thread start to drain the queue.
    apache:
      at: LearnerHandler.run
      calls: LearnerHandler.startSendingPackets
      thread: LearnerHandler
      show: { zxid: newLeaderZxid }
      marks:
        - { at: 556 syncFollower, note: 'It returned false: this follower needs no snapshot.' }
        - at: 604 NEWLEADER
          lines: 2
          note: Marks the end of the history. Its zxid is the epoch with a counter of 0.
        - at: 610 startSendingPackets
          note: Starts this follower's `Sender` thread, which leaves the handler free to wait for the ACK.
      folds:
        - { at: 465 addLearnerHandler, lines: 88 }
        - { at: 558 syncs, lines: 37 }
        - { at: 620 messageTracker, lines: 34 }
    ours:
      file: 17-leader/learner-handler.ts
      at: LearnerHandler.proposeNewLeader
      calls: channel.send
      show: { epoch: epoch }
      folds: [{ at: for (;;), lines: 7 }]
    difference: "Zoowalk has no sender thread: it sends each packet at once, or behind a snapshot's stream."

  - on: zoo1
    caption: The first packet is DIFF, so the follower keeps its log and its tree, and needs no new snapshot.
    apache:
      at: Learner.syncWithLeader
      calls: QuorumPeer.setSyncMode
      thread: QuorumPeer
      via: { kind: message, name: DIFF, fromProcess: zoo3, fromThread: Sender }
      show: { packet: qp.type, zxid: qp.zxid }
      when: { packet: DIFF }
      marks:
        - { at: 581 readPacket, note: "Fills `qp` from the leader's socket. The packet's type is the mode." }
        - { at: 586 DIFF, values: [packet, zxid] }
        - { at: 588 setSyncMode, note: 'Only records the mode. Line 594 makes the decision.' }
        - at: 594 snapshotNeeded
          note: The missing transactions will be appended to the log. The other branch is only for an upgrade from an
            old release.
      folds: [{ at: 571 ack, lines: 8 }, { at: 582 packetsCommitted, lines: 2 }, { at: 590 Forcing, lines: 3 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: beginSync
      calls: LogSyncTarget
      show: { packet: packet.type, zxid: packet.zxid }
      marks:
        - { at: return new LogSyncTarget, note: 'The transactions that follow go to the existing log.' }

  - on: zoo1
    caption: The follower holds each proposal and its COMMIT in memory until NEWLEADER, so that one fsync can cover the
      whole DIFF.
    apache:
      at: Learner.syncWithLeader
      calls: Learner.enforceContinuousProposal
      thread: QuorumPeer
      via: { kind: message, name: PROPOSAL, fromProcess: zoo3, fromThread: Sender, sentAt: 5 }
      show: { zxid: pif.hdr.zxid }
      marks:
        - { at: 660 enforceContinuousProposal, note: 'Only checks that no zxid was skipped.' }
        - { at: 668 packetsNotLogged, note: 'The proposal waits here, and touches neither the log nor the tree.' }
        - at: 694 packetsCommitted
          note: The COMMIT comes next. `writeToTxnLog` is true after DIFF, so it waits too.
      folds: [{ at: 655 pif, lines: 5 }, { at: 662 reconfig, lines: 5 }, { at: 672 peekFirst, lines: 11 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: receiveTxnsUntil
      calls: pendingTxns.propose
      show: { zxid: packet.txn.zxid }
      marks: [{ at: commit(pendingTxns.commit(packet.zxid)) }]

  - on: zoo1
    caption: NEWLEADER ends the history, so the follower appends each proposal that has a COMMIT to its log.
    apache:
      at: Learner.syncWithLeader
      calls: FollowerZooKeeperServer.appendRequest
      thread: QuorumPeer
      via: { kind: message, name: NEWLEADER, fromProcess: zoo3, fromThread: Sender, sentAt: 5 }
      show: { op: request.type, zxid: request.zxid }
      marks:
        - at: 785 packetsCommitted
          note: A proposal without a COMMIT stays in `packetsNotLogged` until UPTODATE (ZOOKEEPER-4394).
        - at: 798 appendRequest
          note: "`fzk` is the follower's server. This bypasses the sync thread, which normally fsyncs and acknowledges
            each proposal."
      folds:
        - { at: 749 getData, lines: 18 }
        - { at: 770 startTime }
        - { at: 788 pif, lines: 8 }
        - { at: 810 ZOOKEEPER, lines: 12 }
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: LogSyncTarget.add
      calls: appendSerialized
      show: { op: transaction.body.type, zxid: txn.zxid }
    difference: Zoowalk appends each transaction when its COMMIT arrives, so that it never holds a whole DIFF in memory.

  - on: zoo1
    caption: One fsync makes the whole DIFF durable, before the follower claims to have it.
    apache:
      at: Learner.syncWithLeader
      calls: ZKDatabase.commit
      thread: QuorumPeer
      marks:
        - at: 804 commit
          note: Here `commit` means flush and fsync the log. Older releases left that to the sync thread, and could send
            the ACK first.
      folds: [{ at: 815 sock, lines: 2 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: syncWithLeader
      calls: target.persist
      marks:
        - { at: target.persist, note: 'After a DIFF, this fsyncs the log.' }
    question:
      text: The follower is about to fsync the missing transaction. Has it already applied that transaction to its tree?
      print: this.zk.zkDb.dataTree.lastProcessedZxid
      answer: Yes. The tree is at 4294967299, which is `0x100000003`, the `set`. That is safe because the transaction is
        already committed, and the follower has neither acknowledged it nor accepted a client.

  - on: zoo1
    caption: The epoch is written after the history. Otherwise the follower could crash, and win an election without
      that history.
    apache:
      at: Learner.syncWithLeader
      calls: QuorumPeer.setCurrentEpoch
      thread: QuorumPeer
      show: { current epoch: self.currentEpoch, new epoch: newEpoch }
      marks:
        - { at: 810 ZOOKEEPER, lines: 3 }
        - at: 813 setCurrentEpoch
          note: Fsyncs the epoch that votes compare first. It stays 1 here, because the leader is the same.
      folds: [{ at: 815 sock, lines: 7 }, { at: 825 ack, lines: 47 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: syncWithLeader
      calls: setCurrent
      show: { current epoch: epochs.current, new epoch: epoch }

  - on: zoo1
    caption: The follower can now be counted toward the quorum, because its history and epoch would survive a crash.
    apache:
      at: Learner.syncWithLeader
      calls: Learner.writePacket
      thread: QuorumPeer
      show: { zxid: newLeaderZxid }
      marks:
        - { at: 804 commit, note: 'Fsyncs the history.' }
        - { at: 813 setCurrentEpoch, note: 'Fsyncs the epoch.' }
        - { at: 819 writePacket, note: "This ACK, with NEWLEADER's zxid, stands for the whole history." }
      folds: [{ at: 815 sock, lines: 2 }, { at: 825 ack, lines: 47 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: syncWithLeader
      calls: channel.send
      show: { epoch: epoch }
      marks: [{ at: target.persist, lines: 2 }]

  - on: zoo3
    caption: The leader already has a quorum and is serving, so it answers the ACK with UPTODATE at once.
    apache:
      at: LearnerHandler.run
      reads: LearnerHandler.queuedPackets
      thread: LearnerHandler
      via: { kind: message, name: ACK, fromProcess: zoo1, fromThread: QuorumPeer }
      show: { learner: sid, already had quorum: learnerMaster.quorumFormed }
      when: { learner: '1' }
      marks:
        - at: 628 waitForNewLeaderAck
          values: [already had quorum]
          note: '`learnerMaster` is the `Leader`. After an election, this blocks until a quorum has acknowledged
            NEWLEADER.'
        - { at: 646 waitForStartup, note: "Blocks until the leader's own server is running." }
        - { at: 653 UPTODATE, note: 'Tells the follower that its history is committed, so clients may see it.' }
      folds:
        - { at: 465 addLearnerHandler, lines: 152 }
        - { at: 620 messageTracker, lines: 5 }
        - { at: 630 syncLimitCheck, lines: 16 }
    ours:
      file: 17-leader/learner-handler.ts
      at: LearnerHandler.joinBroadcast
      calls: channel.send
      show: { learner: learner.id }
      marks:
        - { at: waitForBroadcast, note: "Waits for the quorum, and for the leader's server." }
      folds: [{ at: limits.onUpToDateSent, lines: 7 }]

  - on: zoo1
    caption: The follower starts to serve clients, and catching up has cost one transaction instead of the whole tree.
    apache:
      at: Learner.syncWithLeader
      calls: ZooKeeperServer.startup
      thread: QuorumPeer
      via: { kind: message, name: UPTODATE, fromProcess: zoo3, fromThread: Sender }
      show: { last zxid: zk.zkDb.dataTree.lastProcessedZxid }
      marks:
        - { at: 745 outerLoop, note: 'The loop goes on after NEWLEADER, until UPTODATE.' }
        - { at: 826 writePacket, note: 'A second ACK, for UPTODATE. The leader ignores it.' }
        - at: 827 startup
          note: Starts the request processors. Until now, the server has closed every client's connection.
      folds: [{ at: 733 newLeaderQV, lines: 12 }, { at: 829 Update, lines: 43 }]
    ours:
      file: 18-follower/learner.ts
      at: Learner.broadcast
      calls: server.start
      show: { last zxid: member.database.tree.lastProcessedZxid }
