# The steps of traces/scenarios/write.ts. traces/README.md explains the fields.
title: One write through three servers
setting: '`zoo3` leads, and `zoo1` and `zoo2` follow. A client of `zoo1` runs `set /config blue`.'
steps:
  - on: zoo1
    caption: The follower wraps the client's packet in a request and submits it, without a zxid yet.
    apache:
      at: ZooKeeperServer.processPacket
      calls: ZooKeeperServer.submitRequest
      thread: NIO worker
      show: { op: si.type, xid: si.cxid, session: si.sessionId }
      when: { op: setData }
      marks:
        - at: 1747 Request
          note: The xid (`cxid`) is the client's own number for the request. With the session ID, it identifies the
            request on every server.
        - { at: 1755 submitRequest, note: 'Only queues the request, so that this thread can serve other connections.' }
      folds: [{ at: 1687 outstanding, lines: 10 }, { at: 1749 isLargeRequest, lines: 6 }]
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.submit
      calls: throttler.submit
      show: { op: opcode, xid: xid, session: session.id }
      when: { op: setData }
      marks: [{ at: requests.decode }]
      folds: [{ at: cnxn.beginReply, lines: 4 }]

  - on: zoo1
    isDetail: true
    caption: The throttler, which can hold requests back to prevent an overload, admits this one.
    apache:
      at: ZooKeeperServer.submitRequestNow
      calls: FollowerRequestProcessor.processRequest
      thread: throttler
      via: { kind: queue, name: submittedRequests, fromThread: NIO worker }
      show: { op: si.type, xid: si.cxid }
      when: { op: setData }
      marks:
        - at: 1266 firstProcessor
          note: The throttler calls this method for each request that it admits. `firstProcessor` begins the follower's
            chain of request processors.
        - at: 1268 incInProcess
          note: Counts the unfinished requests. The throttler waits while this count is at its limit, but by default
            there is no limit.
      folds: [{ at: 1243 firstProcessor, lines: 18 }]
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.submitRequestNow
      calls: chain.submit
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: setData }
    difference: Zoowalk queues a request only when the server is at its limit, so here this is a plain call.

  - on: zoo1
    caption: Only the leader may order writes, so the follower forwards this one.
    apache:
      at: FollowerRequestProcessor.run
      calls: Learner.request
      thread: FollowerRequestProcessor
      via: { kind: queue, name: queuedRequests, fromThread: throttler }
      show: { op: request.type, xid: request.cxid }
      when: { op: setData }
      marks:
        - at: 85 maybeSendRequestToNextProcessor
          note: First the request goes to the commit processor, where it waits until step 17.
        - at: 112 getFollower
          note: Sends it to the leader in a REQUEST packet. `getData` and the other local reads match no case.
    ours:
      file: 18-follower/learner-request-chain.ts
      at: LearnerRequestChain.submit
      calls: leader.send
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: setData }
      marks:
        - { at: forwardedWrites.push, note: 'The request waits here for its commit.' }
    difference: Apache forwards on a thread of its own because writing to a socket can block, which it never does in
      Zoowalk.

  - on: zoo3
    caption: The leader's handler for `zoo1` puts the write in the same queue as the writes of the leader's own clients.
    apache:
      at: LearnerHandler.run
      calls: Leader.submitLearnerRequest
      thread: LearnerHandler
      via: { kind: message, name: REQUEST, fromProcess: zoo1, fromThread: FollowerRequestProcessor }
      show: { packet: qp.type, learner: sid }
      marks:
        - at: 657 readRecord
          values: [learner]
          note: "Blocks on one follower's socket: each has its own handler thread. `sid` is the follower's server ID."
        - { at: 711 submitLearnerRequest, note: 'Adds the request to the queue of `PrepRequestProcessor`.' }
      folds: [{ at: 653 UPTODATE }, { at: 658 messageTracker, lines: 17 }]
    ours:
      file: 17-leader/leader-broadcast.ts
      at: LeaderBroadcast.processPacket
      calls: submitLearnerRequest
      show: { packet: packet.type, learner: learner.id }
      when: { packet: REQUEST }

  - on: zoo3
    caption: One thread gives every write the next zxid and validates it, which fixes the order of all writes.
    apache:
      at: PrepRequestProcessor.pRequestHelper
      calls: PrepRequestProcessor.pRequest2Txn
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: LearnerHandler }
      show: { op: request.type, next zxid: zks.hzxid }
      when: { op: setData }
      marks:
        - at: 791 getNextZxid
          note: '`getNextZxid` has just incremented the counter `hzxid`. `pRequest2Txn` then checks the ACL and the
            version, and builds the transaction. A write that fails keeps its zxid.'
    ours:
      file: 12-request-processors/prep-request-processor.ts
      at: PrepRequestProcessor.process
      before: this.lastZxid = txnZxid
      show: { op: request.operation.opcode, next zxid: txnZxid }
      when: { op: setData }
      marks:
        - { at: const txnZxid }
        - { at: changes.decide, note: 'Validates the request, and builds the transaction.' }
      folds: [{ at: // The checksum, lines: 8 }]
    difference: Apache needs a queue to put the requests of many threads in one order, while Zoowalk receives them all
      on one thread.

  - on: zoo3
    caption: 'The transaction goes to three places in parallel: the commit processor, the followers and the log.'
    apache:
      at: ProposalRequestProcessor.processRequest
      calls: Leader.propose
      thread: prep
      show: { zxid: request.zxid }
      # The session and the `create` come first, which determines the zxid.
      when: { zxid: '0x100000003' }
      marks:
        - at: 80 nextProcessor
          note: To the commit processor, where it waits for its commit, so that its session's later requests cannot
            overtake it.
        - { at: 85 propose, note: 'To the followers.' }
        - at: 89 syncProcessor
          note: To the leader's own log. Each of the three calls only fills a queue, so all disks work at once.
    ours:
      file: 17-leader/leader-zookeeper-server.ts
      at: LeaderZooKeeperServer.propose
      calls: proposals.propose
      show: { zxid: proposal.zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: this.proposals.propose, note: 'Both sends and logs it, as the next step shows.' }
    difference: Zoowalk has no commit processor, so the transaction goes to only two places.

  - on: zoo3
    caption: The leader queues the proposal for every follower, and keeps it as outstanding until a quorum has logged
      it.
    apache:
      at: Leader.propose
      calls: Leader.sendPacket
      thread: prep
      show: { zxid: lastProposed }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 1299 shutdown, lines: 2 }
        - { at: 1305 PROPOSAL }
        - at: 1309 synchronized
          note: A follower that joins is sent `outstandingProposals` under the same lock, so it gets this proposal
            exactly once.
        - { at: 1323 outstandingProposals, note: 'The ACKs will find the proposal here, by its zxid.' }
        - { at: 1324 sendPacket, note: "Adds the packet to each follower's `queuedPackets`, and does no I/O." }
      folds: [{ at: 1312 reconfig, lines: 7 }]
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.propose
      calls: sendToFollowers
      show: { zxid: proposal.zxid }
      when: { zxid: '0x100000003' }
      marks: [{ at: outstanding.push }]

  - on: zoo3
    caption: Each follower has its own sender thread, so a slow follower cannot hold up the others.
    apache:
      at: LearnerHandler.sendPackets
      calls: BinaryOutputArchive.writeRecord
      thread: Sender
      via: { kind: queue, name: queuedPackets, fromThread: prep }
      show: { packet: p.type, zxid: p.zxid, learner: sid }
      when: { packet: PROPOSAL, zxid: '0x100000003', learner: '1' }
      marks:
        - at: 333 queuedPackets
          lines: 5
          note: The socket is flushed only when the queue is empty, so under load many packets share one write.
        - at: 369 writeRecord
          note: Can block if the follower stops reading. That stalls only this thread, and the follower's queue grows.
      folds: [{ at: 341 MarkerQuorumPacket, lines: 28 }, { at: 370 packetsSent, lines: 2 }]
    ours:
      file: 17-leader/learner-registry.ts
      at: LearnerRegistry.sendToFollowers
      show: { packet: packet.readInt32BE(0), zxid: packet.readBigInt64BE(4) }
      when: { packet: PROPOSAL, zxid: '0x100000003' }
    difference: Zoowalk's sockets do not block, so it hands the packet to each follower's connection directly.

  - on: zoo1
    caption: The follower receives the proposal and queues it for its log, but does not apply it yet.
    apache:
      at: Follower.processPacket
      calls: FollowerZooKeeperServer.logRequest
      thread: QuorumPeer
      via: { kind: message, name: PROPOSAL, fromProcess: zoo3, fromThread: Sender, sentAt: 7 }
      show: { packet: qp.type, zxid: qp.zxid }
      when: { packet: PROPOSAL, zxid: '0x100000003' }
      marks:
        - at: 180 logRequest
          note: Keeps the transaction in `pendingTxns` until its COMMIT, and queues it for the sync thread, which writes
            the log.
      folds: [{ at: 166 lastQueued, lines: 13 }, { at: 181 hdr, lines: 17 }]
    ours:
      file: 18-follower/follower.ts
      at: Follower.processPacket
      calls: log.add
      show: { packet: record.type, zxid: record.zxid }
      when: { packet: PROPOSAL, zxid: '0x100000003' }

  - on: zoo2
    caption: The other follower does the same, although it has never heard from this client.
    apache:
      at: Follower.processPacket
      calls: FollowerZooKeeperServer.logRequest
      thread: QuorumPeer
      via: { kind: message, name: PROPOSAL, fromProcess: zoo3, fromThread: Sender }
      waits: true
      show: { packet: qp.type, zxid: qp.zxid }
      when: { packet: PROPOSAL, zxid: '0x100000003' }
      marks:
        - at: 180 logRequest
          note: Keeps the transaction in `pendingTxns` until its COMMIT, and queues it for the sync thread, which writes
            the log.
      folds: [{ at: 166 lastQueued, lines: 13 }, { at: 181 hdr, lines: 17 }]
    ours:
      file: 18-follower/follower.ts
      at: Follower.processPacket
      calls: log.add
      show: { packet: record.type, zxid: record.zxid }
      when: { packet: PROPOSAL, zxid: '0x100000003' }

  - on: zoo3
    caption: The transaction is durable in the leader's own log, so the leader acknowledges it like any follower.
    apache:
      at: AckRequestProcessor.processRequest
      calls: Leader.processAck
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep, sentAt: 5 }
      waits: true
      show: { zxid: request.zxid, own ID: self.myid }
      when: { zxid: '0x100000003' }
      marks:
        - at: 47 processAck
          note: The sync thread calls this processor only after its fsync. The leader's ACK is a plain call of the
            method that also handles the followers' ACK packets.
    ours:
      file: 17-leader/leader-zookeeper-server.ts
      at: LeaderZooKeeperServer.onLogged
      calls: processAck
      show: { zxid: txn.zxid }
      when: { zxid: '0x100000003' }
    difference: 'Zoowalk has no sync thread: it starts the fsync in the background, and continues in a callback.'

  - on: zoo3
    caption: The leader's own ACK counts like any other, and one server of three is not a quorum.
    apache:
      at: Leader.processAck
      calls: SyncedLearnerTracker.addAck
      thread: sync
      show: { from: sid, zxid: zxid }
      when: { from: '3', zxid: '0x100000003' }
      marks:
        - { at: 1092 addAck, note: 'Each proposal has a set of the servers that have logged it. It becomes {3}.' }
        - { at: 1094 tryToCommit, note: 'Returns false, because a quorum needs two servers.' }
      folds:
        - { at: 1048 allowedToCommit, lines: 34 }
        - { at: 1083 p, lines: 8 }
        - { at: 1096 reconfiguration, lines: 19 }
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.recordAck
      show: { from: id, zxid: ackedZxid }
      when: { from: '3', zxid: '0x100000003' }
      marks:
        - { at: ackedZxids.set, note: 'One number for each server, in place of a set for each proposal.' }
    difference: ACKs can arrive in any order in both, but the debugger makes this one Apache's first.

  - on: zoo1
    caption: The follower acknowledges only after its fsync, so its ACK promises that the write survives a crash.
    apache:
      at: SendAckRequestProcessor.processRequest
      calls: Learner.writePacket
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: QuorumPeer, sentAt: 8 }
      waits: true
      show: { zxid: si.zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 42 ACK }
        - at: 46 writePacket
          note: 'The sync thread gets here only after its fsync. `false` means "do not flush": the ACKs of a whole batch
            leave together.'
    ours:
      file: 18-follower/follower.ts
      at: Follower.onLogged
      calls: channel.send
      show: { zxid: zxid }
      when: { zxid: '0x100000003' }
    difference: As on the leader, a callback takes the place of the sync thread.

  - on: zoo3
    caption: The second ACK arrives on a different thread from the first, which is why this method is `synchronized`.
    apache:
      at: Leader.processAck
      calls: SyncedLearnerTracker.addAck
      thread: LearnerHandler
      via: { kind: message, name: ACK, fromProcess: zoo1, fromThread: sync }
      show: { from: sid, zxid: zxid }
      when: { from: '1', zxid: '0x100000003' }
      marks:
        - at: 1047 synchronized
          note: The sync thread and every follower's handler call this. The lock makes adding an ACK and committing one
            atomic step, so two threads cannot both commit the proposal.
        - { at: 1092 addAck, note: 'The set becomes {3, 1}, which is a quorum.' }
      folds:
        - { at: 1048 allowedToCommit, lines: 34 }
        - { at: 1083 p, lines: 8 }
        - { at: 1096 reconfiguration, lines: 19 }
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.recordAck
      show: { from: id, zxid: ackedZxid }
      when: { from: '1', zxid: '0x100000003' }
    difference: Zoowalk handles every ACK on its event loop, so it needs no lock.

  - on: zoo3
    caption: Two servers of three have logged the write, so the leader commits it without waiting for `zoo2`.
    apache:
      at: Leader.tryToCommit
      calls: Leader.commit
      thread: LearnerHandler
      show: { zxid: zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 971 outstandingProposals, lines: 2, note: 'Commits stay in zxid order: the predecessor goes first.' }
        - { at: 978 hasAllQuorums, lines: 2, note: 'With only one ACK in `p`, the call ended here. Now it has two.' }
        - { at: 991 remove }
        - { at: 1025 commit, note: 'Queues a COMMIT for every follower. `inform` is for observers.' }
        - { at: 1028 commitProcessor, note: "Queues the transaction for the leader's own commit thread." }
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.processAck
      calls: commit
      show: { zxid: oldest.zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: hasQuorumAck, note: 'Only the oldest proposal is tested, which keeps the order.' }
    question:
      text: At the moment when the leader commits the write, has its own tree changed yet?
      print: this.zk.zkDb.dataTree.lastProcessedZxid
      answer: No. The tree is still at 4294967298, which is `0x100000002`, the `create`. A write is committed once a
        quorum has logged it, and the commit thread applies it afterward.

  - on: zoo3
    caption: The leader applies the transaction to its tree, but sends no reply, because the client is connected to
      `zoo1`.
    apache:
      at: CommitProcessor.run
      calls: FinalRequestProcessor.processRequest
      thread: commit
      via: { kind: queue, name: committedRequests, fromThread: LearnerHandler }
      show: { zxid: request.zxid, connection: request.cnxn }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 294 waitForEmptyPool, note: 'Reads run on a pool of threads. None may overlap a write.' }
        - { at: 311 committedRequests }
        - at: 380 processWrite
          note: Calls `FinalRequestProcessor`, which changes the tree. The request has no connection (`cnxn`) to reply
            on.
      folds: [{ at: 296 stopped, lines: 12 }, { at: 313 isThrottled, lines: 58 }]
    ours:
      file: 17-leader/leader-zookeeper-server.ts
      at: LeaderZooKeeperServer.apply
      calls: finalProcessor.process
      show: { zxid: proposal.zxid }
      when: { zxid: '0x100000003' }
    difference: Zoowalk commits and applies in one call, because no read can be running on another thread.

  - on: zoo1
    caption: The follower already has the transaction, so the COMMIT carries only its zxid.
    apache:
      at: FollowerZooKeeperServer.commit
      reads: LearnerZooKeeperServer.commitProcessor
      thread: QuorumPeer
      via: { kind: message, name: COMMIT, fromProcess: zoo3, fromThread: Sender, sentAt: 14 }
      waits: true
      show: { zxid: zxid, pending zxid: firstElementZxid }
      when: { zxid: '0x100000003' }
      marks:
        - at: 105 firstElementZxid
          note: COMMITs arrive in the order of the proposals. A mismatch means that the histories have diverged, so the
            server exits.
        - { at: 110 pendingTxns, note: 'The transaction has waited here since step 8.' }
        - { at: 112 commitProcessor, note: 'Queues it for the commit thread, which applies it.' }
    ours:
      file: 18-follower/follower.ts
      at: Follower.commit
      calls: chain.commit
      show: { zxid: zxid }
      when: { zxid: '0x100000003' }
      marks: [{ at: pendingTxns.commit }]

  - on: zoo1
    caption: The follower has applied the write before it replies, so the client will read its own write.
    apache:
      at: FinalRequestProcessor.processRequest
      calls: ServerCnxn.sendResponse
      thread: commit
      via: { kind: queue, name: committedRequests, fromThread: QuorumPeer }
      show: { op: request.type, xid: hdr.xid, zxid: hdr.zxid }
      when: { op: setData }
      marks:
        - { at: 158 applyRequest, note: 'Every server changes its tree here.' }
        - at: 160 cnxn
          lines: 2
          note: Only `zoo1` continues. Its commit thread has matched the transaction to the request from step 2, which
            has the connection.
        - { at: 594 sendResponse, values: [op], note: 'The reply carries the xid from step 1, and the new zxid.' }
      folds: [{ at: 165 lastZxid, lines: 422 }, { at: 590 updateStats }]
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.completeWrite
      calls: this.reply
      show: { op: request.operation.opcode, xid: request.xid, zxid: this.state.tree.lastProcessedZxid }
      when: { op: setData }
      marks:
        - { at: if (!requester), note: "The caller has applied the write. Only the client's server continues." }
    difference: As on the leader, Zoowalk needs no commit thread.

  - on: zoo2
    caption: '`zoo2` acknowledges after the write is complete: a quorum does not have to include the slowest server.'
    apache:
      at: SendAckRequestProcessor.processRequest
      calls: Learner.writePacket
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: QuorumPeer, sentAt: 9 }
      waits: true
      show: { zxid: si.zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 42 ACK }
        - at: 46 writePacket
          note: The leader's `processAck` will find that this proposal is no longer outstanding, and return.
    ours:
      file: 18-follower/follower.ts
      at: Follower.onLogged
      calls: channel.send
      show: { zxid: zxid }
      when: { zxid: '0x100000003' }
    difference: This ACK can come earlier in both, but the debugger holds Apache's thread back to show a late one.
