# The steps of traces/scenarios/read.ts. traces/README.md explains the fields.
title: A read, from the socket to the reply
setting: A new client connects to a standalone server and runs `get /payout/config`.
steps:
  - on: zoo1
    caption: The client's address is within its limit of connections, so the socket is assigned to a selector thread.
    apache:
      at: AcceptThread.doAccept
      calls: SelectorThread.addAcceptedConnection
      thread: accept
      show: { connections: cnxncount, limit: this$0.maxClientCnxns }
      marks:
        - at: 268 maxClientCnxns
          values: [limit]
          note: Over the limit, the socket is closed before a byte is read or sent.
        - { at: 281 addAcceptedConnection, note: 'The selectors take turns, and each keeps a socket until it closes.' }
      folds: [{ at: 261 accepted, lines: 4 }, { at: 276 Round, lines: 4 }, { at: 282 IOException, lines: 2 }]
    ours:
      file: 07-standalone-startup/server-cnxn-factory.ts
      at: ServerCnxnFactory.accept
      calls: cnxns.set
      show: { connections: hostCount, limit: maxClientCnxns }
      marks: [{ at: isLimitReached(maxClientCnxns }]

  - on: zoo1
    caption: 'The first frame has no opcode: the server treats it as a `ConnectRequest` only because it comes first.'
    apache:
      at: NIOServerCnxn.readPayload
      calls: ProtocolManager.deserializeConnectRequest
      thread: NIO worker
      via: { kind: message, name: ConnectRequest, fromProcess: client, fromThread: SendThread }
      show: { length: incomingBuffer.capacity, initialized: initialized }
      marks:
        - { at: 191 initialized, note: 'False only until the first frame has been read.' }
        - { at: 192 readConnectRequest, note: 'Decodes the handshake, asks for a session, and sets the flag.' }
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.readFrame
      calls: handleConnectRequest
      show: { length: end - start }
      when: { length: '45' }
      marks: [{ at: 'this.session === null' }]

  - on: client
    caption: After the handshake, every request starts with an xid and an opcode.
    apache:
      at: Packet.createBB
      calls: RequestHeader.serialize
      thread: SendThread
      via: { kind: queue, name: outgoingQueue, fromThread: main }
      show: { op: requestHeader.type, xid: requestHeader.xid }
      when: { op: getData }
      marks:
        - at: 313 serialize
          note: The xid will identify the reply, and the opcode says which record follows. Only the handshake has no
            header.
        - { at: 318 serialize, note: 'For `getData`, the record is the path and the watch flag.' }
    ours:
      file: 10-client-cnxn/requests/client-request.ts
      at: Packet.writeFrame
      calls: archive.writeInt
      show: { op: this.request.type, xid: this.xid }
      when: { op: getData }
      marks: [{ at: writeInt(this.xid), lines: 2 }]
    difference: Zoowalk's client has only one thread, so it sends the request within the application's own call.

  - on: zoo1
    caption: The selector hands the socket to a worker and ignores it meanwhile, which keeps its frames in order.
    apache:
      at: SelectorThread.handleIO
      calls: WorkerService.schedule
      thread: selector
      via: { kind: message, name: request, fromProcess: client, fromThread: SendThread }
      show: { session: cnxn.sessionId }
      marks:
        - at: 439 disableSelectable
          lines: 2
          note: Otherwise the unread bytes would be reported again, and a second worker would read the same socket.
        - { at: 442 schedule, note: 'Any worker may take it. When it is done, it asks the selector to resume.' }
    ours: null
    difference: The Node.js event loop waits for the sockets, and calls Zoowalk with the bytes that it has read.

  - on: zoo1
    caption: TCP does not mark where a message ends, so the worker first reads only the four bytes of the length.
    apache:
      at: NIOServerCnxn.doIO
      reads: NIOServerCnxn.incomingBuffer
      thread: NIO worker
      via: { kind: queue, name: workerPool, fromThread: selector }
      show: { bytes: incomingBuffer.capacity }
      marks:
        - at: 336 incomingBuffer
          note: "`incomingBuffer` is the parser's state. It points either to the four-byte `lenBuffer` or to a buffer
            for the payload."
        - { at: 348 remaining, note: 'Even four bytes can arrive in pieces. The worker never waits for the rest.' }
        - { at: 352 readLength }
      folds: [{ at: 330 isSocketOpen, lines: 5 }, { at: 337 rc, lines: 11 }]
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.data
      calls: parser.push
      show: { bytes: chunk.length }
      marks: [{ at: parser.next }]
    difference: Zoowalk receives everything that has arrived as one chunk, and finds the frames in it.

  - on: zoo1
    caption: The length is within the limit, so the server allocates a buffer of exactly that size.
    apache:
      at: NIOServerCnxn.readLength
      writes: NIOServerCnxn.incomingBuffer
      thread: NIO worker
      show: { length: len }
      when: { length: '27' }
      marks:
        - { at: 562 checkFourLetterWord, note: 'Before the handshake, the four bytes may be a command such as `srvr`.' }
        - { at: 565 maxBuffer, lines: 2 }
        - { at: 576 allocate, note: 'The request will pass from thread to thread, so it needs memory of its own.' }
    ours:
      file: 06-network-protocol/framing.ts
      at: FrameParser.next
      calls: FrameLengthError
      show: { length: lengthBytes }
      when: { length: '27' }
    difference: Zoowalk needs no buffer for a frame that arrives whole, because it decodes it from the received chunk.

  - on: zoo1
    caption: The buffer is full, so the frame is complete and its header can be decoded.
    apache:
      at: NIOServerCnxn.readPayload
      calls: NIOServerCnxn.readRequest
      thread: NIO worker
      show: { length: incomingBuffer.capacity, initialized: initialized }
      when: { length: '27' }
      marks:
        - { at: 188 remaining, note: 'If bytes were missing, a later worker would continue with the same buffer.' }
        - { at: 194 readRequest, note: 'Decodes the xid and the opcode, and leaves the record as bytes.' }
        - { at: 197 lenBuffer, note: 'The next four bytes are a length again.' }
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.readFrame
      calls: RequestHeader.read
      show: { length: end - start }
      when: { length: '27' }

  - on: zoo1
    caption: The frame contains no session ID, so the server takes the session from the connection.
    apache:
      at: ZooKeeperServer.processPacket
      calls: Request.<init>
      thread: NIO worker
      show: { op: h.type, xid: h.xid, session: cnxn.sessionId }
      when: { op: getData }
      marks:
        - { at: 1698 auth, note: 'Authentication packets are handled here, and never become requests.' }
        - at: 1747 getSessionId
          note: The handshake bound the session to `cnxn`. The header `h` supplies the rest.
        - { at: 1755 submitRequest, note: 'Queues the request for the throttler.' }
      folds:
        - { at: 1687 outstanding, lines: 10 }
        - { at: 1699 LOG, lines: 40 }
        - { at: 1743 Authentication, lines: 2 }
        - { at: 1748 length, lines: 7 }
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.submit
      show: { op: opcode, xid: xid, session: session.id }
      when: { op: getData }

  - on: zoo1
    caption: The server knows this opcode, so the request goes to the request processors.
    apache:
      at: ZooKeeperServer.submitRequestNow
      calls: PrepRequestProcessor.processRequest
      thread: throttler
      via: { kind: queue, name: submittedRequests, fromThread: NIO worker }
      show: { op: si.type, xid: si.cxid }
      when: { op: getData }
      marks:
        - { at: 1263 isValid, note: '`si` is the request, and its `type` is the opcode.' }
        - { at: 1266 firstProcessor }
        - at: 1274 UnimplementedRequestProcessor
          note: Replies at once and closes the connection. That reply can overtake those to earlier requests.
      folds: [{ at: 1243 firstProcessor, lines: 18 }]
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.submit
      calls: throttler.submit
      show: { op: request.operation.opcode, xid: request.xid }
      when: { op: getData }
      marks:
        - { at: 'request === null', note: 'Null means that the opcode is unknown.' }
    difference: Zoowalk queues a request only when the server is at its limit, so here this is a plain call.

  - on: zoo1
    caption: The read has passed through the same queues as a write, and only now is its record decoded and executed.
    apache:
      at: FinalRequestProcessor.processRequest
      calls: FinalRequestProcessor.handleGetDataRequest
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { op: request.type, path: path }
      marks:
        - { at: 385 readRequestRecord, note: 'The opcode selected this case, and with it the class of the record.' }
        - at: 387 handleGetDataRequest
          note: "Reads the tree, and returns the reply's record: the data and the Stat."
        - { at: 588 ReplyHeader, note: "The request's xid, the last zxid that the tree applied, and the error code." }
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.executeRead
      calls: operation.writeReply
      show: { op: operation.opcode, path: record.path }
      when: { op: getData }
      marks: [{ at: requester.beginReply }, { at: requester.endReply }]
      folds: [{ at: inProcess.onFinished, lines: 12 }, { at: stats.reads++, lines: 5 }]
    difference: Zoowalk executes a read at once, unless an earlier request on the same connection is unfinished.
    question:
      text: The record has now been decoded. Does the request still hold any of the raw bytes, and how many?
      print: request.request.request.capacity
      answer: "Yes, 19 bytes: the frame's 27 without the header's 8. Every request keeps its body in this form, which
        lets a follower forward a write to the leader without encoding it again."

  - on: zoo1
    caption: A read has no zxid of its own, so the reply's header carries the last one that the server applied.
    apache:
      at: ServerCnxn.serialize
      calls: ServerCnxn.serializeRecord
      thread: sync
      show: { xid: h.xid, zxid: h.zxid }
      when: { xid: '1' }
      marks:
        - { at: 198 serializeRecord, note: 'The zxid tells the client how recent the state is that it has seen.' }
        - { at: 225 cache, note: 'The header differs for each reply, but readers of one znode can share the body.' }
        - { at: 250 lengthBuffer, lines: 2, note: "The caller adds these buffers and the body's to `outgoingBuffers`." }
    ours:
      file: 07-standalone-startup/connection/cnxn-output.ts
      at: CnxnOutput.endReply
      calls: this.endFrame
      show: { length: archive.position - frameStart - 4, zxid: zxid }
      when: { length: '97' }
      marks: [{ at: patchLong }]
    difference: Zoowalk writes the reply directly into the connection's one output buffer, and backpatches its length.

  - on: zoo1
    caption: A worker gathers the length, the header and the record into one write, which saves system calls.
    apache:
      at: NIOServerCnxn.handleWrite
      # At the system call, since a worker that has already entered the method may still pick up new buffers.
      calls: SocketChannelImpl.write
      thread: NIO worker
      via: { kind: queue, name: outgoingBuffers, fromThread: sync }
      show: { bytes: directBuffer.limit, session: sessionId }
      marks:
        - { at: 262 outgoingBuffers, note: 'Under load, the queue holds several replies, which then leave together.' }
        - { at: 279 put }
        - at: 291 write
          note: The socket may accept only a part. The rest stays queued until it is writable again.
      folds:
        - { at: 228 isEmpty, lines: 10 }
        - { at: 263 remaining, lines: 16 }
        - { at: 280 position, lines: 4 }
        - { at: 293 bb, lines: 22 }
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.flush
      calls: output.flush
      show: { bytes: this.output.archive.position, session: this.session.id }
    difference: Zoowalk writes to the socket on the same thread, once it has handled the current batch of requests.

  - on: client
    caption: Replies arrive in the order of their requests, so the xid only confirms that this one answers the oldest.
    apache:
      at: SendThread.readResponse
      calls: RequestHeader.getXid
      thread: SendThread
      via: { kind: message, name: reply, fromProcess: zoo1, fromThread: NIO worker }
      show: { request's xid: packet.requestHeader.xid, xid: replyHdr.xid }
      when: { xid: '1' }
      marks:
        - { at: 887 getXid, note: 'Pings, authentication and watch events have reserved xids, and end here.' }
        - { at: 938 pendingQueue, note: 'The oldest request. The client never searches for an xid.' }
        - { at: 945 getXid, note: 'A mismatch is a protocol error, and the client drops the connection.' }
      folds:
        - { at: 888 PING_XID, lines: 33 }
        - { at: 923 SASL, lines: 9 }
        - { at: 935 size, lines: 3 }
        - { at: 941 Since }
        - { at: 946 setErr, lines: 5 }
        - { at: 953 setXid, lines: 11 }
    ours:
      file: 10-client-cnxn/outstanding-requests.ts
      at: OutstandingRequests.receive
      before: packet?.xid
      show: { request's xid: packet.xid, xid: header.xid }
      when: { xid: '1' }
      marks: [{ at: sent.peek }]
