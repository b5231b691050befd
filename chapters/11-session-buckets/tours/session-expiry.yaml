# The steps of traces/scenarios/session-expiry.ts. traces/README.md explains the fields.
title: A session expires
setting: '`w1` has a session timeout of 10 seconds and creates the ephemeral znode `/payout/leader`, which `w2` watches.
  After a ping, `w1` is killed.'
steps:
  - on: zoo1
    caption: '`w1` has nothing to ask, so it sends a ping, which touches its session as any request would.'
    apache:
      at: ZooKeeperServer.submitRequestNow
      calls: ZooKeeperServer.touch
      thread: throttler
      via: { kind: queue, name: submittedRequests, fromThread: NIO worker }
      show: { op: si.type, timeout: si.cnxn.sessionTimeout }
      # The timeout, which the script sets, tells `w1`'s session from `w2`'s.
      when: { op: ping, timeout: '10000' }
      marks:
        - at: 1262 touch
          note: Restarts the timeout of the connection's session. If the session has ended, it throws, and the request
            is dropped.
      folds: [{ at: 1243 firstProcessor, lines: 18 }]
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.data
      calls: server.touch
      show: { op: chunk.readInt32BE(8), timeout: this.session.timeoutMs }
      when: { op: ping, timeout: '10000' }
    difference: Zoowalk touches the session as soon as bytes arrive, so time spent in a queue cannot expire it.

  - on: zoo1
    caption: The tracker moves the deadline only if the session is open, so a touch cannot revive a closing one.
    apache:
      at: SessionTrackerImpl.touchSession
      calls: SessionTrackerImpl.updateSessionExpiry
      thread: throttler
      show: { session: sessionId, closing: s.isClosing, timeout: timeout }
      when: { timeout: '10000' }
      marks:
        - { at: 179 synchronized, note: 'The expiry thread takes the same lock to mark a session as closing.' }
        - { at: 187 isClosing, values: [closing] }
        - { at: 192 updateSessionExpiry, note: 'Passes the session to the expiry queue.' }
      folds: [{ at: 183 logTraceTouchInvalidSession }, { at: 188 logTraceTouchClosingSession }]
    ours:
      file: 11-session-buckets/session-tracker.ts
      at: SessionTracker.touch
      calls: queue.update
      show: { session: session.id, timeout: session.timeoutMs }
      when: { timeout: '10000' }
      marks: [{ at: isClosing }]

  - on: zoo1
    caption: Moving a session to its new bucket takes a few hash lookups, however many sessions there are.
    apache:
      at: ExpiryQueue.update
      calls: ExpiryQueue.roundToNextInterval
      thread: throttler
      show: { now: now, timeout: timeout, interval: expirationInterval }
      when: { timeout: '10000' }
      marks:
        - { at: 87 roundToNextInterval, note: 'Rounds up to a multiple of the tick, which identifies the bucket.' }
        - { at: 89 prevExpiryTime, note: 'The session is already in the right bucket.' }
        - { at: 106 add, note: '`set` holds the sessions of the new bucket, and comes from `expiryMap`.' }
        - { at: 110 elemMap }
        - { at: 114 remove, note: "`elemMap` remembers each session's bucket, so there is no search." }
    ours:
      file: 11-session-buckets/expiry-queue.ts
      at: ExpiryQueue.update
      show: { timeout: timeoutMs, interval: this.intervalMs }
      when: { timeout: '10000' }
      marks: [{ at: removeFromBucket }, { at: bucket.add, lines: 2 }]

  - on: zoo1
    caption: '`w1` has died and its connection closes, but its session stays open, because a client may reconnect.'
    apache:
      at: NIOServerCnxn.close
      calls: ZooKeeperServer.removeCnxn
      thread: NIO worker
      show: { has session: initialized, session: sessionId }
      when: { has session: 'true' }
      marks:
        - at: 614 removeCnxn
          note: Removes the connection's watches. Nothing in this method tells the session tracker, so the session stays
            in its bucket.
      folds: [{ at: 617 sk, lines: 8 }]
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.closed
      calls: onClosed
      show: { has session: this.session !== null, session: this.session.id }
      when: { has session: 'true' }
      folds: [{ at: // A load balancer, lines: 3 }]

  - on: zoo1
    caption: 'One thread serves all sessions: it sleeps until the next bucket is due, and then polls the queue.'
    apache:
      at: SessionTrackerImpl.run
      calls: ExpiryQueue.poll
      thread: session tracker
      # This also keeps the session from expiring before the earlier steps are done.
      waits: true
      show: { wait in ms: waitTime }
      marks:
        - at: 161 getWaitTime
          lines: 3
          note: At most one tick. After a pause of the server, it is 0 until the thread has caught up.
        - { at: 167 poll, note: 'Returns the sessions of that bucket, and usually there are none.' }
    ours:
      file: 11-session-buckets/session-tracker.ts
      at: SessionTracker.scheduleNextExpiry
      calls: clock.schedule
      show: { wait in ms: Math.round(waitMs) }
      marks: [{ at: this.expireDue }]
      folds: [{ at: // A bucket beyond }]
    difference: Zoowalk sets a timer instead of sleeping, and reads any pings that have arrived before it polls.

  - on: zoo1
    caption: Each poll takes out one whole bucket, so the thread never looks at a session that is not due.
    apache:
      at: ExpiryQueue.poll
      reads: ExpiryQueue.expiryMap
      thread: session tracker
      show: { now: now, bucket: expirationTime }
      marks:
        - at: 145 newExpirationTime
          note: One tick further, so no bucket is skipped even if the thread is late. Here the debugger has delayed it.
        - { at: 147 remove, note: 'A session is still in this bucket only if it was not touched for a whole timeout.' }
    ours:
      file: 11-session-buckets/expiry-queue.ts
      at: ExpiryQueue.poll
      calls: buckets.get
      show: { bucket: bucketMs }
      marks: [{ at: buckets.delete }]
    difference: The numbers differ because Java's monotonic clock counts from the machine's boot on Linux, and Zoowalk's
      from the start of the process.

  - on: zoo1
    caption: The bucket with `w1`'s session is due, and once the session is marked as closing, no ping can save it.
    apache:
      at: SessionTrackerImpl.run
      calls: SessionTrackerImpl.setSessionClosing
      thread: session tracker
      show: { session: s.sessionId }
      marks:
        - { at: 169 setSessionClosing, note: 'Sets a flag that every later touch checks.' }
        - { at: 170 expirer, note: 'The expirer is the `ZooKeeperServer`, which ends the session.' }
    ours:
      file: 11-session-buckets/session-tracker.ts
      at: SessionTracker.expireDue
      before: session.isClosing = true
      show: { session: session.id }
    question:
      text: The bucket with `w1`'s session is due. Is the session marked as closing yet, and would a ping that arrived
        right now save it?
      print: s.isClosing
      answer: It is not marked yet, so the ping's touch would succeed. The session would expire all the same, because
        the tracker has already taken out the bucket and does not check again.

  - on: zoo1
    caption: 'The tracker deletes nothing itself: it submits the closeSession request that `w1` never sent.'
    apache:
      at: ZooKeeperServer.close
      calls: ZooKeeperServer.submitRequest
      thread: session tracker
      show: { session: sessionId, op: si.type }
      marks:
        - { at: 703 closeSession, note: 'The first `null` is the connection: no client waits for a reply.' }
        - { at: 704 submitRequest, note: "Queues it for the throttler, like a client's request." }
        - { at: 734 close, note: 'The tracker came through here.' }
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.expire
      calls: expiredSessions.add
      show: { session: session.id }
      marks:
        - { at: expiredSessions.add, note: 'Submits the closeSession request.' }

  - on: zoo1
    caption: The expiry becomes an ordinary transaction with a zxid, which lists the session's ephemeral znodes.
    apache:
      at: PrepRequestProcessor.pRequest2Txn
      calls: CloseSessionTxn.<init>
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: throttler }
      show: { zxid: zxid, ephemerals: es.map.size }
      marks:
        - { at: 584 getEphemerals, note: "The session's znodes in the tree." }
        - { at: 585 outstandingChanges, note: 'Corrects that set for writes that have a zxid but are not applied yet.' }
        - { at: 610 CloseSessionTxn, note: 'With the list, a replay over a fuzzy snapshot repeats the same deletions.' }
    ours:
      file: 12-request-processors/operations/session.ts
      at: closeSession.prepare
      before: 'return { type: OpCode.closeSession'
      show: { zxid: zxid, ephemerals: paths.length }
      marks: [{ at: changes.ephemerals }]
      folds: [{ at: for (const path of paths), lines: 4 }]
    difference: Apache's request passes through two queues, while Zoowalk prepares it in the timer's own call.

  - on: zoo1
    caption: The transaction is durable, so deleting the ephemeral znode is now a decision that no crash can undo.
    apache:
      at: DataTree.killSession
      calls: DataTree.deleteNodes
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { zxid: zxid, ephemerals: paths2DeleteInTxn.size }
      marks:
        - { at: 1134 deleteNodes, note: 'The list from step 9. The sync thread gets here only after its fsync.' }
        - { at: 1163 deleteNode, note: "The method that applies a client's `delete`. It also fires the watches." }
      folds:
        - { at: 1137 paths2DeleteLocal, lines: 19 }
        - { at: 1160 deleted, lines: 2 }
        - { at: 1171 isAuditEnabled, lines: 11 }
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.killSession
      calls: deleteIfExists
      show: { zxid: zxid, ephemerals: paths.length }
    difference: Zoowalk has no sync thread, and continues on the event loop after the fsync.

  - on: zoo1
    caption: The deletion fires `w2`'s watch, just as if `w1` had deleted the znode itself.
    apache:
      at: NIOServerCnxn.process
      calls: NIOServerCnxn.sendResponse
      thread: sync
      show: { event: event.eventType, path: event.path }
      marks:
        - at: 736 sendResponse
          note: Queues the notification on this connection, which is `w2`'s. Nothing in it says that a session has
            expired.
      folds: [{ at: 711 try, lines: 11 }, { at: 733 OpCode, lines: 3 }]
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.process
      calls: endReply
      show: { path: path }

  - on: zoo1
    caption: "`w1`'s connection is already gone, but one left open by a power failure would be closed here."
    apache:
      at: FinalRequestProcessor.applyRequest
      calls: ServerCnxnFactory.closeSession
      thread: sync
      show: { session: request.sessionId }
      marks:
        - { at: 111 processTxn, note: 'Besides steps 10 and 11, it removed the session from the tracker.' }
        - { at: 118 connClosedByClient, note: 'True for any request without a connection, such as that of step 8.' }
        - { at: 122 closeSession, lines: 2, note: 'Looks up the connection by its session ID, and closes it.' }
      folds: [{ at: 119 check, lines: 3 }, { at: 128 getHdr, lines: 14 }]
    ours:
      file: 07-standalone-startup/server-cnxn-factory.ts
      at: ServerCnxnFactory.closeSession
      show: { session: id }
    difference: Zoowalk closes the connection earlier, as soon as it has decided that the session has expired.

  - on: zoo1
    caption: "`w2` takes over `/payout/leader`, but no sooner than a full session timeout after `w1`'s last ping."
    apache:
      at: ZooKeeperServer.processPacket
      calls: ZooKeeperServer.submitRequest
      thread: NIO worker
      via: { kind: message, name: request, fromProcess: w2, fromThread: SendThread }
      waits: true
      show: { op: si.type, session: si.sessionId, timeout: cnxn.sessionTimeout }
      when: { op: create, timeout: '86400000' }
      marks:
        - at: 1755 submitRequest
          note: "`w2`'s reaction to the notification, an ordinary `create`. It is ordered after the deletion, so the
            path is free."
      folds: [{ at: 1687 outstanding, lines: 10 }, { at: 1748 length, lines: 7 }]
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.submit
      calls: throttler.submit
      show: { op: opcode, session: session.id, timeout: session.timeoutMs }
      when: { op: create, timeout: '86400000' }
      folds: [{ at: cnxn.beginReply, lines: 4 }]
