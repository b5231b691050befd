# The steps of traces/scenarios/truncated-commit.ts. traces/README.md explains the fields.
title: A TRUNC removes a committed write
setting: '`zoo3` leads three voters, and `/config` is `red`. A client of `zoo3` runs `set /config blue`, just as the
  leader''s commit thread and its connection to `zoo2` stall.'
steps:
  - on: zoo3
    caption: The leader and `zoo1` both have the write on disk, so the leader is right to commit it.
    apache:
      at: Leader.tryToCommit
      calls: Leader.commit
      thread: [LearnerHandler, sync]
      show: { zxid: zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 994 toBeApplied, note: 'Holds the write from its commit until it has been applied.' }
        - { at: 1028 commitProcessor, note: 'The commit thread is stalled until step 5.' }
      folds: [{ at: 997 request, lines: 26 }]
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.processAck
      calls: commit
      show: { zxid: oldest.zxid }
      when: { zxid: '0x100000003' }
    difference: Zoowalk's leader also applies the write in this step.

  - on: zoo3
    caption: '`zoo1` reconnects. The leader compares its log with the writes that it has applied, and takes the committed
      write for one that has to go.'
    apache:
      at: LearnerHandler.syncFollower
      calls: LearnerHandler.queueOpPacket
      thread: LearnerHandler
      show: { learner zxid: peerLastZxid, applied zxid: maxCommittedLog }
      when: { learner zxid: '0x100000003' }
      marks:
        - at: 858 maxCommittedLog
          values: [learner zxid, applied zxid]
          note: Despite its name, the committed log gets a write only when the commit thread applies it.
        - { at: 864 TRUNC }
      folds: [{ at: 868 maxCommittedLog, lines: 55 }]
    ours:
      file: 16-leader-follower-sync/synchronization.ts
      at: planSync
      show: { learner zxid: learnerZxid, applied zxid: leaderZxid }
      when: { learner zxid: '0x100000003' }
    difference: Zoowalk's leader finds that the follower is up to date, and sends an empty DIFF.

  - on: zoo3
    caption: The leader queues the write again behind the TRUNC, but the connection stalls between the two packets.
    apache:
      at: Leader.startForwarding
      calls: LearnerHandler.queuePacket
      thread: LearnerHandler
      show: { zxid: p.packet.zxid }
      when: { zxid: '0x100000003' }
      marks: [{ at: 1364 toBeApplied }]
    ours: null
    difference: Zoowalk has nothing to send again.

  - on: zoo1
    caption: '`zoo1` removes a committed write from its log, which leaves the only copy on the leader.'
    apache:
      at: Learner.syncWithLeader
      calls: ZKDatabase.truncateLog
      thread: QuorumPeer
      via: { kind: message, name: TRUNC, fromProcess: zoo3, fromThread: Sender, sentAt: 2 }
      show: { packet: qp.type, zxid: qp.zxid }
      marks: [{ at: 622 truncateLog }]
      folds: [{ at: 634 initConfigInZKDatabase, lines: 15 }]
    ours: null
    difference: Zoowalk's follower keeps the write.

  - on: zoo3
    caption: The commit thread continues. It applies the write and replies with success, because the write has committed.
    apache:
      at: FinalRequestProcessor.processRequest
      calls: ServerCnxn.sendResponse
      thread: commit
      via: { kind: queue, name: committedRequests, fromThread: LearnerHandler, sentAt: 1 }
      show: { op: request.type, zxid: hdr.zxid, error: hdr.err }
      when: { op: setData, error: OK }
      marks: [{ at: 594 sendResponse, values: [op] }]
      folds: [{ at: 165 lastZxid, lines: 422 }, { at: 590 updateStats }]
    ours: null
    difference: Zoowalk has replied in step 1.

  - on: zoo2
    caption: '`zoo3` crashes, the other two elect `zoo2`, and a new client reads `red`. The acknowledged write is lost.'
    apache:
      at: FinalRequestProcessor.handleGetDataRequest
      calls: GetDataResponse.<init>
      thread: read worker
      show: { path: path, data: b }
      when: { path: /config, data: red }
      marks: [{ at: 651 getData }]
    ours: null
    difference: On Zoowalk, `zoo1` wins the election, and the client reads `blue`.
