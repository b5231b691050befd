# The steps of traces/scenarios/reconfig.ts. traces/README.md explains the fields.
title: The leader removes itself
setting: '`zoo3` leads, and `zoo1` and `zoo2` follow. A client of `zoo3` runs `reconfig -remove 3`.'
steps:
  - on: client
    caption: The client sends only the change, and version -1 applies it to whichever configuration is current.
    apache:
      at: ZooKeeperAdmin.reconfigure
      calls: ClientCnxn.submitRequest
      thread: main
      show: { leaving: leavingServers, version: fromConfig }
      marks:
        - at: 241 ReconfigRequest
          note: '`fromConfig` is the expected version, like that of a conditional `setData`.'
        - { at: 243 submitRequest, note: 'Blocks until the reply. The plain `ZooKeeper` class has no `reconfigure`.' }
    ours:
      file: 10-client-cnxn/zookeeper.ts
      at: ZooKeeper.reconfigure
      show: { leaving: change.leaving, version: 'change.version ?? -1' }

  - on: zoo3
    isDetail: true
    caption: A reconfiguration arrives as an ordinary request, and is ordered among the other writes.
    apache:
      at: ZooKeeperServer.processPacket
      calls: ZooKeeperServer.submitRequest
      thread: NIO worker
      via: { kind: message, name: request, fromProcess: client, fromThread: SendThread }
      show: { op: si.type }
      when: { op: reconfig }
      marks:
        - { at: 1755 submitRequest, note: 'Queues the request `si` for the same processors as any write.' }
      folds: [{ at: 1687 outstanding, lines: 10 }, { at: 1749 isLargeRequest, lines: 6 }]
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.submit
      calls: throttler.submit
      show: { op: opcode }
      when: { op: reconfig }
      folds: [{ at: cnxn.beginReply, lines: 4 }]

  - on: zoo3
    caption: The leader builds the new configuration, whose version is this transaction's zxid.
    apache:
      at: PrepRequestProcessor.pRequest2Txn
      calls: QuorumMaj.setVersion
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: throttler }
      show: { zxid: request.hdr.zxid, servers: nextServers.size }
      # The session comes first, which determines the zxid.
      when: { zxid: '0x100000002' }
      marks:
        - at: 420 lastSeenQV
          lines: 2
          note: 'One change at a time: the latest configuration, `lastSeenQV`, must be committed.'
        - { at: 514 setVersion, note: '`qv`, the new quorum verifier, was built from `nextServers`: all but `zoo3`.' }
        - { at: 534 SetDataTxn, note: 'The transaction writes the configuration, as text, to `/zookeeper/config`.' }
    ours:
      file: 17-leader/reconfig/reconfig-coordinator.ts
      at: ReconfigCoordinator.prepare
      calls: resolveReconfigRequest
      show: { zxid: zxid }
      when: { zxid: '0x100000002' }
      marks:
        - { at: resolveReconfigRequest, note: 'Builds the configuration, with `zxid` as its version.' }
    difference: Zoowalk has no prep thread, but has held the request back while it tested that it can write its files.

  - on: zoo3
    caption: A quorum of the new configuration must be connected already, or this change would block all writes.
    apache:
      at: Leader.isQuorumSynced
      calls: QuorumMaj.containsQuorum
      thread: prep
      show: { new voters: qv.votingMembers.size, connected: ids.map.size }
      marks:
        - { at: 323 forwardingFollowers, note: 'The followers that receive proposals. Observers are not among them.' }
        - { at: 329 containsQuorum, note: 'True here. Otherwise the request fails with `NewConfigNoQuorum`.' }
    ours:
      file: 25-production-ensemble/membership.ts
      at: Membership.validateReconfig
      calls: containsQuorum
      show: { new voters: configuration.votingMembers.size }

  - on: zoo3
    caption: From this proposal until its commit, every write needs a quorum of both configurations.
    apache:
      at: Leader.propose
      calls: SyncedLearnerTracker.addQuorumVerifier
      thread: prep
      show:
        old voters: self.quorumVerifier.votingMembers.size
        new voters: self.lastSeenQuorumVerifier.votingMembers.size
      when: { new voters: '2' }
      marks:
        - { at: 1310 addQuorumVerifier, note: 'Every proposal gets a set of ACKs for the committed configuration.' }
        - { at: 1313 setLastSeenQuorumVerifier, note: 'Records the new one as proposed, and writes the `.next` file.' }
        - at: 1317 addQuorumVerifier
          note: While the versions differ, a proposal gets a second set, for the new one.
      folds: [{ at: 1289 isThrottled, lines: 17 }]
    ours:
      file: 25-production-ensemble/membership.ts
      at: Membership.propose
      before: this.next =
      show: { old voters: this.current.votingMembers.size, new voters: configuration.votingMembers.size }
      when: { new voters: '2' }
      marks:
        - { at: saveProposed }
        - { at: 'this.next =', note: 'While `next` is set, every quorum is a joint one.' }

  - on: zoo1
    caption: The follower writes the proposed configuration to its `.next` file first, so a restart cannot forget it.
    apache:
      at: Follower.processPacket
      calls: QuorumPeer.setLastSeenQuorumVerifier
      thread: QuorumPeer
      via: { kind: message, name: PROPOSAL, fromProcess: zoo3, fromThread: Sender }
      show: { zxid: qp.zxid, new voters: qv.votingMembers.size }
      marks:
        - at: 177 setLastSeenQuorumVerifier
          note: '`true` means write it to disk. The thread blocks until that is done.'
        - { at: 180 logRequest, note: 'Only then is the transaction queued for the log, which leads to the ACK.' }
      folds: [{ at: 166 lastQueued, lines: 7 }, { at: 181 hdr, lines: 17 }]
    ours:
      file: 18-follower/extensions/learner-reconfig.ts
      at: LearnerReconfig.onProposal
      calls: membership.propose
      show: { zxid: txn.zxid, new voters: configuration.votingMembers.size }
      when: { zxid: '0x100000002' }

  - on: zoo3
    caption: The leader's own ACK counts only in the old configuration, since it is not in the new one.
    apache:
      at: SyncedLearnerTracker.addAck
      calls: QuorumVerifierAcksetPair.getAckset
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep, sentAt: 4 }
      waits: true
      show: { from: sid, configurations: qvAcksetPairs.size, voters: qvAckset.qv.votingMembers.size }
      when: { configurations: '2' }
      marks:
        - { at: 35 qvAcksetPairs, note: 'The two pairs from step 4, each a configuration and its set of ACKs.' }
        - { at: 37 getAckset, note: 'The old set becomes {3}. The new one stays empty.' }
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.recordAck
      show: { from: id, zxid: ackedZxid }
      when: { from: '3', zxid: '0x100000002' }
    difference: Zoowalk has no sync thread, and one table of ACKs, which it tests against each configuration.

  - on: zoo1
    caption: The first follower acknowledges the change, and together with the leader's ACK that would normally be
      enough.
    apache:
      at: SendAckRequestProcessor.processRequest
      calls: Learner.writePacket
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: QuorumPeer, sentAt: 5 }
      waits: true
      show: { zxid: si.zxid }
      when: { zxid: '0x100000002' }
      marks:
        - { at: 46 writePacket, note: 'An ordinary ACK. Both the `.next` file and the log entry are on disk by now.' }
    ours:
      file: 18-follower/follower.ts
      at: Follower.onLogged
      calls: channel.send
      show: { zxid: zxid }
      when: { zxid: '0x100000002' }
    difference: As on the leader, Zoowalk needs no sync thread.

  - on: zoo3
    caption: '`zoo1` and `zoo3` are a quorum of the old three voters, but not of the new two, so nothing commits.'
    apache:
      at: SyncedLearnerTracker.hasAllQuorums
      calls: QuorumMaj.containsQuorum
      thread: LearnerHandler
      via: { kind: message, name: ACK, fromProcess: zoo1, fromThread: sync }
      show: { voters: qvAckset.qv.votingMembers.size, ACKs: qvAckset.ackset.map.size }
      when: { voters: '2' }
      marks:
        - at: 55 containsQuorum
          lines: 2
          note: This loop is the joint quorum. The old set, {3, 1}, has passed. The new one is {1}, and one of two is no
            majority.
    ours:
      file: 25-production-ensemble/membership.ts
      at: Membership.containsQuorum
      show: { configurations: 'this.next === null ? 1 : 2' }
      when: { configurations: '2' }

  - on: zoo2
    caption: The second follower acknowledges the change, which completes the joint quorum.
    apache:
      at: SendAckRequestProcessor.processRequest
      calls: Learner.writePacket
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: QuorumPeer, sentAt: 5 }
      waits: true
      show: { zxid: si.zxid }
      when: { zxid: '0x100000002' }
      marks:
        - { at: 46 writePacket, note: "On the leader, the new configuration's set will become {1, 2}." }
    ours:
      file: 18-follower/follower.ts
      at: Follower.onLogged
      calls: channel.send
      show: { zxid: zxid }
      when: { zxid: '0x100000002' }
    difference: The debugger holds this thread back to show the wait; in Zoowalk the three ACKs arrive in any order.

  - on: zoo3
    caption: The leader is leaving, so it picks a successor among the new voters that have acknowledged the change.
    apache:
      at: Leader.getDesignatedLeader
      calls: QuorumVerifierAcksetPair.getAckset
      thread: LearnerHandler
      via: { kind: message, name: ACK, fromProcess: zoo2, fromThread: sync }
      show: { candidates: newQVAcksetPair.ackset.map.size }
      marks:
        - { at: 922 getVotingMembers, lines: 2, note: 'False, because `zoo3` has no vote in the new configuration.' }
        - { at: 929 candidates, note: "The new configuration's ACKs: `zoo1` and `zoo2`." }
        - at: 931 curCandidate
          note: Any of them will do. The folded loop would prefer the one that has acknowledged the most later
            proposals, but there are none.
      folds: [{ at: 933 outstanding, lines: 23 }]
    ours:
      file: 25-production-ensemble/membership.ts
      at: Membership.designatedLeader
      before: const [best]
      show: { candidates: candidates.length }
      marks: [{ at: const candidates }]

  - on: zoo3
    caption: The leader has activated the configuration, and its last commit tells the followers who leads next.
    apache:
      at: Leader.tryToCommit
      calls: Leader.commitAndActivate
      thread: LearnerHandler
      show: { zxid: zxid, next leader: designatedLeader }
      marks:
        - { at: 1010 processReconfig, note: 'Makes the new configuration the committed one on this server.' }
        - { at: 1015 allowedToCommit, note: 'The departing leader ignores all further ACKs.' }
        - { at: 1021 commitAndActivate, note: 'Queues COMMITANDACTIVATE, in place of COMMIT, for every follower.' }
    ours:
      file: 17-leader/reconfig/reconfig-coordinator.ts
      at: ReconfigCoordinator.withActivation
      before: PacketType.commitAndActivate
      show: { zxid: packet.zxid, next leader: designatedLeaderId }
      marks: [{ at: PacketType.commitAndActivate }, { at: membership.activate(proposed) }]
    difference: Between equally up-to-date followers, Apache takes the first in a hash set, and Zoowalk the highest ID.
    question:
      text: '`zoo1` and `zoo2` have acknowledged exactly the same proposals. Which of them does the leader name as its
        successor?'
      print: designatedLeader
      answer: 1, although an election would choose `zoo2` for its higher ID. `getDesignatedLeader` has no rule for a
        tie, and takes the first element of a `HashSet`. Either is safe, because both have every committed transaction.

  - on: zoo1
    caption: The follower makes the new configuration its committed one, and leaves its loop because the leader has
      changed.
    apache:
      at: Follower.processPacket
      calls: QuorumPeer.processReconfig
      thread: QuorumPeer
      via: { kind: message, name: COMMITANDACTIVATE, fromProcess: zoo3, fromThread: Sender }
      show: { zxid: zxid, voters: qv.votingMembers.size, next leader: suggestedLeaderId }
      when: { zxid: '0x100000002' }
      marks:
        - at: 219 processReconfig
          note: Rewrites the configuration files, and returns whether the leader or this server's role has changed.
        - { at: 227 Exception, note: 'Not an error: the exception is how the follower ends its role.' }
      folds: [{ at: 223 om, lines: 3 }]
    ours:
      file: 25-production-ensemble/membership.ts
      at: Membership.activate
      calls: saveCommitted
      show: { zxid: configuration.version, voters: configuration.votingMembers.size }
      when: { zxid: '0x100000002' }
      marks: [{ at: 'this.current = configuration' }]

  - on: zoo1
    caption: A role normally ends in LOOKING, but `zoo1` has been named, so it goes directly to LEADING.
    apache:
      at: QuorumPeer.updateServerState
      calls: QuorumPeer.setPeerState
      thread: QuorumPeer
      show: { reconfigFlag: reconfigFlag, next leader: currentVote.id }
      marks:
        - at: 1599 reconfigFlag
          note: Step 12 set this flag, and replaced the server's vote with the named leader.
        - { at: 1606 LEADING, note: 'It still goes through discovery and synchronization, in a new epoch.' }
    ours:
      file: 18-follower/extensions/learner-reconfig.ts
      at: LearnerReconfig.checkConfiguration
      calls: designateLeader
      show: { next leader: nextLeaderId }
      marks:
        - { at: designateLeader(nextLeaderId), note: 'The next role starts with this leader, without an election.' }
    difference: Zoowalk has named `zoo2`, so there the two servers take the opposite roles.

  - on: zoo2
    caption: '`zoo2` goes directly to following `zoo1`: the ensemble has changed its leader without an election.'
    apache:
      at: QuorumPeer.updateServerState
      calls: QuorumPeer.setPeerState
      thread: QuorumPeer
      via: { kind: message, name: COMMITANDACTIVATE, fromProcess: zoo3, fromThread: Sender, sentAt: 11 }
      waits: true
      show: { reconfigFlag: reconfigFlag, next leader: currentVote.id }
      marks:
        - { at: 1609 FOLLOWING, note: 'The server connects to the leader in `currentVote`, as if it had elected it.' }
    ours:
      file: 18-follower/extensions/learner-reconfig.ts
      at: LearnerReconfig.checkConfiguration
      calls: designateLeader
      show: { next leader: nextLeaderId }
      marks:
        - { at: designateLeader(nextLeaderId), note: 'The next role starts with this leader, without an election.' }
    difference: In Zoowalk, `zoo2` is the named successor, and goes directly to leading.
