# The steps of traces/scenarios/stale-ack.ts. traces/README.md explains the fields.
title: A stale ACK loses an acknowledged write
setting: '`zoo5` leads five voters, and `/config` is `red`. A client of `zoo5` runs `set /config blue`, just as the
  connections from the leader to `zoo2`, `zoo3` and `zoo4` stall.'
steps:
  - on: zoo5
    caption: The leader proposes the write to all four followers, but only `zoo1` receives it for now.
    apache:
      at: Leader.propose
      calls: Leader.sendPacket
      thread: prep
      show: { zxid: lastProposed }
      when: { zxid: '0x100000003' }
      marks:
        - at: 1323 outstandingProposals
          note: '`p` has the set of servers that have acknowledged it. It needs three of the five.'
        - { at: 1324 sendPacket }
      folds: [{ at: 1312 reconfig, lines: 7 }]
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.propose
      calls: sendToFollowers
      show: { zxid: proposal.zxid }
      when: { zxid: '0x100000003' }

  - on: zoo5
    caption: The leader has logged the write, and counts its own ACK as the first.
    apache:
      at: Leader.processAck
      calls: SyncedLearnerTracker.addAck
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { from: sid, zxid: zxid }
      when: { from: '5', zxid: '0x100000003' }
      marks: [{ at: 1092 addAck, note: 'The set becomes {5}.' }]
      folds: &processAckFolds
        - { at: 1048 allowedToCommit, lines: 34 }
        - { at: 1083 p, lines: 8 }
        - { at: 1096 reconfiguration, lines: 19 }
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.recordAck
      show: { from: id, zxid: ackedZxid }
      when: { from: '5', zxid: '0x100000003' }
    difference: Zoowalk has no sync thread, and counts this ACK in the callback of its fsync.

  - on: zoo1
    caption: '`zoo1` logs the write and acknowledges it. At this moment, the ACK is true.'
    apache:
      at: SendAckRequestProcessor.processRequest
      calls: Learner.writePacket
      thread: sync
      via: { kind: message, name: PROPOSAL, fromProcess: zoo5, fromThread: Sender, sentAt: 1 }
      waits: true
      show: { zxid: si.zxid }
      when: { zxid: '0x100000003' }
      marks: [{ at: 42 ACK }, { at: 46 writePacket, note: 'The sync thread gets here only after its fsync.' }]
    ours:
      file: 18-follower/follower.ts
      at: Follower.onLogged
      calls: channel.send
      show: { zxid: zxid }
      when: { zxid: '0x100000003' }

  - on: zoo5
    caption: Two ACKs of five are not a quorum, so the proposal stays outstanding.
    apache:
      at: Leader.processAck
      calls: SyncedLearnerTracker.addAck
      thread: LearnerHandler
      via: { kind: message, name: ACK, fromProcess: zoo1, fromThread: sync }
      show: { from: sid, zxid: zxid }
      when: { from: '1', zxid: '0x100000003' }
      marks:
        - at: 1092 addAck
          note: The set becomes {5, 1}. It holds only server IDs, and does not say on which connection an ACK arrived.
      folds: *processAckFolds
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.recordAck
      show: { from: id, zxid: ackedZxid }
      when: { from: '1', zxid: '0x100000003' }

  - on: zoo5
    caption: "`zoo1`'s connection breaks. The leader removes the follower's handler, but keeps counting the ACK."
    apache:
      at: Leader.removeLearnerHandler
      thread: LearnerHandler
      show: { follower: peer.sid }
      when: { follower: '1' }
      marks:
        - at: 295 forwardingFollowers
          note: The handler leaves three collections. Nothing here touches `outstandingProposals`, so the set is still
            {5, 1}.
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.removeLearner
      show: { follower: id }
      when: { follower: '1' }
    difference: Zoowalk discards the follower's ACKs here, which leaves only the leader's own.

  - on: zoo5
    caption: '`zoo1` reconnects to the same leader. Its log goes beyond the last commit, so the leader tells it to
      truncate the very proposal that it has acknowledged.'
    apache:
      at: LearnerHandler.syncFollower
      calls: LearnerHandler.queueOpPacket
      thread: LearnerHandler
      waits: true
      show: { learner zxid: peerLastZxid, committed zxid: maxCommittedLog }
      when: { learner zxid: '0x100000003' }
      marks:
        - at: 858 maxCommittedLog
          values: [learner zxid, committed zxid]
          note: The test does not distinguish a former leader's abandoned proposal from an outstanding one of this leader.
        - { at: 864 TRUNC }
        - { at: 925 startForwarding, note: 'Queues the outstanding proposal again, behind the TRUNC.' }
      folds: [{ at: 868 maxCommittedLog, lines: 55 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: planSync
      before: "kind: 'trunc'"
      show: { learner zxid: learnerZxid, committed zxid: commonTxn.zxid }

  - on: zoo1
    caption: '`zoo1` removes the write from its log. The ACK that the leader still holds is now false.'
    apache:
      at: Learner.syncWithLeader
      calls: ZKDatabase.truncateLog
      thread: QuorumPeer
      via: { kind: message, name: TRUNC, fromProcess: zoo5, fromThread: Sender }
      show: { packet: qp.type, zxid: qp.zxid }
      marks: [{ at: 622 truncateLog, note: "Only the leader's log has `blue` after this call." }]
      folds: [{ at: 634 initConfigInZKDatabase, lines: 15 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: beginSync
      calls: truncateTo
      show: { packet: packet.type, zxid: packet.zxid }

  - on: zoo1
    caption: '`zoo1` has received the proposal again, but keeps it in memory until UPTODATE. Its new connection stalls
      before that packet arrives.'
    apache:
      at: Learner.syncWithLeader
      calls: QuorumPeer.setCurrentEpoch
      thread: QuorumPeer
      via: { kind: message, name: NEWLEADER, fromProcess: zoo5, fromThread: Sender, sentAt: 6 }
      show: { unlogged zxid: lastQueued }
      when: { unlogged zxid: '0x100000003' }
      marks:
        - { at: 668 packetsNotLogged, values: [unlogged zxid], note: 'Without a COMMIT, it stays in this list.' }
        - { at: 841 logRequest, note: 'Not reached. After UPTODATE, this would log the proposal and close the window.' }
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: syncWithLeader
      calls: setCurrent
      show: { unlogged zxid: 'pendingTxns.uncommitted[0].zxid' }
      when: { unlogged zxid: '0x100000003' }

  - on: zoo4
    caption: The stall of `zoo4` ends, so it logs the write and acknowledges it. Two logs have the write again.
    apache:
      at: SendAckRequestProcessor.processRequest
      calls: Learner.writePacket
      thread: sync
      via: { kind: message, name: PROPOSAL, fromProcess: zoo5, fromThread: Sender, sentAt: 1 }
      show: { zxid: si.zxid }
      when: { zxid: '0x100000003' }
      marks: [{ at: 42 ACK }, { at: 46 writePacket }]
    ours:
      file: 18-follower/follower.ts
      at: Follower.onLogged
      calls: channel.send
      show: { zxid: zxid }
      when: { zxid: '0x100000003' }

  - on: zoo5
    caption: The leader counts three ACKs, which is a majority, although only two servers have the write on disk.
    apache:
      at: QuorumMaj.containsQuorum
      thread: LearnerHandler
      via: { kind: message, name: ACK, fromProcess: zoo4, fromThread: sync }
      show: { ACKs: ackSet.map.size, half: half }
      when: { ACKs: '3' }
      marks: [{ at: 141 half, note: 'The set is {5, 1, 4}. The 1 is left over from step 4.' }]
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.hasQuorumAck
      calls: containsQuorum
      show: { ACKs from: "[...ackSet].sort().join(' and ')" }
      when: { ACKs from: 4 and 5 }
    difference: Zoowalk counts two ACKs, and keeps waiting for a third.

  - on: zoo5
    caption: The leader commits a write that no quorum has in its logs.
    apache:
      at: Leader.tryToCommit
      calls: Leader.commit
      thread: LearnerHandler
      show: { zxid: zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 978 hasAllQuorums, lines: 2 }
        - { at: 1025 commit, note: 'Only `zoo4` can receive this COMMIT. The other connections are still stalled.' }
    ours: null
    difference: Zoowalk does not commit the write.

  - on: zoo5
    caption: The leader replies with success, which promises the client that the write survives any two crashes.
    apache:
      at: FinalRequestProcessor.processRequest
      calls: ServerCnxn.sendResponse
      thread: commit
      via: { kind: queue, name: committedRequests, fromThread: LearnerHandler }
      show: { op: request.type, zxid: hdr.zxid, error: hdr.err }
      when: { op: setData, error: OK }
      marks: [{ at: 594 sendResponse, values: [op] }]
      folds: [{ at: 165 lastZxid, lines: 422 }, { at: 590 updateStats }]
    ours: null
    difference: Zoowalk's client gets no reply, and then ConnectionLoss when the leader crashes, which promises nothing.

  - on: zoo3
    caption: '`zoo5` and `zoo4` crash. The other three are a quorum, and elect `zoo3`, whose history ends before the
      write.'
    apache:
      at: Leader.lead
      calls: Leader.getEpochToPropose
      thread: QuorumPeer
      show: { last zxid: leaderStateSummary.lastZxid }
      when: { last zxid: '0x100000002' }
      marks:
        - at: 648 leaderStateSummary
          note: This quorum overlaps the write's in `zoo1` alone. Had `zoo1` kept the write, it would have won the
            election.
      folds: [{ at: 633 end_fle, lines: 9 }, { at: 659 synchronized, lines: 170 }]
    ours:
      file: 17-leader/leader.ts
      at: Leader.run
      calls: getEpochToPropose
      show: { last zxid: this.member.database.tree.lastProcessedZxid }
      when: { last zxid: '0x100000002' }

  - on: zoo3
    caption: A new client reads `red` from the new leader. The acknowledged write is lost.
    apache:
      at: FinalRequestProcessor.handleGetDataRequest
      calls: GetDataResponse.<init>
      thread: read worker
      show: { path: path, data: b }
      when: { path: /config, data: red }
      marks:
        - at: 651 getData
          note: This is no stale read from a lagging follower. The session was created in the new epoch, whose history
            does not contain `blue`.
    ours:
      file: 12-request-processors/operations/reads.ts
      at: getData.writeReply
      calls: reply.writeBuffer
      show: { path: path, data: node.data }
      when: { path: /config, data: red }
    difference: Zoowalk returns `red` too, but has told no client that `blue` was written.
