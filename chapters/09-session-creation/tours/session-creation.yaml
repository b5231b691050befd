# The steps of traces/scenarios/session-creation.ts. traces/README.md explains the fields.
title: A client opens a session
setting: A standalone server allows session timeouts of up to one day. A new client asks for two days.
steps:
  - on: client
    caption: The client starts its connection with a ConnectRequest, in which session ID 0 asks for a new session.
    apache:
      at: SendThread.primeConnection
      calls: ConnectRequest.<init>
      thread: SendThread
      show: { session: sessId, sessionTimeout: this$0.sessionTimeout }
      marks:
        - { at: 1012 ConnectRequest, note: 'The first argument is the version of the protocol.' }
        - at: 1092 addFirst
          note: It goes ahead of any request that the application has already queued. The first `null` means "no
            header".
      folds: [{ at: 1013 backwards, lines: 79 }]
    ours:
      file: 10-client-cnxn/client-cnxn.ts
      at: ClientCnxn.sendConnectRequest
      calls: send
      show: { session: request.sessionId, timeout: request.timeOut }
      marks: [{ at: NO_SESSION }]

  - on: zoo1
    caption: The handshake has no header or opcode, so the server recognizes it only because it is the first frame.
    apache:
      at: NIOServerCnxn.readPayload
      calls: NIOServerCnxn.readConnectRequest
      thread: NIO worker
      via: { kind: message, name: ConnectRequest, fromProcess: client, fromThread: SendThread }
      show: { initialized: initialized }
      marks:
        - { at: 191 initialized }
        - { at: 444 processConnectRequest, lines: 2, note: 'Every later frame is an ordinary request.' }
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.readFrame
      calls: handleConnectRequest
      show: { session: this.session }
      marks: [{ at: 'this.session === null' }]
      folds: [{ at: const isAnswered, lines: 4 }]

  - on: zoo1
    caption: The connection throttle is checked first, but its default capacity of 0 turns it off and admits every
      client.
    apache:
      at: BlueThrottle.checkLimit
      thread: NIO worker
      show: { capacity: maxTokens }
      marks:
        - { at: 318 synchronized, note: 'All the NIO workers share one token bucket.' }
        - { at: 320 maxTokens, lines: 2 }
        - { at: 345 tokens, lines: 2, note: 'With the throttle on, an empty bucket gets the client disconnected.' }
      folds: [{ at: 324 now, lines: 20 }]
    ours:
      file: 09-session-creation/connection-throttle.ts
      at: ConnectionThrottle.checkLimit
      show: { capacity: this.maxTokens }

  - on: zoo1
    caption: The server lowers the timeout to its maximum, and stops reading requests until the session exists.
    apache:
      at: ZooKeeperServer.processConnectRequest
      calls: ServerCnxn.disableRecv
      thread: NIO worker
      show: { requested timeout: request.timeOut, timeout: sessionTimeout }
      marks:
        - { at: 1525 maxSessionTimeout, lines: 2, note: 'Two days become one, and the client gets no error.' }
        - { at: 1531 disableRecv, note: 'A request sent right after the handshake stays unread until step 9.' }
        - { at: 1533 createSession }
      folds: [{ at: 1473 sessionId, lines: 45 }, { at: 1519 passwd, lines: 5 }]
    ours:
      file: 09-session-creation/session-handshake.ts
      at: decideHandshake
      calls: negotiatedTimeoutMs
      show: { requested timeout: request.timeOut, maximum timeout: server.maxSessionTimeoutMs }
      marks:
        - { at: "kind: 'new'", note: 'The connection stopped reading before this call.' }
      folds: [{ at: // Without a quorum, lines: 6 }, { at: const session, lines: 5 }]
    question:
      text: A new client has no password yet. How many bytes of password does its ConnectRequest contain?
      print: request.passwd.length
      answer: 16, all of them zero. Apache's client always sends its password buffer, which the first response replaces.
        The server tells a new client from a returning one by the session ID alone.

  - on: zoo1
    caption: The session takes the next ID from a local counter, and its timeout starts before anything is logged.
    apache:
      at: SessionTrackerImpl.createSession
      calls: SessionTrackerImpl.trackSession
      thread: NIO worker
      show: { session: sessionId, timeout: sessionTimeout }
      marks:
        - { at: 100 nextSid, lines: 2, note: 'At startup, the counter was seeded with the time and the server ID.' }
        - { at: 262 getAndIncrement, note: 'Atomic, because several workers can create sessions at once.' }
        - { at: 263 trackSession, note: 'Schedules the expiry, in memory only.' }
      folds: [{ at: 102 CONTAINER_EPHEMERAL_OWNER, lines: 3 }]
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.newSession
      show: { timeout: timeoutMs }

  - on: zoo1
    caption: A session has to survive a restart, so the server submits a write on the client's behalf.
    apache:
      at: ZooKeeperServer.createSession
      calls: ZooKeeperServer.submitRequest
      thread: NIO worker
      show: { op: si.type, session: sessionId }
      marks:
        - { at: 1099 createSession, note: 'The request keeps the connection, `cnxn`, for the response in step 9.' }
        - { at: 1100 submitRequest, note: 'Only queues the request. The client has no response yet.' }
      folds: [{ at: 1090 passwd, lines: 4 }, { at: 1095 Random, lines: 2 }]
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.createSession
      calls: throttler.submit
      show: { session: session.id }

  - on: zoo1
    isDetail: true
    caption: From here on, `createSession` takes the same path as any other write.
    apache:
      at: ZooKeeperServer.submitRequestNow
      calls: PrepRequestProcessor.processRequest
      thread: throttler
      via: { kind: queue, name: submittedRequests, fromThread: NIO worker }
      show: { op: si.type }
      when: { op: createSession }
      marks:
        - { at: 1266 firstProcessor, note: 'Adds the request to the queue of the prep thread.' }
      folds: [{ at: 1243 firstProcessor, lines: 18 }]
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.submitRequestNow
      calls: chain.submit
      show: { op: request.operation.opcode }
      when: { op: createSession }
    difference: Zoowalk queues a request only when the server is at its limit, so here this is a plain call.

  - on: zoo1
    caption: The new session gets a zxid, and its transaction holds the timeout but not the password.
    apache:
      at: PrepRequestProcessor.pRequest2Txn
      calls: Request.setTxn
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: throttler }
      show: { zxid: zxid, timeout: createSessionTxn.timeOut }
      marks:
        - { at: 317 setHdr, lines: 2, note: 'The session ID and the zxid go into the header.' }
        - at: 568 setTxn
          note: The timeout is the only field of this record. Any server can compute the password from the ID.
    ours:
      file: 12-request-processors/prep-request-processor.ts
      at: PrepRequestProcessor.process
      calls: decide
      show: { op: request.operation.opcode, zxid: txnZxid }
      marks:
        - { at: changes.decide, note: 'For `createSession`, the body is just the timeout.' }
      folds: [{ at: // The checksum, lines: 8 }]
    difference: Zoowalk has no prep thread, because its event loop already puts all requests in one order.

  - on: zoo1
    caption: The transaction is durable, so the session joins the table that goes into snapshots.
    apache:
      at: SessionTrackerImpl.commitSession
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { session: id, timeout: sessionTimeout }
      marks:
        - at: 301 sessionsWithTimeout
          note: The sync thread gets here after its fsync. The map belongs to the database, so unlike the entry of step
            5, this one is saved with the tree.
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.apply
      calls: database.apply
      show: { session: transaction.header.clientId, timeout: transaction.body.record.timeOut }
      marks:
        - { at: database.apply, note: "Adds the session to the database's `sessionTimeoutsMs`." }
      folds: [{ at: OpCode.closeSession, lines: 2 }]
    difference: Zoowalk has no sync thread, and continues on its event loop once the fsync is done.

  - on: zoo1
    caption: Only now does the server respond, with a password that it derives from the session ID.
    apache:
      at: ZooKeeperServer.finishSessionInit
      calls: NIOServerCnxn.sendBuffer
      thread: sync
      show: { valid: valid, session: rsp.sessionId }
      marks:
        - { at: 1157 generatePasswd }
        - { at: 1166 sendBuffer, note: 'Queues the response. With `valid` false, it would report an expiry.' }
        - { at: 1174 enableRecv, note: 'Resumes the reading that step 4 stopped.' }
      folds: [{ at: 1159 baos, lines: 7 }]
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.finishSessionInit
      calls: writeConnectResponse
      show: { session: session.id }
      marks:
        - { at: isAwaitingHandshake, note: 'The connection may read frames again.' }

  - on: zoo1
    isDetail: true
    caption: A worker writes the response to the socket, so that a slow client cannot block the sync thread.
    apache:
      at: NIOServerCnxn.handleWrite
      reads: NIOServerCnxn.sock
      thread: NIO worker
      via: { kind: queue, name: outgoingBuffers, fromThread: sync }
      show: { bytes: directBuffer.limit }
      marks:
        - { at: 262 outgoingBuffers, note: 'Copies the response from the queue that step 9 filled.' }
      folds:
        - { at: 228 outgoingBuffers, lines: 10 }
        - { at: 263 remaining, lines: 16 }
        - { at: 280 position, lines: 4 }
        - { at: 293 bb, lines: 22 }
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.flush
      calls: output.flush
    difference: 'Zoowalk has no workers: the thread that builds the response also writes it, without blocking.'

  - on: client
    caption: The client now has a session that outlives this connection, with the server's timeout and not its own.
    apache:
      at: SendThread.onConnected
      writes: ClientCnxn.sessionId
      thread: SendThread
      via: { kind: message, name: ConnectResponse, fromProcess: zoo1, fromThread: NIO worker }
      show: { session: _sessionId, timeout: _negotiatedSessionTimeout }
      marks:
        - { at: 1412 negotiatedSessionTimeout }
        - { at: 1434 sessionId, lines: 2, note: 'Every later handshake presents these two.' }
        - { at: 1445 queueEvent, note: "The application's watcher gets `SyncConnected`." }
      folds: [{ at: 1413 negotiatedSessionTimeout, lines: 21 }, { at: 1437 seenRwServerBefore }]
    ours:
      file: 10-client-cnxn/client-cnxn.ts
      at: ClientCnxn.onConnectResponse
      calls: session.update
      show: { session: response.sessionId, timeout: response.timeOut }
      marks: [{ at: expiry.timeoutMs }]
