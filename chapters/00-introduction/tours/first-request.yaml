# The steps of traces/scenarios/first-request.ts. traces/README.md explains the fields.
title: One request from client to server
setting: A client has created `/payout` on the single server `zoo1`. It now runs `create -e /payout/leader w1`.
steps:
  - on: client
    caption: The application tries to become the leader by creating a znode, and the library submits a request.
    apache:
      at: ZooKeeper.create
      calls: ClientCnxn.submitRequest
      thread: main
      show: { path: request.path, data: request.data }
      marks:
        - at: 1343 submitRequest
          note: "`cnxn` is the client's connection, and `h` the request's header. The call blocks until the reply
            arrives."
        - { at: 1344 getErr, lines: 2, note: 'A worker that loses the election gets its `NodeExists` here.' }
      folds: [{ at: 1347 chrootPath, lines: 5 }]
    ours:
      file: 10-client-cnxn/zookeeper.ts
      at: ZooKeeper.create
      calls: submitCreate
      show: { path: path, data: data }

  - on: client
    caption: "The application's thread does not touch the network: it only adds the request to a queue."
    apache:
      at: ClientCnxn.queuePacket
      reads: ClientCnxn.outgoingQueue
      thread: main
      show: { op: packet.requestHeader.type }
      when: { op: create }
      marks:
        - at: 1685 outgoingQueue
          note: A packet holds a request and, later, its reply. All of the application's threads share this queue.
        - { at: 1688 packetAdded, note: 'Wakes the `SendThread`. The caller then waits on the packet until step 11.' }
    ours:
      file: 10-client-cnxn/client-cnxn.ts
      at: ClientCnxn.submit
      show: { op: request.type }
      marks:
        - { at: this.admit, note: 'Queues the packet, and sends it if the client is connected.' }
    difference: Zoowalk's client returns a promise instead of blocking.

  - on: client
    caption: A second thread serializes and sends the request, with a number, the xid, by which it will recognize the
      reply.
    apache:
      at: ClientCnxnSocketNIO.doIO
      calls: Packet.createBB
      thread: SendThread
      via: { kind: queue, name: outgoingQueue, fromThread: main }
      show: { op: p.requestHeader.type, xid: p.requestHeader.xid }
      when: { op: create }
      marks:
        - { at: 106 outgoingQueue }
        - { at: 115 setXid }
        - { at: 117 createBB, note: 'Turns the request into bytes, in the buffer `bb`.' }
        - { at: 119 write, note: 'Once it is sent, the packet moves to `pendingQueue` to await its reply.' }
      folds: [{ at: 69 sock, lines: 36 }, { at: 109 updateLastSend, lines: 2 }, { at: 120 hasRemaining, lines: 11 }]
    ours:
      file: 10-client-cnxn/outstanding-requests.ts
      at: OutstandingRequests.transmit
      calls: socket.send
      show: { op: packet.request.type, xid: packet.xid }
      when: { op: create }
    difference: Zoowalk's client has only one thread, so it sends the request within the application's own call.

  - on: zoo1
    caption: The server has read the message's length first, so it knows when the whole request has arrived.
    apache:
      at: NIOServerCnxn.doIO
      calls: NIOServerCnxn.readPayload
      thread: NIO worker
      via: { kind: message, name: request, fromProcess: client, fromThread: SendThread }
      show: { length: incomingBuffer.capacity }
      when: { length: '63' }
      marks:
        - { at: 352 readLength, note: 'The first four bytes are the length. This allocates a buffer of that size.' }
        - at: 359 readPayload
          note: Fills the buffer. The complete message becomes a `Request`, which is queued for the throttler.
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.readFrame
      calls: server.submit
      show: { length: end - start }
      when: { length: '63' }
      marks:
        - { at: this.parser.frame, note: 'A frame is one complete message, which the parser found by its length.' }

  - on: zoo1
    caption: The throttler can hold requests back to protect a busy server, but this one passes at once.
    apache:
      at: RequestThrottler.run
      calls: ZooKeeperServer.submitRequestNow
      thread: throttler
      via: { kind: queue, name: submittedRequests, fromThread: NIO worker }
      show: { op: request.type, xid: request.cxid }
      when: { op: create }
      marks:
        - { at: 147 submittedRequests, note: 'Blocks until an NIO worker has queued a request.' }
        - { at: 157 maxRequests, note: 'Off by default. With a limit, the thread waits here while the server is full.' }
        - { at: 188 submitRequestNow, note: '`zks` is the server. It queues the request for the prep thread.' }
      folds:
        - { at: 143 killed, lines: 3 }
        - { at: 148 requestOfDeath, lines: 7 }
        - { at: 158 killed, lines: 13 }
        - { at: 179 isStale, lines: 9 }
        - { at: 194 dropped, lines: 2 }
    ours:
      file: 12-request-processors/throttling/request-throttler.ts
      at: RequestThrottler.submit
      calls: dependencies.admit
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: create }
    difference: Zoowalk's server has only one thread, so where Apache's has a queue, it usually has a plain call.

  - on: zoo1
    caption: A single thread checks all writes, one at a time, which is why only one of `w1`, `w2` and `w3` can create
      this znode.
    apache:
      at: PrepRequestProcessor.pRequest2TxnCreate
      calls: PrepRequestProcessor.getRecordForPath
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: throttler }
      show: { path: path, parent's children: parentRecord.childCount }
      # An earlier call looks up the parent.
      when: { parent's children: '0' }
      marks:
        - at: 674 getRecordForPath
          lines: 2
          note: The election is decided here. The lookup also finds znodes that have been accepted but are not in the
            tree yet.
        - { at: 691 CreateTxn, note: 'This path is free, so the request becomes a transaction.' }
    ours:
      file: 12-request-processors/operations/create.ts
      at: prepareCreate
      calls: changes.find
      show: { path: path, parent's children: parent.childCount }
      marks: [{ at: newRecord }]
      folds: [{ at: const requestedPath, lines: 6 }, { at: state.tree.kind, lines: 7 }]
    difference: Zoowalk handles one request at a time anyway, so it needs no queue here.

  - on: zoo1
    caption: The transaction has its own number, the zxid, and is appended to the log before it takes effect.
    apache:
      at: SyncRequestProcessor.run
      calls: ZKDatabase.append
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { op: si.hdr.type, zxid: si.hdr.zxid }
      when: { op: create }
      marks:
        - { at: 166 queuedRequests }
        - { at: 169 flush, note: 'When the queue is empty, one fsync covers all the requests in `toFlush`.' }
        - { at: 181 append, note: '`si` is the request. Its transaction is only in a buffer so far, not on disk.' }
        - { at: 215 toFlush, note: 'The request waits here for the fsync.' }
      folds: [{ at: 173 REQUEST_OF_DEATH, lines: 8 }]
    ours:
      file: 12-request-processors/sync-request-processor.ts
      at: SyncRequestProcessor.appendNextBatch
      calls: dependencies.append
      show: { op: 'batch[0].txn.header.type', zxid: 'batch[0].txn.header.zxid' }
      when: { op: create }
    difference: 'Zoowalk has no sync thread: it collects the writes of one turn of the event loop, and logs them
      together.'

  - on: zoo1
    caption: The fsync forces the log to disk, so that the transaction will survive a power failure.
    apache:
      at: FileTxnLog.commit
      calls: FileChannelImpl.force
      thread: sync
      show: { zxid: lastZxidSeen }
      marks:
        - { at: 396 flush, note: 'Hands the bytes to the operating system, which may keep them in memory.' }
        - { at: 411 force, note: "Java's name for fsync. It returns when the disk has the data." }
      folds:
        - { at: 397 filePosition, lines: 7 }
        - { at: 413 syncElapsedMS, lines: 15 }
        - { at: 430 streamsToFlush, lines: 13 }
    ours:
      file: 12-request-processors/sync-request-processor.ts
      at: SyncRequestProcessor.flushAsync
      calls: log.commit
      show: { zxid: 'batch[0].txn.header.zxid' }
      marks:
        - { at: this.onFlushed, note: 'The fsync runs in the background, and the requests continue here.' }

  - on: zoo1
    caption: Only now does the tree change, so no client can read a znode that a crash could still undo.
    apache:
      at: DataTree.createNode
      calls: NodeHashMapImpl.put
      thread: sync
      show: { path: path, data: child.data }
      marks:
        - { at: 479 DataNode, lines: 2, note: 'A `DataNode` is a znode. Its parent keeps only its name.' }
        - { at: 483 put, note: '`nodes` maps each path to its znode. From here on, a read finds the new leader.' }
      folds:
        - { at: 434 lastSlash, lines: 9 }
        - { at: 444 parentAcl, lines: 35 }
        - { at: 484 ephemeralType, lines: 14 }
        - { at: 499 check, lines: 23 }
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.createNode
      calls: this.insert
      show: { path: path, data: node.data }
      marks: [{ at: new DataNode }]
      folds: [{ at: // The parent comes first, lines: 9 }]
    question:
      text: This znode is ephemeral, so it must disappear if the client dies. What does the tree store with it to make
        that possible?
      print: ephemeralOwner
      answer: The ID of the client's session, here in decimal and different in every run. It stores nothing about the
        connection or the machine, so the znode survives a reconnect, and is deleted when that session ends.

  - on: zoo1
    caption: The server replies with the result, and repeats the request's xid so that the client can match the two.
    apache:
      at: FinalRequestProcessor.processRequest
      calls: ServerCnxn.sendResponse
      thread: sync
      show: { op: request.type, xid: request.cxid, zxid: hdr.zxid, error: hdr.err }
      when: { op: create, error: OK }
      marks:
        - { at: 158 applyRequest }
        - { at: 588 ReplyHeader, note: "`cxid` is the server's name for the client's xid." }
        - { at: 594 sendResponse, note: 'Queues the reply for an NIO worker, which writes it to the socket.' }
      folds: [{ at: 160 cnxn, lines: 427 }]
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.reply
      calls: requester.endReply
      show: { xid: request.xid, zxid: this.state.tree.lastProcessedZxid, error: result.error }
      when: { xid: '3' }
      marks: [{ at: beginReply }]
      folds: [{ at: === 'begins', lines: 10 }]

  - on: client
    caption: The reply wakes the application's thread, which now knows that its znode exists and is on disk.
    apache:
      at: SendThread.readResponse
      calls: ClientCnxn.finishPacket
      thread: SendThread
      via: { kind: message, name: reply, fromProcess: zoo1, fromThread: NIO worker }
      show: { xid: replyHdr.xid, zxid: replyHdr.zxid, error: replyHdr.err }
      when: { xid: '3' }
      marks:
        - { at: 938 pendingQueue, note: 'Replies arrive in order, so this is the packet that step 3 sent.' }
        - { at: 965 finishPacket, note: 'Wakes the thread that waits on the packet. Its call of `create` returns.' }
      folds: [{ at: 887 getXid, lines: 45 }, { at: 935 size, lines: 3 }]
    ours:
      file: 10-client-cnxn/outstanding-requests.ts
      at: OutstandingRequests.receive
      calls: deliveries.settle
      show: { xid: header.xid, zxid: header.zxid, error: header.err }
      when: { xid: '3' }
      marks:
        - { at: sent.peek }
        - { at: deliveries.settle, note: 'Resolves the promise from step 2.' }
      folds: [{ at: packet?.xid, lines: 8 }]
