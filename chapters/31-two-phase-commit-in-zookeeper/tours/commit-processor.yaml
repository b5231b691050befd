# The steps of traces/scenarios/commit-processor.ts. traces/README.md explains the fields.
title: One write and two reads in CommitProcessor
setting: '`zoo3` leads, `zoo2` follows, and `/config` is `red`. One client of `zoo3` sets it to `blue` and reads it
  without waiting for the reply, while another only reads it.'
steps:
  - on: zoo3
    caption: The write reaches `CommitProcessor` before it is proposed, so its commit cannot get there first.
    apache:
      at: CommitProcessor.processRequest
      reads: CommitProcessor.queuedRequests
      thread: prep
      show: { op: request.type, xid: request.cxid }
      when: { op: setData, xid: '2' }
      marks:
        - at: 608 queuedRequests
          note: The first input of the commit thread. The caller proposes the write only after this method returns.
        - at: 611 queuedWriteRequests
          note: The writes alone, in order. Step 11 compares each commit with the oldest of them.
      folds: [{ at: 603 stopped, lines: 5 }]
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.submit
      calls: order.add
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: setData, xid: '2' }
      marks:
        - { at: prep.process, note: 'Prepares the write, and proposes it.' }
      folds: [{ at: // The error that, lines: 2 }]
    question:
      text: On a follower, a `sync` waits in `CommitProcessor` for the leader, like a write. Does a `sync` from a client
        of the leader also wait for a commit?
      print: this.matchSyncs
      answer: No. `matchSyncs` is false on the leader, so `needCommit` classifies a `sync` as a read. It waits only for
        its own session's writes, and no follower hears of it.

  - on: zoo3
    caption: The commit thread parks the write in its session's queue, where it stays for the whole first phase.
    apache:
      at: CommitProcessor.run
      # A read stops at the test for its session's queue. A write skips that test, and stops where it gets the queue.
      reads: CommitProcessor.pendingRequests
      thread: commit
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { op: request.type, xid: request.cxid }
      when: { op: setData, xid: '2' }
      marks:
        - { at: 251 needCommit, note: '`needCommit` is true for a write.' }
        - at: 253 pendingRequests
          lines: 2
          note: A session has a queue only while it has a write in progress. Parking does not block this thread.
      folds: [{ at: 206 requestsToProcess, lines: 2 }, { at: 216 synchronized, lines: 30 }]
    ours:
      file: 12-request-processors/request-order.ts
      at: RequestOrder.add
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: setData, xid: '2' }
      marks:
        - { at: queue.push, note: "The connection's queue of unanswered requests, `requester.order`." }
    difference: Zoowalk has no commit thread, and queues the write on the client's connection in the same call.

  - on: zoo3
    caption: The writer's read arrives while its write is still uncommitted, and enters the same queue behind it.
    apache:
      at: CommitProcessor.processRequest
      reads: CommitProcessor.queuedRequests
      thread: prep
      waits: true
      show: { op: request.type, xid: request.cxid }
      when: { op: getData, xid: '3' }
      marks:
        - { at: 608 queuedRequests, note: 'All requests of all sessions, in the order of their arrival.' }
        - { at: 610 needCommit, note: 'False for a read, which has no transaction and will never be proposed.' }
      folds: [{ at: 603 stopped, lines: 5 }]
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.submit
      before: kind === 'write'
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: getData, xid: '3' }
      marks:
        - { at: else requester.order.add, note: 'This read takes the last branch.' }
      folds: [{ at: // The error that, lines: 2 }]

  - on: zoo3
    caption: Its session already has a queue, so the read is parked too, which preserves FIFO client order.
    apache:
      at: CommitProcessor.run
      reads: CommitProcessor.pendingRequests
      thread: commit
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { op: request.type, xid: request.cxid, waiting sessions: pendingRequests.size }
      when: { op: getData, xid: '3' }
      marks:
        - { at: 251 containsKey, note: 'This time the second test is true, because of step 2.' }
        - { at: 254 addLast, note: 'If the read ran now, it would miss the write that its own client sent first.' }
      folds: [{ at: 206 requestsToProcess, lines: 2 }, { at: 216 synchronized, lines: 30 }]
    ours:
      file: 12-request-processors/request-order.ts
      at: RequestOrder.add
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: getData, xid: '3' }
      marks:
        - { at: queue.push, note: 'The read goes behind the write.' }
    difference: Zoowalk makes this decision in `submit`, without a change of thread.

  - on: zoo3
    caption: The other client's read arrives last of the three, but only the order within a session is guaranteed.
    apache:
      at: ZooKeeperServer.processPacket
      calls: ZooKeeperServer.submitRequest
      thread: NIO worker
      waits: true
      show: { op: si.type, xid: si.cxid }
      when: { op: getData, xid: '1' }
      marks:
        - at: 1755 submitRequest
          note: The read passes the throttler and the prep thread, and joins `queuedRequests` after the other two.
      folds: [{ at: 1687 outstanding, lines: 10 }, { at: 1749 isLargeRequest, lines: 6 }]
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.submit
      before: kind === 'write'
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: getData, xid: '1' }
      marks:
        - { at: order.isIdle, note: "This connection's queue is empty, so the read runs at once." }
      folds: [{ at: // The error that, lines: 2 }]

  - on: zoo3
    caption: That session has nothing parked, so its read overtakes the write and goes to a worker.
    apache:
      at: CommitProcessor.sendToNextProcessor
      calls: WorkerService.schedule
      thread: commit
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { op: request.type, xid: request.cxid }
      when: { op: getData, xid: '1' }
      marks:
        - { at: 259 sendToNextProcessor, note: 'Both tests are false.' }
        - { at: 467 numRequestsProcessing, note: 'Counts the running reads, for step 9.' }
        - { at: 469 schedule, note: "The session ID selects the worker, so one session's reads stay in order." }
      folds: [{ at: 206 requestsToProcess, lines: 2 }, { at: 216 synchronized, lines: 30 }]
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.processRead
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: getData, xid: '1' }
    difference: Zoowalk has no workers, and executes such a read as soon as it arrives.

  - on: zoo3
    isDetail: true
    caption: The leader has logged the write, but its own ACK is not a quorum.
    apache:
      at: Leader.processAck
      calls: SyncedLearnerTracker.addAck
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep, sentAt: 1 }
      waits: true
      show: { from: sid, zxid: zxid }
      # The two sessions and the `create` come first, which determines the zxid.
      when: { zxid: '0x100000004' }
      marks:
        - { at: 1092 addAck, note: 'The set of servers that have logged the proposal becomes {3}.' }
        - { at: 1094 tryToCommit, note: 'Returns false, because a quorum of two voters needs both.' }
      folds:
        - { at: 1048 allowedToCommit, lines: 34 }
        - { at: 1083 p, lines: 8 }
        - { at: 1096 reconfiguration, lines: 19 }
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.recordAck
      show: { from: id, zxid: ackedZxid }
      when: { from: '3', zxid: '0x100000004' }
    difference: Zoowalk has no sync thread, and continues on its event loop once the fsync is done.

  - on: zoo2
    caption: The follower has logged the write too, and its ACK will end the first phase.
    apache:
      at: SendAckRequestProcessor.processRequest
      calls: Learner.writePacket
      thread: sync
      waits: true
      show: { zxid: si.zxid }
      when: { zxid: '0x100000004' }
      marks:
        - { at: 42 ACK }
        - at: 46 writePacket
          note: 'Sent only after the fsync. There is no negative reply: a follower logs a proposal or disconnects.'
    ours:
      file: 18-follower/follower.ts
      at: Follower.onLogged
      calls: channel.send
      show: { zxid: zxid }
      when: { zxid: '0x100000004' }

  - on: zoo3
    caption: The thread that completes the quorum does not apply the write, but queues it for the commit thread.
    apache:
      at: CommitProcessor.commit
      reads: CommitProcessor.committedRequests
      thread: LearnerHandler
      via: { kind: message, name: ACK, fromProcess: zoo2, fromThread: sync }
      show: { zxid: request.zxid }
      when: { zxid: '0x100000004' }
      marks:
        - at: 597 committedRequests
          note: "The second input of the commit thread: every server's committed writes, in zxid order. The caller holds
            the leader's lock, so it must not wait for reads."
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.commit
      calls: sink.apply
      show: { zxid: proposal.zxid }
      when: { zxid: '0x100000004' }
    difference: Zoowalk has no such queue, and applies the write in this call.

  - on: zoo3
    caption: A read is still running, so the commit thread waits for it before it changes the tree.
    apache:
      at: CommitProcessor.waitForEmptyPool
      calls: CommitProcessor.isProcessingRequest
      thread: commit
      via: { kind: queue, name: committedRequests, fromThread: LearnerHandler }
      show: { running reads: numRequestsProcessing }
      marks:
        - at: 435 isProcessingRequest
          lines: 2
          values: [running reads]
          note: True while the counter is above 0. Only this thread starts reads, so no new one can begin while it
            waits.
        - { at: 571 decrementAndGet, lines: 2, note: 'The worker that finishes the last read wakes it.' }
      folds: [{ at: 429 numRequestsInProcess, lines: 5 }]
    ours: null
    difference: On Zoowalk's single thread, no read can be running at this point.

  - on: zoo3
    caption: 'That read returns `red`, which is correct: the write is committed, but not yet applied or answered.'
    apache:
      at: FinalRequestProcessor.handleGetDataRequest
      calls: GetDataResponse.<init>
      thread: read worker
      via: { kind: queue, name: workerPool, fromThread: commit, sentAt: 6 }
      waits: true
      show: { path: path, data: b }
      when: { data: red }
      marks:
        - at: 651 getData
          lines: 2
          note: Reads the tree, which cannot change until this worker has also queued its reply.
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.executeRead
      calls: endReply
      show: { op: request.operation.opcode, xid: request.xid, data: this.state.tree.get(record.path).data }
      when: { op: getData, xid: '1' }
      marks:
        - { at: operation.writeReply, note: 'Reads the tree, directly into the reply.' }
      folds: [{ at: inProcess.onFinished, lines: 12 }, { at: stats.reads++, lines: 5 }]
    difference: The debugger holds this worker back to show the wait; Zoowalk answered the read when it arrived.

  - on: zoo3
    caption: The workers are idle, so the commit thread has the tree to itself and applies the write.
    apache:
      at: CommitProcessor.run
      calls: CommitProcessor.processWrite
      thread: commit
      show: { zxid: request.zxid }
      when: { zxid: '0x100000004' }
      marks:
        - { at: 294 waitForEmptyPool, note: 'The wait of step 9 has ended.' }
        - at: 325 queuedWriteRequests
          lines: 3
          note: The commit matches the parked write, which leaves its session's queue.
        - { at: 380 processWrite, note: 'Calls the next processor on this thread, so writes run one at a time.' }
      folds:
        - { at: 206 requestsToProcess, lines: 2 }
        - { at: 216 synchronized, lines: 70 }
        - { at: 382 commitIsWaiting, lines: 33 }
    ours:
      file: 17-leader/leader-zookeeper-server.ts
      at: LeaderZooKeeperServer.apply
      calls: finalProcessor.process
      show: { zxid: proposal.zxid }
      when: { zxid: '0x100000004' }

  - on: zoo3
    caption: The proposal stays in `toBeApplied` until it is in the tree, so a follower that joins now cannot miss it.
    apache:
      at: ToBeAppliedRequestProcessor.processRequest
      thread: commit
      show: { zxid: request.zxid }
      when: { zxid: '0x100000004' }
      marks:
        - { at: 1150 next, note: '`next` is `FinalRequestProcessor`, which applies the write and replies.' }
        - at: 1162 remove
          note: Only then is the proposal removed. The leader added it at the commit, and sends this list to each
            follower that joins.
    ours: null
    difference: Zoowalk commits and applies in one call, so no follower can join in between.

  - on: zoo3
    caption: The write has been answered, so the read that was parked behind it goes to a worker.
    apache:
      at: CommitProcessor.run
      calls: CommitProcessor.sendToNextProcessor
      thread: commit
      show: { session: sessionId }
      marks:
        - { at: 393 queuesToDrain, note: 'The sessions whose writes were just applied.' }
        - { at: 396 needCommit, note: "Stops at the session's next write, which no later read may overtake." }
        - { at: 398 sendToNextProcessor }
      folds:
        - { at: 206 requestsToProcess, lines: 2 }
        - { at: 216 synchronized, lines: 70 }
        - { at: 294 waitForEmptyPool, lines: 99 }
    ours:
      file: 12-request-processors/request-order.ts
      at: RequestOrder.onWriteCompleted
      calls: processRead
      show: { op: next.operation.opcode, xid: next.xid }
      when: { op: getData, xid: '3' }

  - on: zoo3
    caption: "The writer's read finishes last and returns `blue`: an uncommitted write delays only its own session."
    apache:
      at: FinalRequestProcessor.handleGetDataRequest
      calls: GetDataResponse.<init>
      thread: read worker
      via: { kind: queue, name: workerPool, fromThread: commit }
      show: { path: path, data: b }
      when: { data: blue }
      marks:
        - { at: 651 getData, lines: 2, note: 'The same line as in step 10, but the tree now has the write.' }
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.executeRead
      calls: endReply
      show: { op: request.operation.opcode, xid: request.xid, data: this.state.tree.get(record.path).data }
      when: { op: getData, xid: '3' }
      marks:
        - { at: operation.writeReply, note: 'Reads the tree, directly into the reply.' }
      folds: [{ at: inProcess.onFinished, lines: 12 }, { at: stats.reads++, lines: 5 }]
    difference: Zoowalk executes the waiting reads itself, directly after the reply to the write.
