# The steps of traces/scenarios/election.ts. traces/README.md explains the fields.
title: The most recent history wins an election
setting: All three servers are down, and `zoo2` went down first, so it missed every write. `zoo1` and `zoo2` start, and
  later `zoo3`.
steps:
  - on: zoo1
    caption: '`zoo1` begins round 1 by sending a vote for itself, with its last logged zxid to show how recent its
      history is.'
    apache:
      at: FastLeaderElection.lookForLeader
      calls: FastLeaderElection.sendNotifications
      thread: QuorumPeer
      show: { round: logicalclock, vote: proposedLeader, zxid: proposedZxid }
      marks:
        - { at: 943 logicalclock, note: 'The number of the round. It is 0 in a new process.' }
        - at: 944 updateProposal
          note: "The “proposal” is this server's vote: `proposedLeader`, `proposedZxid` and `proposedEpoch`. It starts
            with the server's own ID, zxid and epoch."
      folds: [{ at: 914 try, lines: 9 }, { at: 925 recvset, lines: 16 }, { at: 953 voteSet, lines: 191 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.beginAttempt
      calls: sendNotifications
      show: { round: round.electionEpoch, vote: round.vote.leader, zxid: round.vote.zxid }
      marks:
        - { at: this.logicalClock + 1n, note: 'A new round starts with a vote for this server.' }

  - on: zoo2
    caption: '`zoo2` sends a vote for itself too, because it cannot know yet that its history is out of date.'
    apache:
      at: FastLeaderElection.lookForLeader
      calls: FastLeaderElection.sendNotifications
      thread: QuorumPeer
      waits: true
      show: { round: logicalclock, vote: proposedLeader, zxid: proposedZxid }
      when: { vote: '2' }
      marks:
        - at: 944 updateProposal
          note: All three values come from this server's own disk. It joined epoch 1, but went down before the first
            write, so its zxid is 0.
        - { at: 951 sendNotifications, note: 'Sends that vote to every voter, as the next steps show for `zoo1`.' }
      folds: [{ at: 914 try, lines: 9 }, { at: 925 recvset, lines: 16 }, { at: 953 voteSet, lines: 191 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.beginAttempt
      calls: sendNotifications
      show: { round: round.electionEpoch, vote: round.vote.leader, zxid: round.vote.zxid }

  - on: zoo1
    caption: '`zoo1` queues one notification for each voter, so that sending a vote never blocks the election loop.'
    apache:
      at: FastLeaderElection.sendNotifications
      reads: FastLeaderElection.sendqueue
      thread: QuorumPeer
      waits: true
      show: { to: notmsg.sid, vote: notmsg.leader }
      when: { to: '2' }
      marks:
        - { at: 692 sid, note: '`sid` is a server ID. The voters include `zoo1` itself.' }
        - { at: 714 sendqueue, note: 'One unbounded queue for all recipients. The WorkerSender thread empties it.' }
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.sendNotifications
      show: { vote: vote.leader }
    difference: Zoowalk counts its own vote directly, and notifies only the other voters.

  - on: zoo1
    caption: The notification for `zoo2` is encoded, because the connection manager handles only bytes.
    apache:
      at: WorkerSender.process
      calls: FastLeaderElection.buildMsg
      thread: WorkerSender
      via: { kind: queue, name: sendqueue, fromThread: QuorumPeer }
      show: { to: m.sid, vote: m.leader, zxid: m.zxid }
      when: { to: '2' }
      marks:
        - at: 516 buildMsg
          note: "`leader`, `zxid` and `peerEpoch` describe the candidate. `state` and `electionEpoch`, the round, are
            the sender's."
        - { at: 518 toSend, note: '`manager` is the `QuorumCnxManager`, and `m.sid` is the recipient.' }
    ours:
      file: 15-fast-leader-election/notification.ts
      at: encodeNotification
      before: vote.leader
      show: { vote: vote.leader, zxid: vote.zxid }
      marks: [{ at: vote.state, lines: 5 }]
    difference: Apache keeps encoding and connecting off the election loop with a queue and a thread. In Zoowalk, it is
      a plain call.

  - on: zoo1
    caption: The vote goes into a queue for `zoo2` that holds only one message, because a server's newer vote makes its
      older one useless.
    apache:
      at: QuorumCnxManager.toSend
      calls: QuorumCnxManager.addToSendQueue
      thread: WorkerSender
      show: { to: sid, capacity: SEND_CAPACITY }
      when: { to: '2' }
      marks:
        - at: 690 mySid
          note: False here. A server's vote to itself skips the network, and is then received like any other.
        - { at: 700 SEND_CAPACITY, values: [capacity] }
        - at: 701 addToSendQueue
          note: If `bq` is full, it discards its oldest message, so a peer that is down builds up no backlog.
        - { at: 702 connectOne, note: 'Starts to connect in the background, unless there is a connection.' }
    ours:
      file: 15-fast-leader-election/peer-link.ts
      at: PeerLink.send
      before: this.pending = frame
      show: { bytes: message.length }
      marks:
        - { at: 'this.pending = frame', note: 'Each peer has a `PeerLink`, and this field is its whole queue.' }

  - on: zoo1
    caption: The vote is written by a thread that serves only `zoo2`, so a blocked socket delays no other peer's votes.
    apache:
      at: SendWorker.run
      calls: SendWorker.send
      thread: SendWorker
      via: { kind: queue, name: queueSendMap, fromThread: WorkerSender }
      show: { to: sid, bytes: b.capacity }
      when: { to: '2' }
      marks:
        - { at: 1274 pollSendQueue }
        - at: 1281 lastMessageSent
          note: Votes are not acknowledged. If this connection breaks, the next one repeats this message, unless a newer
            one is queued.
        - { at: 1282 send, note: 'Writes the length and the bytes to the socket.' }
      folds: [{ at: 1238 threadCnt, lines: 28 }, { at: 1284 InterruptedException, lines: 14 }]
    ours:
      file: 15-fast-leader-election/peer-link.ts
      at: PeerLink.flush
      calls: write
      show: { to: this.connection.peer, bytes: this.lastSent.length - 4 }
      when: { to: '2' }
    difference: Zoowalk writes the message whenever the socket has room, without a thread.

  - on: zoo2
    caption: "`zoo2` queues the message with the ID of the connection's peer, since a vote does not name its sender."
    apache:
      at: RecvWorker.run
      calls: QuorumCnxManager.addToRecvQueue
      thread: RecvWorker
      via: { kind: message, name: vote, fromProcess: zoo1, fromThread: SendWorker }
      show: { from: sid, bytes: length }
      when: { from: '1' }
      marks:
        - { at: 1387 readInt, note: 'Blocks until this peer sends something, so each peer needs its own thread.' }
        - at: 1396 addToRecvQueue
          note: '`sid` was fixed when the connection was opened. The threads of all peers add to the same queue,
            `recvQueue`.'
      folds: [{ at: 1379 threadCnt }, { at: 1388 PACKETMAXSIZE, lines: 3 }, { at: 1398 Exception, lines: 11 }]
    ours:
      file: 15-fast-leader-election/quorum-cnx-manager.ts
      at: QuorumCnxManager.received
      calls: peer.received
      show: { from: connection.peer, bytes: message.length }
      when: { from: '1' }
      marks:
        - { at: this.peer.received, note: '`this.peer` is the election.' }
      folds: [{ at: backoff.reset, lines: 3 }]

  - on: zoo2
    caption: The decoded vote is queued for the election loop only because `zoo2` is still looking for a leader.
    apache:
      at: WorkerReceiver.run
      reads: FastLeaderElection.recvqueue
      thread: WorkerReceiver
      via: { kind: queue, name: recvQueue, fromThread: RecvWorker }
      show: { from: n.sid, vote: n.leader, zxid: n.zxid }
      when: { from: '1' }
      marks:
        - { at: 238 pollRecvQueue, note: 'Takes the raw message. The next 150 lines decode it into `n`.' }
        - { at: 408 LOOKING, note: '`self` is this server. In any other state, its election loop is not running.' }
        - at: 409 recvqueue
          note: 'Not the same queue: `recvQueue` holds bytes, and `recvqueue` holds notifications.'
      folds: [{ at: 234 response, lines: 105 }, { at: 344 current, lines: 13 }, { at: 358 Receive, lines: 49 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.process
      calls: onNotification
      show: { from: sender, vote: vote.leader, zxid: vote.zxid }
      when: { from: '1' }
      marks:
        - { at: this.onNotification, note: '`attempt` is null unless this server is looking.' }
    difference: Apache's queue merges the messages of one thread per peer, while Zoowalk receives them all on its event
      loop.

  - on: zoo2
    caption: The election loop first compares the rounds, because votes from different elections must not be mixed.
    apache:
      at: FastLeaderElection.lookForLeader
      reads: FastLeaderElection.logicalclock
      thread: QuorumPeer
      via: { kind: queue, name: recvqueue, fromThread: WorkerReceiver }
      show: { from: n.sid, round: n.electionEpoch, own round: logicalclock }
      when: { from: '1' }
      marks:
        - at: 1015 electionEpoch
          lines: 9
          note: A later round would make this server start over, from a vote for itself.
        - { at: 1029 break, note: 'An earlier one would be ignored. Here both servers are in round 1.' }
        - { at: 1031 updateProposal, lines: 2 }
        - { at: 1043 recvset }
      folds: [{ at: 914 try, lines: 9 }, { at: 925 recvset, lines: 89 }, { at: 1069 OBSERVING, lines: 75 }]
    ours:
      file: 15-fast-leader-election/election-round.ts
      at: ElectionRound.onLookingNotification
      before: const isLater
      show: { from: sender, round: received.electionEpoch, own round: this.electionEpoch }
      when: { from: '1' }
      marks: [{ at: received.electionEpoch < this.electionEpoch }, { at: votes.clear }]
      folds: [{ at: const isBetter, lines: 4 }]
    difference: Apache's loop blocks on a queue, while Zoowalk handles each vote as it arrives.

  - on: zoo2
    caption: 'The epochs are equal, so the zxids decide: `zoo1` has the more recent history, and the higher ID of `zoo2`
      does not count.'
    apache:
      at: FastLeaderElection.totalOrderPredicate
      calls: QuorumMaj.getWeight
      thread: QuorumPeer
      show: { zxid: newZxid, epoch: newEpoch, own zxid: curZxid, own epoch: curEpoch }
      when: { zxid: '0x100000002', own zxid: '0x0' }
      marks:
        - at: 732 getWeight
          note: A server with weight 0 (chapter 14) cannot lead. By default every weight is 1, so the comparison below
            decides.
        - at: 744 newEpoch
          lines: 2
          values: [epoch, own epoch]
          note: "`new` is the received vote, and `cur` is this server's. Each epoch is a candidate's
            `currentEpoch`, which a vote calls `peerEpoch`."
        - { at: 746 newZxid, values: [zxid, own zxid], note: 'True, so the IDs are never compared.' }
        - { at: 747 newZxid, lines: 2 }
      folds: [{ at: 737 cases, lines: 6 }]
    ours:
      file: 15-fast-leader-election/election-round.ts
      at: totalOrderPredicate
      before: challenger.zxid !== current.zxid
      show: { zxid: challenger.zxid, own zxid: current.zxid }
      when: { zxid: '0x100000002', own zxid: '0x0' }
      folds: [{ at: // A server with weight 0, lines: 2 }]

  - on: zoo2
    caption: '`zoo2` adopts the better vote and sends it to all voters, which is how the best candidate spreads.'
    apache:
      at: FastLeaderElection.lookForLeader
      calls: FastLeaderElection.sendNotifications
      thread: QuorumPeer
      show: { vote: proposedLeader, zxid: proposedZxid }
      when: { vote: '1' }
      marks:
        - { at: 1030 totalOrderPredicate }
        - { at: 1031 updateProposal }
        - { at: 1032 sendNotifications, values: [vote, zxid] }
        - { at: 1043 recvset, note: '`recvset` keeps the latest vote of each server, for the count.' }
      folds: [{ at: 914 try, lines: 9 }, { at: 925 recvset, lines: 89 }, { at: 1069 OBSERVING, lines: 75 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.countVote
      calls: sendNotifications
      show: { vote: round.vote.leader, zxid: round.vote.zxid }
      when: { vote: '1' }
      marks:
        - { at: round.onLookingNotification, note: 'Has adopted the better vote, and returned true.' }

  - on: zoo2
    caption: After each vote, `zoo2` counts the supporters of its candidate again, and its own new vote makes them two
      of three.
    apache:
      at: FastLeaderElection.getVoteTracker
      calls: SyncedLearnerTracker.addAck
      thread: QuorumPeer
      show: { voter: entry.key, vote: vote.id }
      when: { voter: '2', vote: '1' }
      marks:
        - at: 773 votes
          note: '`votes` is `recvset` from step 11. `zoo2` has since received the new vote that it sent to itself, and
            stored that too.'
        - at: 774 equals
          note: "`vote` is this server's own. The candidate, its zxid and epoch, and the round must all match."
        - { at: 775 addAck, note: 'The set of supporters becomes {1, 2}. The same class counts the ACKs of a write.' }
      folds: [{ at: 764 getLastSeenQuorumVerifier, lines: 9 }]
    ours:
      file: 15-fast-leader-election/election-round.ts
      at: ElectionRound.hasQuorum
      calls: supporters.add
      show: { voter: id, vote: vote.leader }
      when: { voter: '2', vote: '1' }
    difference: Zoowalk counts its own new vote at once, while Apache has a quorum only when that vote has come back
      through its queues.

  - on: zoo2
    caption: Two of three are a quorum, but `zoo2` waits 200 ms in case a better vote is on its way.
    apache:
      at: FastLeaderElection.lookForLeader
      reads: FastLeaderElection.recvqueue
      thread: QuorumPeer
      show: { wait in ms: finalizeWait }
      marks:
        - { at: 1047 hasAllQuorums, note: '“All”, because a reconfiguration needs an old and a new quorum.' }
        - { at: 1050 finalizeWait, note: 'The finalize wait. The loop ends when 200 ms pass without a notification.' }
        - { at: 1052 put, lines: 2, note: 'A better vote would go back into the queue, for the main loop to adopt.' }
      folds: [{ at: 914 try, lines: 9 }, { at: 925 recvset, lines: 89 }, { at: 1069 OBSERVING, lines: 75 }]
    ours:
      file: 15-fast-leader-election/election-round.ts
      at: ElectionRound.remainingWaitMs
      calls: Math.max
      show: { wait in ms: FINALIZE_WAIT_MS }
      marks:
        - { at: this.hasQuorum }
        - { at: Math.max, note: 'The caller sets a timer for the time that is left.' }
    difference: Apache waits by polling its queue, and Zoowalk sets a timer.

  - on: zoo2
    caption: 'No better vote has come, so `zoo2` decides on its own to follow `zoo1`: no message announces the winner.'
    apache:
      at: FastLeaderElection.lookForLeader
      calls: FastLeaderElection.setPeerState
      thread: QuorumPeer
      show: { leader: proposedLeader }
      when: { leader: '1' }
      marks:
        - { at: 1061 n, note: 'The finalize wait has ended with an empty poll.' }
        - { at: 1062 setPeerState, note: 'The vote names another server, so the state becomes FOLLOWING.' }
        - { at: 1065 endVote, note: "Returns to the server's main loop, which connects to that leader." }
      folds: [{ at: 914 try, lines: 9 }, { at: 925 recvset, lines: 89 }, { at: 1069 OBSERVING, lines: 75 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.decideOrWait
      calls: finishElection
      show: { leader: round.vote.leader }
      when: { leader: '1' }
      marks: [{ at: 'remainingMs === 0' }]
    question:
      text: '`zoo2` has nothing in its log. When it decides to follow `zoo1`, which zxid is in its own vote?'
      print: this.proposedZxid
      answer: "That of `zoo1`: 4294967298 is `0x100000002`. A vote describes the candidate's history, not the voter's,
        so that every server compares the same numbers."

  - on: zoo1
    caption: '`zoo1` has counted the same two votes, and becomes the leader because they name its own ID.'
    apache:
      at: FastLeaderElection.setPeerState
      thread: QuorumPeer
      via: { kind: message, name: vote, fromProcess: zoo2, fromThread: SendWorker, sentAt: 11 }
      waits: true
      show: { leader: proposedLeader, own ID: self.myid }
      when: { leader: '1' }
      marks:
        - at: 901 LEADING
          note: Every server ends its election here. For the other voters, `learningState` returns FOLLOWING.
        - { at: 902 setPeerState, note: 'From now on, the receiver thread answers votes instead of queuing them.' }
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.stateForLeader
      show: { leader: leader, own ID: this.peer.id }
      when: { leader: '1' }

  - on: zoo3
    caption: '`zoo3` starts late and sends a vote for itself, because it cannot know that there is a leader already.'
    apache:
      at: FastLeaderElection.lookForLeader
      calls: FastLeaderElection.sendNotifications
      thread: QuorumPeer
      show: { round: logicalclock, vote: proposedLeader, zxid: proposedZxid }
      marks:
        - at: 944 updateProposal
          note: '`zoo3` has the same history that elected `zoo1`, and a higher ID. This vote would have won the
            election.'
      folds: [{ at: 914 try, lines: 9 }, { at: 925 recvset, lines: 16 }, { at: 953 voteSet, lines: 191 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.beginAttempt
      calls: sendNotifications
      show: { round: round.electionEpoch, vote: round.vote.leader, zxid: round.vote.zxid }

  - on: zoo1
    caption: '`zoo1` has left the election, so it does not compare the vote, and only replies with its state and its
      leader.'
    apache:
      at: WorkerReceiver.run
      reads: FastLeaderElection.sendqueue
      thread: WorkerReceiver
      via: { kind: message, name: vote, fromProcess: zoo3, fromThread: SendWorker }
      show: { to: notmsg.sid, state: notmsg.state, vote: notmsg.leader }
      when: { to: '3', state: LEADING }
      marks:
        - { at: 431 else }
        - { at: 437 ackstate, note: "The sender's state. Only a server that is looking gets a reply." }
        - { at: 465 sendqueue, note: "`notmsg` is the reply: the vote that won the election, and this server's state." }
      folds: [{ at: 234 response, lines: 105 }, { at: 344 current, lines: 13 }, { at: 358 Receive, lines: 49 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.reply
      calls: sendNotification
      show: { to: sender, state: ownVote.state, vote: ownVote.leader }
      when: { to: '3', state: leading }

  - on: zoo3
    caption: '`zoo3` counts the servers that name the same leader as this reply, and does not rank that leader against
      its own vote.'
    apache:
      at: FastLeaderElection.receivedFollowingNotification
      calls: FastLeaderElection.getVoteTracker
      thread: QuorumPeer
      via: { kind: message, name: vote, fromProcess: zoo1, fromThread: SendWorker }
      show: { from: n.sid, state: n.state, vote: n.leader }
      when: { from: '1' }
      marks:
        - at: 1146 receivedFollowingNotification
          note: 'Despite its name, it also handles a LEADING reply: `receivedLeadingNotification` calls it first.'
        - at: 1151 electionEpoch
          note: '"Epoch" means the round here. `zoo1` was elected in round 1, and `zoo3` is in its own round 1.'
        - at: 1153 getVoteTracker
          note: Counts the supporters of the received vote, `n`. This runs for each reply, and a quorum needs that of
            `zoo2` too.
        - { at: 1169 outofelection, note: 'A second map counts across rounds, for a leader elected in another one.' }
      folds: [{ at: 1154 hasAllQuorums, lines: 15 }, { at: 1170 voteSet, lines: 13 }]
    ours:
      file: 15-fast-leader-election/election-round.ts
      at: ElectionRound.onEstablishedNotification
      calls: hasQuorum
      show: { from: sender, state: received.state, vote: received.leader }
      when: { from: '1' }
      marks: [{ at: outOfElection.set }]
      folds: [{ at: '!this.hasQuorum', lines: 3 }]

  - on: zoo3
    caption: Both replies have arrived and form a quorum, but `zoo1` itself must say LEADING, because followers can
      still name a dead leader.
    apache:
      at: FastLeaderElection.checkLeader
      calls: Vote.getState
      thread: QuorumPeer
      show: { leader: leader }
      marks:
        - { at: 805 votes, lines: 2, note: 'A leader that has crashed sends no reply, and fails here.' }
        - at: 807 LEADING
          lines: 2
          note: One that has stepped down fails here. `zoo1` has replied LEADING, so `predicate` stays true.
      folds: [{ at: 798 everyone, lines: 5 }]
    ours:
      file: 15-fast-leader-election/election-round.ts
      at: ElectionRound.checkLeader
      before: === 'leading'
      show: { leader: vote.leader }

  - on: zoo3
    caption: '`zoo3` follows `zoo1` at once: a server that returns does not disturb a working leader, however high its
      ID.'
    apache:
      at: FastLeaderElection.receivedFollowingNotification
      calls: FastLeaderElection.setPeerState
      thread: QuorumPeer
      show: { leader: n.leader, own vote: proposedLeader }
      marks:
        - at: 1154 checkLeader
          note: 'Both tests have passed: a quorum names the leader, and the leader confirms it.'
        - at: 1155 setPeerState
          note: The leader comes from the reply, and this server's own vote is ignored. There is no finalize wait.
      folds: [{ at: 1163 joining, lines: 20 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.onNotification
      calls: finishElection
      show: { leader: winner.leader, own vote: round.vote.leader }
      marks:
        - { at: this.establishedLeader, note: 'Runs steps 18 and 19, and returns null until both tests pass.' }
      folds: [{ at: // A notification from a non-voter, lines: 2 }]
