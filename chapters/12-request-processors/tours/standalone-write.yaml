# The steps of traces/scenarios/standalone-write.ts. traces/README.md explains the fields.
title: Two writes on a standalone server
setting: '`/payout/config` has version 0. A client runs `set -v 0 /payout/config batch=200`, and then a second write
  that also expects version 0.'
steps:
  - on: zoo1
    caption: The NIO worker only queues the request, which leaves it free to serve other connections.
    apache:
      at: ZooKeeperServer.processPacket
      calls: ZooKeeperServer.submitRequest
      thread: NIO worker
      show: { op: si.type, xid: si.cxid }
      when: { op: setData }
      marks:
        - at: 1747 Request
          note: This one object travels through the whole chain. For the reply, it keeps the connection and the client's
            request number, `cxid`.
        - { at: 1755 submitRequest, note: "Adds it to the throttler's queue, `submittedRequests`, and returns." }
      folds: [{ at: 1687 outstanding, lines: 10 }, { at: 1749 isLargeRequest, lines: 6 }]
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.submit
      calls: throttler.submit
      show: { op: opcode, xid: xid }
      when: { op: setData }
      marks: [{ at: requests.decode }]
      folds: [{ at: cnxn.beginReply, lines: 4 }]

  - on: zoo1
    caption: The request enters the chain of processors, and also counts as a heartbeat for its session.
    apache:
      at: ZooKeeperServer.submitRequestNow
      calls: PrepRequestProcessor.processRequest
      thread: throttler
      via: { kind: queue, name: submittedRequests, fromThread: NIO worker }
      show: { op: si.type, xid: si.cxid }
      when: { op: setData }
      marks:
        - { at: 1262 touch, note: "Postpones the session's expiry, so a busy client needs no pings." }
        - at: 1266 firstProcessor
          note: '`PrepRequestProcessor`. The call only adds to its queue, a second one named `submittedRequests`. Reads
            enter here too.'
      folds: [{ at: 1243 firstProcessor, lines: 18 }, { at: 1267 cnxn, lines: 18 }]
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.submit
      calls: prep.process
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: setData }
      marks:
        - { at: prep.process, note: 'Only writes enter the chain. The connection has touched the session.' }
      folds: [{ at: // The error that, lines: 2 }]
    difference: Zoowalk's throttler queues a request only when the server is at its limit, so here it makes a plain
      call.

  - on: zoo1
    caption: The prep thread takes the next zxid before it validates the write, so even a failure will have one.
    apache:
      at: PrepRequestProcessor.pRequestHelper
      calls: PrepRequestProcessor.pRequest2Txn
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: throttler }
      show: { op: request.type, next zxid: zks.hzxid }
      when: { op: setData }
      marks:
        - at: 791 getNextZxid
          note: '`getNextZxid` has just incremented the counter `hzxid` of the server, `zks`. Only then does
            `pRequest2Txn` validate the write, in the next three steps.'
    ours:
      file: 12-request-processors/prep-request-processor.ts
      at: PrepRequestProcessor.process
      before: this.lastZxid = txnZxid
      show: { op: request.operation.opcode, next zxid: txnZxid }
      when: { op: setData }
      marks: [{ at: const txnZxid }]
      folds: [{ at: // The checksum, lines: 8 }]
    difference: Zoowalk has no prep thread, so it validates the write in the call that read it.

  - on: zoo1
    caption: No change to this znode is outstanding, so its future state is the one in the tree.
    apache:
      at: PrepRequestProcessor.getRecordForPath
      calls: ZKDatabase.getNode
      thread: prep
      show: { path: path, record: lastChange }
      marks:
        - at: 168 outstandingChangesForPath
          note: The newest change record of each path. If an earlier write were still on its way to the disk, its record
            would be used.
        - { at: 170 getNode, note: 'Falls back to the tree.' }
        - { at: 186 stat, note: 'A record without a `stat` stands for an outstanding delete.' }
      folds: [{ at: 172 children, lines: 4 }, { at: 178 digestEnabled, lines: 5 }]
    ours:
      file: 12-request-processors/outstanding-changes.ts
      at: OutstandingChanges.find
      calls: tree.get
      show: { path: path, outstanding changes: this.count }
      marks: [{ at: newest.get }]

  - on: zoo1
    caption: The version matches, so the conditional request becomes a transaction that has no condition left.
    apache:
      at: PrepRequestProcessor.pRequest2Txn
      calls: PrepRequestProcessor.checkAndIncVersion
      thread: prep
      show: { current version: nodeRecord.stat.version, expected version: setDataRequest.version }
      marks:
        - { at: 381 checkSession }
        - { at: 384 validatePath, lines: 4 }
        - at: 388 checkAndIncVersion
          note: The last check, after the session, the path, the ACL and the quota. Each one throws if it fails.
        - at: 389 SetDataTxn
          note: The transaction has the new version, 1, in place of the expected one. Applying it takes no decision.
      folds: [{ at: 390 duplicate, lines: 8 }]
    ours:
      file: 12-request-processors/operations/set-data.ts
      at: setData.prepare
      calls: nextVersion
      show: { current version: node.version, expected version: request.version }
      marks:
        - { at: 'return { type', note: 'The transaction.' }
      folds: [{ at: const changed, lines: 5 }]

  - on: zoo1
    caption: From now on, writes are validated against version 1, although the tree still has version 0.
    apache:
      at: PrepRequestProcessor.addChangeRecord
      reads: ZooKeeperServer.outstandingChangesForPath
      thread: prep
      show: { path: c.path, version: c.stat.version, zxid: c.zxid }
      marks:
        - { at: 199 synchronized, note: 'The sync thread removes records from the same two collections.' }
        - { at: 200 outstandingChanges, note: 'A queue in zxid order, so that records can be released oldest first.' }
        - at: 201 outstandingChangesForPath
          note: The map that step 4 consulted. Until this record is released, it hides the tree from later writes to the
            path.
    ours:
      file: 12-request-processors/outstanding-changes.ts
      at: OutstandingChanges.add
      calls: newest.set
      show: { path: record.path, version: record.version, zxid: record.zxid }
      marks: [{ at: records.push }]
    question:
      text: Reads never look at a change record, and a version check needs only its Stat. Does Apache's record hold the
        new data as well?
      print: c.data.length
      answer: Yes, all 9 bytes of `batch=200`. The next write to this znode needs the old length for its quota check,
        and a create or delete of a child needs the data to compute the tree's digest.

  - on: zoo1
    caption: The sync thread appends the transaction without an fsync, so that more writes can join the batch.
    apache:
      at: SyncRequestProcessor.run
      calls: ZKDatabase.append
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { op: si.hdr.type, zxid: si.hdr.zxid }
      when: { op: setData }
      marks:
        - { at: 166 queuedRequests }
        - { at: 181 append, note: "`append` writes to the log's buffer. It returns false for a read." }
        - { at: 203 toFlush }
        - { at: 213 continue, note: 'A read is passed on at once if the batch is empty. Otherwise it joins the batch.' }
        - { at: 215 toFlush, note: 'The batch: the requests that wait for the next fsync.' }
      folds: [{ at: 158 attempt, lines: 4 }, { at: 167 si, lines: 14 }, { at: 216 shouldFlush, lines: 10 }]
    ours:
      file: 12-request-processors/sync-request-processor.ts
      at: SyncRequestProcessor.process
      calls: queued.push
      show: { op: request.txn.header.type, zxid: request.txn.header.zxid }
      when: { op: setData }
    difference: 'Zoowalk has no sync thread: it collects the writes of one turn of the event loop, and logs them
      together.'

  - on: zoo1
    caption: The queue is empty, so one fsync now makes the batch durable, while the tree is still a write behind.
    apache:
      at: SyncRequestProcessor.flush
      calls: ZKDatabase.commit
      thread: sync
      show: { log zxid: zks.zkDb.snapLog.txnLog.lastZxidSeen, tree zxid: zks.zkDb.dataTree.lastProcessedZxid }
      marks:
        - { at: 166 queuedRequests, lines: 4, note: 'No further request is waiting, which ends the batch.' }
        - { at: 235 commit, note: 'This is the fsync. Requests that arrive in the meantime form the next batch.' }
        - { at: 245 nextProcessor }
      folds: [{ at: 158 ensure, lines: 4 }, { at: 170 take, lines: 54 }]
    ours:
      file: 12-request-processors/sync-request-processor.ts
      at: SyncRequestProcessor.flushAsync
      calls: log.commit
      show: { log zxid: batch.at(-1).txn.header.zxid, tree zxid: this.log.tree.lastProcessedZxid }
      marks:
        - { at: this.onFlushed, note: 'Passes the batch on when the fsync is done.' }
    difference: Zoowalk's fsync runs in the background, and the server continues in a callback.

  - on: zoo1
    caption: The transaction is durable, so it is applied to the tree, where reads can see it.
    apache:
      at: ZooKeeperServer.processTxn
      calls: ZooKeeperServer.processTxnInDB
      thread: sync
      show: { zxid: hdr.zxid, new version: request.txn.version }
      # The session and the two creates come first, which determines the zxid.
      when: { zxid: '0x4' }
      marks:
        - at: 1862 synchronized
          note: The prep thread's lock from steps 4 and 6. To that thread, applying a transaction and releasing its
            records are one step.
        - at: 1863 processTxnInDB
          note: Changes the tree and fires its watches. The caller is `FinalRequestProcessor`, which has no thread of
            its own.
      folds: [{ at: 1851 processTxnForSessionEvents, lines: 11 }, { at: 1867 writeRequest, lines: 24 }]
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.apply
      calls: database.apply
      show: { zxid: transaction.header.zxid, new version: transaction.body.record.version }
      when: { zxid: '0x4' }
      folds: [{ at: OpCode.closeSession, lines: 2 }]

  - on: zoo1
    caption: The tree now has version 1 itself, so the change record is redundant and is released.
    apache:
      at: ZooKeeperServer.processTxn
      reads: ZooKeeperServer.outstandingChangesForPath
      thread: sync
      show: { path: cr.path, zxid: cr.zxid }
      when: { zxid: '0x4' }
      marks:
        - { at: 1871 remove, note: "The queue is in zxid order, so this transaction's records are at its head." }
        - at: 1879 outstandingChangesForPath
          note: True here. If a later write to this path were outstanding, the map would have its record, which must
            stay.
        - { at: 1880 remove }
      folds: [{ at: 1850 hdr, lines: 12 }, { at: 1873 zxid, lines: 6 }]
    ours:
      file: 12-request-processors/outstanding-changes.ts
      at: OutstandingChanges.applied
      calls: newest.delete
      show: { path: record.path, zxid: record.zxid }
      when: { zxid: '0x4' }
      marks:
        - { at: this.head++, note: 'Drops the record from the list.' }

  - on: zoo1
    caption: The reply comes last, so an acknowledged write is both durable and visible.
    apache:
      at: FinalRequestProcessor.processRequest
      calls: ServerCnxn.sendResponse
      thread: sync
      show: { op: request.type, zxid: hdr.zxid, error: hdr.err }
      when: { op: setData, error: OK }
      marks:
        - { at: 158 applyRequest, note: 'Steps 9 and 10 ran inside this call, after the fsync.' }
        - at: 594 sendResponse
          note: Queues the reply on the client's connection. `path` is null here, and `rsp` holds the new Stat.
      folds: [{ at: 160 cnxn, lines: 16 }, { at: 189 create }, { at: 193 ke }, { at: 590 updateStats }]
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.reply
      calls: endReply
      show: { op: operation.opcode, zxid: this.state.tree.lastProcessedZxid, error: result.error }
      when: { op: setData, error: OK }
      marks: [{ at: operation.writeReply }]
      folds: [{ at: === 'begins', lines: 10 }]

  - on: zoo1
    caption: A second request, which has repeated steps 1 to 4, also expects version 0, so its validation fails.
    apache:
      at: PrepRequestProcessor.checkAndIncVersion
      calls: BadVersionException.<init>
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: throttler }
      show: { current version: currentVersion, expected version: expectedVersion }
      marks:
        - at: 738 expectedVersion
          note: Version 1 comes from the tree, because step 10 released the change record. An expected version of -1
            would match any.
        - { at: 739 BadVersionException, note: 'The write has taken zxid 0x5, but has added no change record.' }
    ours:
      file: 12-request-processors/operations/versions.ts
      at: nextVersion
      show: { current version: current, expected version: expected }
      when: { current version: '1' }
    difference: As in step 3, Zoowalk needs no queue to get here.

  - on: zoo1
    caption: The prep thread does not reply, but turns the failure into an error transaction with the same zxid.
    apache:
      at: PrepRequestProcessor.pRequestHelper
      calls: ErrorTxn.<init>
      thread: prep
      show: { code: e.code, zxid: request.hdr.zxid }
      marks:
        - at: 912 setType
          lines: 2
          note: Only a write has a header, which holds its zxid. The request continues down the chain as if it had
            succeeded.
        - { at: 923 setException, note: 'Saved for the reply.' }
      folds: [{ at: 916 APIERROR, lines: 7 }]
    ours:
      file: 12-request-processors/outstanding-changes.ts
      at: OutstandingChanges.decide
      calls: errorTxn
      show: { error: error.code }
      when: { error: BadVersion }
      folds: [{ at: // Setting the length, lines: 2 }]

  - on: zoo1
    caption: The error transaction changes no znode, but is logged like any other.
    apache:
      at: SyncRequestProcessor.run
      calls: ZKDatabase.append
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { op: si.hdr.type, zxid: si.hdr.zxid }
      when: { op: error }
      marks:
        - { at: 166 queuedRequests }
        - at: 181 append
          note: An error transaction has a header, so `append` accepts it. A restart will not assign its zxid again.
        - { at: 215 toFlush, note: 'It waits for an fsync, behind every earlier write.' }
      folds: [{ at: 158 attempt, lines: 4 }, { at: 167 si, lines: 14 }, { at: 216 shouldFlush, lines: 10 }]
    ours:
      file: 12-request-processors/sync-request-processor.ts
      at: SyncRequestProcessor.process
      calls: queued.push
      show: { op: request.txn.header.type, zxid: request.txn.header.zxid }
      when: { op: error }
    difference: 'Zoowalk has no sync thread: it collects the writes of one turn of the event loop, and logs them
      together.'

  - on: zoo1
    caption: The failure is reported only now, so a client never sees an error caused by a write that is not durable.
    apache:
      at: FinalRequestProcessor.processRequest
      calls: ServerCnxn.sendResponse
      thread: sync
      show: { op: request.type, zxid: hdr.zxid, error: hdr.err }
      when: { op: setData, error: BadVersion }
      marks:
        - at: 187 getException
          note: Saved in step 13. A `catch` in the folded lines turns it into the error code of the reply, `hdr.err`.
        - at: 594 sendResponse
          values: [op]
          note: The sync thread gets here only after the fsync of 0x5, and therefore of the write that caused the error.
      folds: [{ at: 160 cnxn, lines: 16 }, { at: 189 create }, { at: 193 ke }, { at: 590 updateStats }]
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.reply
      calls: endReply
      show: { op: operation.opcode, zxid: this.state.tree.lastProcessedZxid, error: result.error }
      when: { op: setData, error: BadVersion }
      marks: [{ at: const isError }]
      folds: [{ at: === 'begins', lines: 10 }]
