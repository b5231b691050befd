# The steps of traces/scenarios/zab-recovery.ts. traces/README.md explains the fields.
title: An epoch from recovery to its end
setting: '`zoo1` and `zoo3` committed a write in epoch 1 and crashed. `zoo1` restarts, together with the empty `zoo2`.
  Later, `zoo2` fails during a write.'
steps:
  - on: zoo1
    caption: The server replays its log and reads its two epoch files, which hold its promises from before the crash.
    apache:
      at: QuorumPeer.loadDataBase
      calls: QuorumPeer.readLongFromFile
      thread: main
      show: { last zxid: lastProcessedZxid, current epoch: currentEpoch }
      when: { current epoch: '1' }
      marks:
        - { at: 1149 loadDataBase, lines: 4 }
        - at: 1155 currentEpoch
          values: [current epoch]
          note: The epoch of the last leader whose history this server adopted.
        - { at: 1183 acceptedEpoch, note: 'The highest epoch that it has promised to join.' }
        - at: 1196 acceptedEpoch
          note: An epoch is always accepted before it is entered, so this would mean damaged files. The server would not
            start.
      folds: [{ at: 1157 epoch, lines: 10 }]
    ours:
      file: 29-zab/member/load-epochs.ts
      at: loadEpochs
      before: const accepted
      show: { last zxid: lastZxid, current epoch: current }
      marks: [{ at: let current }, { at: accepted < current }]

  - on: zoo2
    caption: The higher epoch beats the higher ID, so the election picks the server that has the committed write.
    apache:
      at: FastLeaderElection.totalOrderPredicate
      calls: QuorumMaj.getWeight
      thread: QuorumPeer
      via: { kind: message, name: notification, fromProcess: zoo1, fromThread: SendWorker }
      show: { candidate: newId, candidate epoch: newEpoch, rival: curId, rival epoch: curEpoch }
      when: { candidate: '1', rival: '2' }
      marks:
        - at: 723 totalOrderPredicate
          note: "`new` is the vote that arrived from `zoo1`, and `cur` is this server's vote for itself."
        - { at: 732 getWeight, note: 'False here: every server has a voting weight. The decision is below.' }
        - at: 744 newEpoch
          values: [candidate epoch, rival epoch]
          note: 'The first comparison decides: `newEpoch` 1 beats `curEpoch` 0, so `zoo2` switches its vote to `zoo1`.'
        - { at: 748 newId, values: [candidate, rival] }
    ours:
      file: 15-fast-leader-election/election-round.ts
      at: totalOrderPredicate
      before: challenger.peerEpoch !==
      show:
        candidate: challenger.leader
        candidate epoch: challenger.peerEpoch
        rival: current.leader
        rival epoch: current.peerEpoch
      when: { candidate: '1', rival: '2' }

  - on: zoo1
    caption: The winner is only a prospective leader, so it notes its epoch and last zxid, and waits for a quorum to
      connect.
    apache:
      at: Leader.lead
      # This call is inside the barrier's lock, which makes the follower the second to arrive.
      calls: Leader.isParticipant
      thread: QuorumPeer
      show: { current epoch: leaderStateSummary.currentEpoch, last zxid: leaderStateSummary.lastZxid }
      marks:
        - { at: 646 loadData, note: 'The tree is loaded already, but this also writes a snapshot of it.' }
        - { at: 648 leaderStateSummary, note: "The followers' histories will be compared with this one, in step 6." }
        - { at: 653 cnxAcceptor, note: 'Starts a `LearnerHandler` thread for each server that connects.' }
        - at: 655 getEpochToPropose
          note: The first barrier. The leader reports its own accepted epoch, and blocks.
      folds: [{ at: 633 end_fle, lines: 9 }, { at: 657 setZxid, lines: 194 }, { at: 852 unregisterJMX }]
    ours:
      file: 17-leader/leader.ts
      at: Leader.lead
      calls: this.discover
      show: { current epoch: stateSummary.epoch, last zxid: stateSummary.zxid }
      marks: [{ at: const stateSummary }]

  - on: zoo2
    isDetail: true
    caption: The follower connects to the winner, and then takes the same phases from the other side.
    apache:
      at: Follower.followLeader
      calls: Learner.connectToLeader
      thread: QuorumPeer
      # A follower that connects before the leader listens may give up.
      waits: true
      show: { leader: leaderServer.id }
      marks:
        - { at: 88 connectToLeader, note: "Opens the TCP connection to the winner's quorum port." }
        - { at: 90 registerWithLeader, note: 'Discovery. It begins by sending FOLLOWERINFO, with the accepted epoch.' }
        - { at: 107 syncWithLeader, note: 'Synchronization.' }
        - { at: 124 processPacket, note: 'Broadcast, until the connection fails.' }
      folds: [{ at: 89 connectionTime }, { at: 91 isReconfigStateChange, lines: 15 }]
    ours:
      file: 18-follower/learner.ts
      at: Learner.discoverAndSync
      calls: connectToLeader
      show: { leader: this.vote.leader }
      marks: [{ at: await acceptEpoch }, { at: await syncWithLeader }]

  - on: zoo1
    caption: The follower completes a quorum, so the leader persists an epoch above all that this quorum has accepted.
    apache:
      at: Leader.getEpochToPropose
      calls: QuorumPeer.setAcceptedEpoch
      thread: LearnerHandler
      via: { kind: message, name: FOLLOWERINFO, fromProcess: zoo2, fromThread: QuorumPeer }
      show: { from: sid, accepted epoch: lastAcceptedEpoch, new epoch: epoch }
      marks:
        - at: 1467 lastAcceptedEpoch
          note: False for the follower's 0. The leader's own report of 1 has already made `epoch` 2.
        - { at: 1476 setAcceptedEpoch, note: 'Writes the `acceptedEpoch` file before any server hears of the epoch.' }
        - at: 1477 notifyAll
          note: Wakes the leader's own thread, which has been waiting in the `else` branch.
    ours:
      file: 29-zab/new-epoch.ts
      at: NewEpoch.getEpochToPropose
      calls: setAccepted
      show: { from: id, accepted epoch: acceptedEpoch, highest epoch: this.maxAcceptedEpoch }
      when: { from: '2' }
      marks:
        - { at: learnerInfos.add, note: 'The callback runs once, when the quorum is complete.' }

  - on: zoo2
    caption: The follower persists its promise to reject the leaders of epochs before 2, and only then sends ACKEPOCH.
    apache:
      at: Learner.registerWithLeader
      calls: QuorumPeer.setAcceptedEpoch
      thread: QuorumPeer
      via: { kind: message, name: LEADERINFO, fromProcess: zoo1, fromThread: LearnerHandler }
      show: { new epoch: newEpoch, accepted epoch: self.acceptedEpoch }
      marks:
        - { at: 514 setAcceptedEpoch, note: 'Replaces 0 with 2 on disk, so a restart cannot erase the promise.' }
        - { at: 520 putInt, note: 'A repeated promise is marked with −1, so two leaders cannot both count it.' }
        - { at: 522 IOException, lines: 4, note: 'This is the fence: from now on, it rejects a leader of epoch 1.' }
        - { at: 528 writePacket }
    ours:
      file: 29-zab/new-epoch.ts
      at: acceptEpoch
      calls: setAccepted
      show: { new epoch: epoch, accepted epoch: accepted }
      marks: [{ at: channel.send }]

  - on: zoo1
    caption: "The leader verifies the election: it counts a promise only if that server's history is not more recent
      than its own."
    apache:
      at: Leader.waitForEpochAck
      calls: StateSummary.isMoreRecentThan
      thread: LearnerHandler
      via: { kind: message, name: ACKEPOCH, fromProcess: zoo2, fromThread: QuorumPeer }
      show: { from: id, learner epoch: ss.currentEpoch, leader epoch: leaderStateSummary.currentEpoch }
      marks:
        - { at: 1510 electionFinished, lines: 2 }
        - at: 1514 isMoreRecentThan
          note: '`ss` is the current epoch and last zxid from ACKEPOCH, compared in that order. False here. Otherwise
            the handler throws and disconnects.'
        - { at: 1515 IOException }
        - { at: 1522 electingFollowers }
        - at: 1527 electionFinished
          note: A quorum has promised. Despite its name, this flag ends discovery.
    ours:
      file: 29-zab/new-epoch.ts
      at: NewEpoch.waitForEpochAck
      calls: isMoreRecent
      show: { from: id, learner epoch: stateSummary.epoch, leader epoch: this.leaderStateSummary.epoch }
      when: { from: '2' }
      marks: [{ at: epochAcks.add }]

  - on: zoo1
    caption: Discovery is over, and the leader enters the epoch at once, because the epoch starts from its own history.
    apache:
      at: Leader.lead
      calls: QuorumPeer.setCurrentEpoch
      thread: QuorumPeer
      show: { current epoch: self.currentEpoch, new epoch: epoch }
      marks:
        - { at: 710 waitForEpochAck, note: 'Returned when the second barrier opened.' }
        - at: 711 setCurrentEpoch
          note: Replaces 1 with 2 in the `currentEpoch` file, which goes into this server's future votes.
        - at: 716 waitForNewLeaderAck
          note: The third barrier. Meanwhile, each handler sends its follower the history.
      folds:
        - { at: 633 end_fle, lines: 9 }
        - { at: 644 setZabState, lines: 65 }
        - { at: 755 initialZxid, lines: 96 }
        - { at: 852 unregisterJMX }
    ours:
      file: 29-zab/new-epoch.ts
      at: NewEpoch.waitForEpochAck
      calls: setCurrent
      show: { current epoch: this.epochs.current, new epoch: this.epochs.accepted }
      marks:
        - { at: epochAcks.add, note: 'The callback runs once, just before the barrier opens.' }
      folds: [{ at: if (isMoreRecent, lines: 5 }]
    difference: Zoowalk writes the file before any handler continues, while Apache's may already be sending the history.

  - on: zoo2
    caption: The follower enters the epoch only when the leader's history is on its disk, and then acknowledges
      NEWLEADER.
    apache:
      at: Learner.syncWithLeader
      calls: QuorumPeer.setCurrentEpoch
      thread: QuorumPeer
      via: { kind: message, name: NEWLEADER, fromProcess: zoo1, fromThread: Sender }
      waits: true
      show: { current epoch: self.currentEpoch, new epoch: newEpoch }
      marks:
        - at: 760 takeSnapshot
          note: "`zoo2` was empty, so it received the leader's whole tree, and fsyncs it here."
        - at: 813 setCurrentEpoch
          note: From 0 to 2. Any earlier, it could crash and win an election without that history.
        - { at: 819 writePacket }
      folds: [{ at: 749 getData, lines: 9 }, { at: 764 writeToTxnLog, lines: 45 }, { at: 815 sock, lines: 4 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: syncWithLeader
      calls: setCurrent
      show: { current epoch: epochs.current, new epoch: epoch }
      marks: [{ at: target.persist }, { at: const ack, lines: 2 }]

  - on: zoo1
    caption: This ACK and the leader's own are a quorum with the history on disk, so no later leader can lose it.
    apache:
      at: Leader.waitForNewLeaderAck
      calls: SyncedLearnerTracker.addAck
      thread: LearnerHandler
      via: { kind: message, name: ACK, fromProcess: zoo2, fromThread: QuorumPeer }
      show: { from: sid, zxid: zxid }
      marks:
        - at: 1635 addAck
          note: NEWLEADER is counted like a proposal, whose zxid is the new epoch with a counter of 0.
        - at: 1638 quorumFormed
          lines: 2
          note: With a quorum, the third barrier opens, and the whole history is committed.
      folds: [{ at: 1617 quorumFormed, lines: 18 }]
    ours:
      file: 29-zab/new-epoch.ts
      at: NewEpoch.waitForNewLeaderAck
      show: { from: id }
      when: { from: '2' }

  - on: zoo1
    caption: 'The leader is established: it records its history as committed, and only then starts to accept writes.'
    apache:
      at: Leader.startZkServer
      thread: QuorumPeer
      show: { zxid: zk.hzxid }
      marks:
        - at: 1565 lastCommitted
          note: The zxid counter, `hzxid`, is at the start of epoch 2, above every inherited zxid.
        - at: 1592 startup
          note: Starts the request processors. The handlers wait for this before they send UPTODATE.
      folds: [{ at: 1570 isReconfigEnabled, lines: 22 }, { at: 1594 Update, lines: 7 }]
    ours:
      file: 17-leader/leader-broadcast.ts
      at: LeaderBroadcast.start
      calls: zkServer.start
      show: { epoch: this.epoch }
    difference: Zoowalk has already set its last committed zxid, when it created this object for the epoch.
    question:
      text: A quorum has just acknowledged a history that ends at `0x100000002`. Which zxid has the leader recorded as
        its last commit so far?
      print: this.lastCommitted
      answer: 'None: the value is -1. Each epoch has a new `Leader` object, which does not commit the inherited
        transactions one by one. The quorum for NEWLEADER commits them all at once, which this line records by setting
        the field to `0x200000000`.'

  - on: zoo2
    caption: UPTODATE says that the history is committed, so the follower starts to serve it to clients.
    apache:
      at: Learner.syncWithLeader
      calls: ZooKeeperServer.startup
      thread: QuorumPeer
      via: { kind: message, name: UPTODATE, fromProcess: zoo1, fromThread: Sender }
      show: { last zxid: zk.zkDb.dataTree.lastProcessedZxid }
      marks:
        - { at: 745 outerLoop, note: 'The loop goes on after NEWLEADER, until UPTODATE.' }
        - { at: 827 startup, note: "Starts the follower's request processors. Both servers are now in broadcast mode." }
      folds: [{ at: 733 newLeaderQV, lines: 10 }, { at: 825 ack, lines: 2 }, { at: 829 Update, lines: 43 }]
    ours:
      file: 18-follower/learner.ts
      at: Learner.broadcast
      calls: server.start
      show: { last zxid: member.database.tree.lastProcessedZxid }

  - on: zoo1
    caption: The leader has lost its quorum, so it steps down and disconnects its clients, whose writes it cannot
      commit.
    apache:
      at: Leader.shutdown
      calls: QuorumPeer.closeAllConnections
      thread: QuorumPeer
      show: { reason: reason }
      marks:
        - at: 861 shutdown
          note: Called by the loop in `lead`, which checks once per tick that a quorum is still in sync.
        - at: 879 closeAllConnections
          note: The client that is waiting for `/undecided` gets `ConnectionLoss`, which means that the outcome is
            unknown.
        - { at: 882 shutdown }
      folds: [{ at: 864 isShutdown, lines: 11 }, { at: 884 learners, lines: 8 }]
    ours:
      file: 17-leader/leader.ts
      at: Leader.shutdown
      calls: state.stop
      show: { phase: state.phase }
      marks:
        - { at: state.stop, note: "Stops the server, which closes its clients' connections." }
        - { at: keepLoggedProposals }

  - on: zoo1
    caption: With its clients gone, the server applies the uncommitted write, because its next vote takes its zxid from
      the tree.
    apache:
      at: ZooKeeperServer.shutdown
      calls: ZKDatabase.fastForwardDataBase
      thread: QuorumPeer
      show: { applied zxid: zkDb.dataTree.lastProcessedZxid }
      marks:
        - at: 922 shutdown
          note: Followers run this too. A vote must cover the whole log, because a logged write may have been committed
            without their knowledge.
        - at: 936 fastForwardDataBase
          note: Replays the rest of the log, as a restart would. That takes the tree from the zxid shown to that of
            `/undecided`, `0x200000002`.
    ours:
      file: 32-storage/database.ts
      at: Database.applyUncommitted
      calls: applyCommitted
      show: { applied zxid: this.tree.lastProcessedZxid, zxid: txn.zxid }

  - on: zoo1
    caption: "Its next vote includes that write: a server's history is its log, and the next recovery decides what
      survives."
    apache:
      at: FastLeaderElection.lookForLeader
      calls: FastLeaderElection.sendNotifications
      thread: QuorumPeer
      show: { epoch: proposedEpoch, last zxid: proposedZxid }
      # The second client's session comes first, which determines the zxid.
      when: { last zxid: '0x200000002' }
      marks:
        - at: 944 updateProposal
          note: 'In an election, a proposal is a vote: here for itself. Despite its name, `getInitLastLoggedZxid` asks
            the tree, as step 13 prepared.'
        - { at: 951 sendNotifications, note: 'Sends the vote to every voter. The zxid is that of `/undecided`.' }
      folds: [{ at: 914 try, lines: 9 }, { at: 929 recvset, lines: 12 }, { at: 953 voteSet }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.beginAttempt
      calls: sendNotifications
      show: { epoch: round.vote.peerEpoch, last zxid: round.vote.zxid }
      when: { last zxid: '0x200000002' }
