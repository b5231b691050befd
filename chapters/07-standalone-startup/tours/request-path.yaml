# The steps of traces/scenarios/request-path.ts. traces/README.md explains the fields.
title: One request through six threads
setting: A client connects to the standalone server `zoo1`, opens a session and runs `create /payout batch=100`.
steps:
  - on: zoo1
    caption: One thread accepts all connections, and passes on those within the limits without reading a byte.
    apache:
      at: AcceptThread.doAccept
      calls: SelectorThread.addAcceptedConnection
      thread: accept
      show: { maxClientCnxns: this$0.maxClientCnxns }
      marks:
        - { at: 260 accept }
        - at: 268 maxClientCnxns
          values: [maxClientCnxns]
          note: The limit for one IP address. The exception closes the socket.
        - at: 281 addAcceptedConnection
          note: Adds the socket to that thread's `acceptedQueue`. The selector threads take turns.
      folds: [{ at: 257 accepted, lines: 2 }, { at: 282 IOException, lines: 2 }, { at: 285 acceptErrorLogger }]
    ours:
      file: 07-standalone-startup/server-cnxn-factory.ts
      at: ServerCnxnFactory.accept
      calls: cnxns.set
      show: { maxClientCnxns: maxClientCnxns }
      marks: [{ at: const exceededLimit, lines: 3 }]
      folds: [{ at: 'this.server === null', lines: 5 }]

  - on: zoo1
    caption: A selector thread takes over the socket, and will monitor it for as long as the connection lasts.
    apache:
      at: SelectorThread.processAcceptedConnections
      reads: AbstractSelectThread.selector
      thread: selector
      via: { kind: queue, name: acceptedQueue, fromThread: accept }
      marks:
        - { at: 454 register, note: 'One selector monitors many sockets, so a connection needs no thread of its own.' }
        - { at: 455 createConnection, lines: 2, note: "This object holds the connection's buffers and session ID." }
    ours:
      file: 07-standalone-startup/server-cnxn-factory.ts
      at: ServerCnxnFactory.accept
      before: connection.setHandler(cnxn)
      marks: [{ at: new ServerCnxn }]
      folds: [{ at: 'this.server === null', lines: 5 }, { at: 'const { host }', lines: 18 }]
    difference: The event loop monitors all sockets, so Zoowalk creates the connection in the same call.

  - on: zoo1
    caption: After the handshake, the socket is readable again, and the selector leaves the reading to one worker.
    apache:
      at: SelectorThread.handleIO
      calls: WorkerService.schedule
      thread: selector
      via: { kind: message, name: request, fromProcess: client, fromThread: SendThread }
      show: { has session: cnxn.initialized, readyOps: key.readyOps }
      # OP_READ, with or without OP_WRITE.
      when: { has session: 'true', readyOps: ['1', '5'] }
      marks:
        - at: 439 disableSelectable
          lines: 2
          note: The selector ignores this socket until the worker is done. Only one worker at a time reads a connection,
            so its requests stay in order.
        - { at: 442 schedule, note: 'By default, the pool has two threads for each core.' }
    ours: null
    difference: Node.js's event loop does the selecting, and calls Zoowalk with the bytes that it has read.

  - on: zoo1
    caption: The worker has read the frame's length, and now reads exactly that many bytes to get one complete request.
    apache:
      at: NIOServerCnxn.doIO
      calls: NIOServerCnxn.readRequest
      thread: NIO worker
      via: { kind: queue, name: workerPool, fromThread: selector }
      show: { payload bytes: incomingBuffer.limit }
      marks:
        - { at: 336 read, note: 'Between frames, `incomingBuffer` is the four-byte `lenBuffer`.' }
        - { at: 352 readLength, note: 'Checks the length, and allocates an `incomingBuffer` of that size.' }
        - at: 359 readPayload
          values: [payload bytes]
          note: Fills that buffer, decodes the header, and calls `processPacket`.
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.data
      calls: readFrame
      show: { has session: this.session !== null, payload bytes: chunk.length - 4 }
      when: { has session: 'true' }
    difference: Zoowalk has no worker pool, and parses every frame of a chunk on the event loop.

  - on: zoo1
    caption: The request now counts as outstanding, which is how the server knows when to stop reading more.
    apache:
      at: ZooKeeperServer.processPacket
      thread: NIO worker
      show: { op: h.type, xid: h.xid }
      when: { op: create }
      marks:
        - at: 1696 incrOutstandingAndCheckThrottle
          note: Stops reading from this connection if the server has more than `globalOutstandingLimit` requests in
            progress. TCP then slows the client down.
        - { at: 1755 submitRequest, note: 'Queues the request for the throttler thread.' }
      folds: [{ at: 1748 length, lines: 7 }]
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.submit
      calls: throttler.submit
      show: { op: opcode, xid: xid }
      when: { op: create }
      marks:
        - { at: throttler.submit, note: 'If the server is at its limit, the connection then stops reading.' }
      folds: [{ at: cnxn.beginReply, lines: 4 }]

  - on: zoo1
    caption: The throttler admits the request to the chain of processors, provided that its session is still open.
    apache:
      at: ZooKeeperServer.submitRequestNow
      calls: PrepRequestProcessor.processRequest
      thread: throttler
      via: { kind: queue, name: submittedRequests, fromThread: NIO worker }
      show: { op: si.type, xid: si.cxid }
      when: { op: create }
      marks:
        - { at: 1262 touch, note: "Restarts the session's timeout, or throws if the session has ended." }
        - { at: 1266 firstProcessor, note: 'Only adds the request to the queue of the prep thread.' }
      folds: [{ at: 1243 firstProcessor, lines: 18 }]
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.submit
      calls: prep.process
      show: { op: operation.opcode, xid: request.xid }
      when: { op: create }
    difference: Zoowalk queues a request only when the server is at its limit, so here this is a plain call.

  - on: zoo1
    caption: One thread turns every write into a transaction with the next zxid, which fixes their order.
    apache:
      at: PrepRequestProcessor.pRequestHelper
      calls: PrepRequestProcessor.pRequest2Txn
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: throttler }
      show: { op: request.type, next zxid: zks.hzxid }
      when: { op: create }
      marks:
        - at: 775 getNextZxid
          note: '`getNextZxid` has just incremented the counter `hzxid`. `pRequest2Txn` validates the write and builds
            the transaction, but does not change the tree.'
    ours:
      file: 12-request-processors/prep-request-processor.ts
      at: PrepRequestProcessor.process
      calls: changes.decide
      show: { op: request.operation.opcode, next zxid: txnZxid }
      when: { op: create }
      marks: [{ at: const txnZxid }]
      folds: [{ at: // The checksum, lines: 8 }]
    difference: Validation never blocks, so Zoowalk does it in the call that read the request.

  - on: zoo1
    caption: The sync thread appends the transaction to a buffer of the log, where it is not durable yet.
    apache:
      at: SyncRequestProcessor.run
      calls: ZKDatabase.append
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { zxid: si.zxid }
      when: { zxid: '0x2' }
      marks:
        - at: 166 poll
          lines: 4
          note: The fsync comes when the queue is empty, so the writes that are waiting share one. This is group commit.
        - { at: 181 append }
        - { at: 215 toFlush, note: 'The request waits in this batch for the fsync.' }
      folds: [{ at: 173 REQUEST_OF_DEATH, lines: 8 }]
    ours:
      file: 12-request-processors/sync-request-processor.ts
      at: SyncRequestProcessor.appendNextBatch
      calls: append
      show: { zxid: 'batch[0].txn.header.zxid' }
      when: { zxid: '0x2' }
    difference: Zoowalk queues here too, but empties the queue at the end of the same turn of the event loop.

  - on: zoo1
    caption: No other write is waiting, so the thread fsyncs a batch of one while the tree is still unchanged.
    apache:
      at: SyncRequestProcessor.flush
      calls: ZKDatabase.commit
      thread: sync
      show: { tree's zxid: zks.zkDb.dataTree.lastProcessedZxid }
      marks:
        - { at: 235 commit, note: 'Writes the buffer to the log file, and blocks until the fsync returns.' }
        - { at: 245 nextProcessor, note: 'Only then does each request of the batch go to the final processor.' }
      folds: [{ at: 228 toFlush, lines: 7 }, { at: 243 latency, lines: 2 }, { at: 247 Flushable, lines: 3 }]
    ours:
      file: 32-storage/txn-log.ts
      at: TxnLog.writePending
      calls: file.write
      marks:
        - { at: return file;, note: 'The caller then fsyncs this file.' }

  - on: zoo1
    caption: The transaction is durable, so the same thread may now apply it to the tree and queue the reply.
    apache:
      at: FinalRequestProcessor.processRequest
      calls: FinalRequestProcessor.applyRequest
      thread: sync
      show: { op: request.type, zxid: request.zxid }
      when: { zxid: '0x2' }
      marks:
        - { at: 158 applyRequest, note: 'Creates the znode. From here on, reads can see it.' }
        - { at: 594 sendResponse, note: "Serializes the reply into the connection's queue, `outgoingBuffers`." }
      folds: [{ at: 160 cnxn, lines: 427 }]
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.process
      show: { op: request.operation.opcode, zxid: request.txn.header.zxid }
      when: { zxid: '0x2' }
      marks:
        - { at: this.apply, note: '`apply` changes the tree, and `completeWrite` queues the reply.' }

  - on: zoo1
    caption: A worker writes the reply to the socket, so the sync thread never waits for a slow client.
    apache:
      at: NIOServerCnxn.handleWrite
      reads: NIOServerCnxn.sock
      thread: NIO worker
      via: { kind: queue, name: outgoingBuffers, fromThread: sync }
      show: { bytes: directBuffer.limit }
      marks:
        - { at: 262 outgoingBuffers, note: 'Copies the queued replies into one buffer, for one system call.' }
        - { at: 291 write, note: 'Never blocks. What the socket does not accept stays in the queue for later.' }
      folds:
        - { at: 228 outgoingBuffers, lines: 10 }
        - { at: 263 remaining, lines: 16 }
        - { at: 280 position, lines: 4 }
        - { at: 293 bb, lines: 22 }
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.flush
      calls: output.flush
    difference: Zoowalk has no workers, and writes the replies on its only thread at the end of each batch.
