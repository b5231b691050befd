# The steps of traces/scenarios/failover.ts. traces/README.md explains the fields.
title: A follower loses its leader
setting: '`zoo3` leads, and `zoo1` and `zoo2` have the same history. `zoo3` crashes, and is restarted once the others
  serve again.'
steps:
  - on: zoo1
    caption: The leader's crash closes the connection, so the follower's socket read fails and ends its main loop.
    apache:
      at: Follower.followLeader
      calls: Learner.closeSocket
      thread: QuorumPeer
      show: { leader: leaderServer.id }
      marks:
        - at: 123 readPacket
          note: This is the whole failure detector. It throws when the leader's socket closes, as here, or after
            `syncLimit` ticks of silence.
        - { at: 128 closeSocket, note: 'From here on, the old leader can get no ACK from this server.' }
      folds: [{ at: 72 end_fle, lines: 11 }, { at: 88 connectToLeader, lines: 34 }, { at: 133 finally, lines: 15 }]
    ours:
      file: 18-follower/learner.ts
      at: Learner.run
      calls: logOrRethrow
      show: { leader: this.vote.leader }
      marks:
        - { at: this.broadcast, note: "Reads the leader's packets until that fails." }
      folds: [{ at: // Logged proposals, lines: 4 }]

  - on: zoo1
    caption: The follower disconnects its clients, because without a leader it cannot tell how stale it is.
    apache:
      at: Learner.shutdown
      calls: QuorumPeer.closeAllConnections
      thread: QuorumPeer
      marks:
        - at: 912 closeAllConnections
          note: These are the clients' connections. Their sessions stay open, and can be resumed on any server.
        - { at: 924 shutdown, note: 'Stops the request processors. The next role builds its own.' }
      folds: [{ at: 915 sender, lines: 3 }]
    ours:
      file: 18-follower/learner-zookeeper-server.ts
      at: LearnerZooKeeperServer.stop
      marks:
        - { at: stopServing, note: "Closes the clients' connections." }

  - on: zoo1
    caption: The role and the election share one thread, so a server never starts an election while it still follows.
    apache:
      at: QuorumPeer.run
      calls: FastLeaderElection.lookForLeader
      thread: QuorumPeer
      show: { state: state }
      marks:
        - { at: 1525 lookForLeader, note: 'Blocks until the election has a winner.' }
        - at: 1555 followLeader
          note: The previous pass of the loop was here until step 1. It then shut the follower down, and set the state
            to LOOKING.
    ours:
      file: 08-cluster-startup/peer-state-machine.ts
      at: PeerStateMachine.runLoop
      calls: this.lookForLeader
      show: { state: this.currentState }
      marks: [{ at: this.runRole }]

  - on: zoo1
    caption: The two survivors are a quorum and both vote for `zoo2`, so `zoo1` ends the election as its follower.
    apache:
      at: FastLeaderElection.lookForLeader
      calls: FastLeaderElection.setPeerState
      thread: QuorumPeer
      via: { kind: queue, name: FastLeaderElection.recvqueue, fromThread: WorkerReceiver }
      show: { leader: proposedLeader, zxid: proposedZxid }
      when: { leader: '2' }
      marks:
        - { at: 1047 hasAllQuorums, note: 'True: their histories are equal, so both prefer the higher ID.' }
        - { at: 1050 finalizeWait, note: 'Waits for a better vote. `n`, the next vote, is null after 200 ms.' }
      folds: [{ at: 1049 Verify }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.finishElection
      calls: peer.elected
      show: { leader: vote.leader, state: vote.state }
      when: { leader: '2' }
    difference: Zoowalk needs no queue, and skips the final 200 ms wait if the old leader has crashed and all other
      voters agree.

  - on: zoo2
    caption: The winner reaches the same result on its own, but has to wait until a quorum connects to it.
    apache:
      at: Leader.lead
      calls: Leader.getEpochToPropose
      thread: QuorumPeer
      waits: true
      show: { epoch: self.acceptedEpoch }
      marks:
        - { at: 653 cnxAcceptor, note: 'Accepts the followers, on a thread of its own.' }
        - at: 655 getEpochToPropose
          note: A server's accepted epoch is the latest that it has agreed to join. Blocks until a quorum has reported
            theirs, and returns the highest plus 1.
      folds: [{ at: 633 end_fle, lines: 9 }, { at: 659 synchronized, lines: 170 }]
    ours:
      file: 17-leader/leader.ts
      at: Leader.run
      calls: getEpochToPropose
      show: { epoch: acceptedEpoch }
      marks:
        - { at: listenOrBackOff, note: 'Accepts the followers.' }

  - on: zoo1
    caption: The follower dials the server that its vote names, and would retry if that were not listening yet.
    apache:
      at: LeaderConnector.connectToLeader
      calls: Learner.sockConnect
      thread: LeaderConnector
      waits: true
      show: { leader: this$0.self.currentVote.id, attempt: tries }
      marks:
        - at: 413 tries
          note: Each server ends the election on its own, so a follower may be ready before its leader is.
        - at: 422 sockConnect
          note: "`address` is the winner's quorum port. The QuorumPeer thread has started this thread, and waits for
            it."
        - { at: 427 break, lines: 2 }
        - { at: 457 sleep, note: 'Only after a failed attempt: 100 ms by default.' }
      folds: [{ at: 399 createSocket, lines: 13 }, { at: 415 recalculate, lines: 6 }, { at: 423 isSslQuorum, lines: 4 }]
    ours:
      file: 18-follower/leader-connector.ts
      at: LeaderConnector.connectToLeader
      calls: channel.connect
      show: { leader: candidate.id }
      marks: [{ at: INITIAL_BACKOFF_MS }]
      folds:
        - { at: this.channel?.close, lines: 19 }
        - { at: // The sleep may, lines: 9 }
        - { at: const remainingMs, lines: 4 }

  - on: zoo1
    caption: The follower has accepted a new epoch, and adopts the leader's history before it serves clients again.
    apache:
      at: Follower.followLeader
      calls: Learner.syncWithLeader
      thread: QuorumPeer
      via: { kind: message, name: LEADERINFO, fromProcess: zoo2, fromThread: LearnerHandler }
      show: { epoch: newEpoch }
      marks:
        - at: 90 registerWithLeader
          note: Learns the new epoch and persists it, which is a promise never to follow an earlier leader.
        - at: 107 syncWithLeader
          note: Makes the histories equal (chapter 16), and ends by accepting clients. The loop of step 1 follows.
      folds:
        - { at: 72 end_fle, lines: 11 }
        - { at: 91 isReconfigStateChange, lines: 5 }
        - { at: 97 newEpoch, lines: 9 }
        - { at: 109 completedSync, lines: 13 }
    ours:
      file: 18-follower/learner.ts
      at: Learner.discoverAndSync
      calls: syncWithLeader
      show: { epoch: epoch }
      marks: [{ at: acceptEpoch }]
      folds: [{ at: 'const { masterId', lines: 3 }, { at: // The leader is trusted, lines: 2 }]

  - on: zoo3
    caption: The old leader restarts without any memory of its role, and votes for itself like any other server.
    apache:
      at: FastLeaderElection.lookForLeader
      calls: FastLeaderElection.sendNotifications
      thread: QuorumPeer
      show: { round: logicalclock, leader: proposedLeader }
      marks:
        - { at: 943 logicalclock, note: 'Numbers the election rounds. It is not persisted, so it starts at 1 again.' }
        - { at: 944 updateProposal, note: 'Its own ID, last zxid and epoch.' }
        - { at: 951 sendNotifications, note: 'Sends that vote to every voter, with the state LOOKING.' }
      folds: [{ at: 914 try, lines: 9 }, { at: 925 votes, lines: 16 }, { at: 953 voteSet, lines: 190 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.beginAttempt
      calls: sendNotifications
      show: { round: round.electionEpoch, leader: round.vote.leader }

  - on: zoo1
    caption: The election's threads outlive the election, so the follower can tell `zoo3` who leads.
    apache:
      at: WorkerReceiver.run
      reads: FastLeaderElection.sendqueue
      thread: WorkerReceiver
      via: { kind: queue, name: QuorumCnxManager.recvQueue, fromThread: RecvWorker }
      show: { to: notmsg.sid, leader: notmsg.leader, state: notmsg.state }
      when: { to: '3', leader: '2', state: FOLLOWING }
      marks:
        - { at: 436 getCurrentVote }
        - { at: 465 sendqueue, note: "Sends `zoo3` the vote of step 4. `ackstate` is `zoo3`'s state." }
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.reply
      calls: sendNotification
      show: { to: sender, leader: ownVote.leader, state: ownVote.state }
      when: { to: '3', leader: '2' }
    difference: Zoowalk has no election threads, and replies from the handler of the connection.

  - on: zoo3
    caption: A quorum already follows `zoo2`, so `zoo3` joins it despite its higher ID, without a second failover.
    # Which caller gets here depends on the order in which the others' last votes and their replies arrive.
    # `via` and the marks follow the recorded stack.
    apache:
      at: FastLeaderElection.setPeerState
      calls: QuorumPeer.setPeerState
      thread: QuorumPeer
      via: { kind: message, name: notification, fromProcess: zoo2, fromThread: SendWorker }
      waits: true
      show: { leader: proposedLeader, state: ss }
      when: { leader: '2' }
      marks:
        - { at: 902 setPeerState, note: 'Every election ends here. `zoo3` will connect and synchronize as `zoo1` did.' }
        - at: 1151 electionEpoch
          note: "This method handles LEADING replies too. True here: `zoo3` has caught up with the sender's election
            round."
        - at: 1154 checkLeader
          note: A latecomer accepts a leader that a quorum names, and that reports LEADING, as `zoo2` has in its own
            reply.
        - { at: 1155 setPeerState, note: 'Calls the method above, without comparing IDs or histories.' }
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.finishElection
      calls: peer.elected
      show: { leader: vote.leader, state: vote.state }
      when: { leader: '2' }
      marks: [{ at: 'const winner = this.establishedLeader', lines: 3 }]
