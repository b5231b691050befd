# The steps of traces/scenarios/reconnect.ts. traces/README.md explains the fields.
title: A read, a reconnect and a restored watch
setting: A client runs `get -w /config`, and then its server crashes and restarts. The debugger delays the reconnect
  until another client has changed `/config`.
steps:
  - on: client
    caption: The application's thread builds the request and submits it, but will never touch the socket.
    apache:
      at: ZooKeeper.getData
      calls: ClientCnxn.submitRequest
      thread: main
      show: { path: request.path, watch: request.watch }
      marks:
        - { at: 1957 DataWatchRegistration, note: 'The watcher stays in the client. The server gets only a flag.' }
        - { at: 1968 submitRequest, note: 'Returns when another thread has filled in `response`.' }
      folds: [{ at: 1951 clientPath, lines: 4 }, { at: 1969 getErr, lines: 6 }]
    ours:
      file: 10-client-cnxn/zookeeper.ts
      at: ZooKeeper.getData
      show: { path: path }

  - on: client
    caption: The request is queued without an xid, because it gets its number only when it is written.
    apache:
      at: ClientCnxn.queuePacket
      reads: ClientCnxn.outgoingQueue
      thread: main
      show: { op: h.type, xid: h.xid }
      when: { op: getData }
      marks:
        - at: 1676 synchronized
          note: The send thread takes this lock when it exits, so no packet is left in a queue that has no reader.
        - { at: 1685 outgoingQueue }
        - { at: 1688 packetAdded, note: 'Wakes the send thread.' }
    ours:
      file: 10-client-cnxn/client-cnxn.ts
      at: ClientCnxn.enqueue
      show: { op: packet.request.type, xid: packet.xid }
      when: { op: getData }

  - on: client
    caption: A synchronous call now waits on its packet's monitor, whereas an asynchronous one would return.
    apache:
      at: ClientCnxn.submitRequest
      calls: Object.wait
      thread: main
      show: { op: h.type, finished: packet.finished }
      when: { op: getData }
      marks:
        - { at: 1583 requestTimeout, note: '0 by default: only a reply or a lost connection ends the wait.' }
        - { at: 1588 finished, lines: 2, note: 'The send thread sets `finished` in step 6.' }
      folds: [{ at: 1570 ReplyHeader, lines: 12 }, { at: 1593 REQUESTTIMEOUT, lines: 3 }]
    ours: null
    difference: Zoowalk must not block its only thread, so the caller awaits a promise.

  - on: client
    caption: One thread numbers and writes all requests, so they reach the server in the order of their xids.
    apache:
      at: ClientCnxnSocketNIO.doIO
      calls: ClientCnxn.Packet.createBB
      thread: SendThread
      via: { kind: queue, name: outgoingQueue, fromThread: main, sentAt: 2 }
      waits: true
      show: { op: p.requestHeader.type, xid: p.requestHeader.xid }
      when: { op: getData }
      marks:
        - { at: 115 setXid }
        - { at: 117 createBB, note: 'Serializes the packet, with its new xid, into the buffer `p.bb`.' }
        - { at: 119 write, note: 'After its last byte, the packet moves to `pendingQueue` to wait for the reply.' }
      folds: [{ at: 69 sock, lines: 36 }, { at: 109 updateLastSend, lines: 2 }, { at: 120 hasRemaining, lines: 11 }]
    ours:
      file: 10-client-cnxn/outstanding-requests.ts
      at: OutstandingRequests.transmit
      calls: send
      show: { op: packet.request.type, xid: packet.xid }
      when: { op: getData }
      marks: [{ at: nextXid, lines: 2 }, { at: sent.push }]
      folds: [{ at: // An argument, lines: 4 }]
    difference: Zoowalk's client has only one thread, so while it is connected, it sends the request within the caller's
      own call.

  - on: client
    caption: The reply completes the oldest pending request, and its zxid becomes the last one seen.
    apache:
      at: SendThread.readResponse
      calls: ClientCnxn.finishPacket
      thread: SendThread
      via: { kind: message, name: reply, fromProcess: zoo1, fromThread: NIO worker }
      show: { op: packet.requestHeader.type, xid: replyHdr.xid, zxid: replyHdr.zxid }
      when: { op: getData }
      marks:
        - { at: 938 remove, note: 'Replies arrive in the order of the requests, so no lookup is needed.' }
        - { at: 945 getXid, values: [xid], note: 'The xid is only a check. A mismatch closes the connection.' }
        - { at: 957 lastZxid, values: [zxid], note: 'The client will send this as `lastZxidSeen` when it reconnects.' }
    ours:
      file: 10-client-cnxn/outstanding-requests.ts
      at: OutstandingRequests.receive
      calls: settle
      show: { op: packet.request.type, xid: header.xid, zxid: header.zxid }
      when: { op: getData }
      marks: [{ at: sent.peek, lines: 2 }, { at: this.lastZxidSeen }]
      folds: [{ at: const expected, lines: 2 }]

  - on: client
    caption: The client registers the watch only now that the read has succeeded, and then wakes the caller.
    apache:
      at: ClientCnxn.finishPacket
      calls: WatchRegistration.register
      thread: SendThread
      show: { op: p.requestHeader.type, error: err }
      when: { op: getData }
      marks:
        - { at: 728 register, note: 'Stores the watcher under its path, unless the read has failed.' }
        - { at: 754 finished, lines: 2, note: 'Ends the wait of step 3.' }
        - { at: 759 queuePacket, note: 'An asynchronous call has a callback, `cb`, for the event thread to run.' }
      folds: [{ at: 730 removed, lines: 21 }]
    ours:
      file: 10-client-cnxn/requests/client-request.ts
      at: Packet.receive
      calls: watches.register
      show: { op: request.type, path: path }
      when: { op: getData }
      marks: [{ at: '!request.watch' }]
      folds: [{ at: 'const { request }', lines: 10 }]

  - on: client
    caption: With nothing to send, the thread waits for I/O, but only until the next ping is due.
    apache:
      at: SendThread.run
      calls: ClientCnxnSocketNIO.doTransport
      thread: SendThread
      show: { wait in ms: to }
      marks:
        - at: 1272 timeToNextPing
          note: About a third of the session timeout. This session has a timeout of one day.
        - { at: 1290 doTransport, note: 'Blocks for at most `to` ms, and then reads and writes what it can.' }
      folds: [{ at: 1277 mode, lines: 12 }]
    ours: null
    difference: 'Zoowalk has no loop: the timer of `Heartbeat` fires when a ping or the read timeout is due.'

  - on: client
    caption: The server has crashed. Every queued call fails with the same `ConnectionLoss`, so a caller cannot tell
      whether its request was sent.
    apache:
      at: SendThread.cleanup
      reads: ClientCnxn.pendingQueue
      thread: SendThread
      show: { unsent: this.this$0.outgoingQueue.count }
      marks:
        - { at: 1355 Disconnected }
        - { at: 1388 conLossPacket, note: 'These were sent, so the server may have executed them.' }
        - at: 1398 conLossPacket
          values: [unsent]
          note: These, from `outgoingQueue`, were never sent.
    ours:
      file: 10-client-cnxn/outstanding-requests.ts
      at: OutstandingRequests.fail
      show: { unsent: this.unsent.length }

  - on: client
    caption: The application is notified on another thread, so a slow watcher cannot delay the reconnect.
    apache:
      at: EventThread.processEvent
      reads: WatcherSetEventPair.event
      thread: EventThread
      via: { kind: queue, name: waitingEvents, fromThread: SendThread }
      show: { event: pair.event.eventType, state: pair.event.keeperState }
      when: { state: Disconnected }
      marks:
        - { at: 564 watchers, note: 'An event of type `None` is about the session, and goes to every watcher.' }
        - { at: 566 process, note: "This is the application's code. Until it returns, no other event is delivered." }
    ours:
      file: 10-client-cnxn/delivery-queue.ts
      at: WatcherNotification.dispatch
      calls: watcher
      show: { event: this.event.type, state: this.event.state }
      when: { state: Disconnected }
      folds: [{ at: 'const { type', lines: 3 }, { at: // Requests that, lines: 2 }]
    difference: Zoowalk calls watchers on its only thread, at the end of the current turn of the event loop.

  - on: zoo1
    caption: The restarted server has the session but not its watch, so this change notifies no client.
    apache:
      at: DataTree.setData
      calls: WatchManager.triggerWatch
      thread: sync
      show: { path: path, zxid: zxid }
      marks:
        - { at: 641 setMzxid, note: 'The znode records the zxid of this change, which step 15 needs.' }
        - { at: 658 triggerWatch, note: 'Finds no watcher. Watches belong to a connection, and are never logged.' }
      folds: [{ at: 628 Stat, lines: 7 }, { at: 647 quota, lines: 11 }]
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.setData
      calls: dataChanged
      show: { path: path, zxid: zxid }
      marks: [{ at: node.mzxid }]

  - on: client
    caption: The list has only one server, so each attempt starts a new round, which costs a pause of one second.
    apache:
      at: StaticHostProvider.next
      reads: StaticHostProvider.lastIndex
      thread: SendThread
      waits: true
      show: { current: currentIndex, last: lastIndex, delay in ms: spinDelay }
      marks:
        - at: 354 needToSleep
          note: '`lastIndex` is the server of the last connection. Being back at it means that all the others have been
            tried.'
        - { at: 362 sleep }
      folds: [{ at: 339 reconfigMode, lines: 10 }, { at: 355 lastIndex, lines: 4 }]
    ours:
      file: 10-client-cnxn/host-provider.ts
      at: HostProvider.next
      before: const startsNewRound
      show: { current: this.currentIndex, last: this.roundStartIndex }
      folds: [{ at: const wasRebalancing, lines: 6 }]

  - on: client
    caption: A further random pause keeps the clients of a failed server from all reconnecting at the same moment.
    apache:
      at: SendThread.startConnect
      reads: SendThread.isFirstConnect
      thread: SendThread
      show: { first attempt: isFirstConnect }
      marks:
        - { at: 1137 sleep, note: 'Up to a second. Unlike in exponential backoff, the limit never grows.' }
        - { at: 1166 connect, note: 'Does not block. The loop of step 7 waits for the connection.' }
      folds: [{ at: 1133 initializing, lines: 2 }, { at: 1144 hostPort, lines: 21 }]
    ours:
      file: 10-client-cnxn/client-cnxn.ts
      at: ClientCnxn.tryNextServer
      calls: integer
      show: { has reached a server: this.hasReachedServer }
      marks:
        - { at: clock.schedule, note: 'One timer covers both pauses.' }
    question:
      text: The connection was lost more than a second ago. What would `ZooKeeper.getState()` return now?
      print: this.this$0.state
      answer: Still `CONNECTED`. The state changes to `CONNECTING` only in this method, after the random pause, so an
        application must rely on the `Disconnected` event and not poll the state.

  - on: client
    caption: The client lists its watches with the last zxid that it has seen, so the server can tell what it missed.
    apache:
      at: SendThread.primeConnection
      calls: SetWatches.<init>
      thread: SendThread
      show: { last zxid: setWatchesLastZxid, watches: dataWatchesBatch.size }
      marks:
        - at: 1069 SetWatches
          note: Goes to the front of `outgoingQueue`. Only the ConnectRequest and any credentials are put ahead of it.
    ours:
      file: 10-client-cnxn/outstanding-requests.ts
      at: OutstandingRequests.restoreWatches
      before: this.restoreFromZxid = batches
      show: { last zxid: relativeZxid, batches: batches.length }
      marks: [{ at: setWatchesBatches }, { at: this.transmit }]
      folds: [{ at: // Replies arrive, lines: 4 }]
    difference: Both clients send the watches only after the response, but Zoowalk also waits until then to build that
      request.

  - on: client
    caption: The server's positive timeout means that the session is alive, so the client is connected again.
    apache:
      at: SendThread.onConnected
      calls: SendThread.changeZkState
      thread: SendThread
      via: { kind: message, name: ConnectResponse, fromProcess: zoo1, fromThread: NIO worker }
      show: { timeout: _negotiatedSessionTimeout }
      marks:
        - { at: 1413 negotiatedSessionTimeout, note: 'False here. Otherwise the client would report `Expired`.' }
        - { at: 1430 readTimeout, lines: 3, note: 'The limits that the loop of step 7 checks.' }
        - { at: 1445 queueEvent, note: 'The watchers get `SyncConnected`.' }
      folds:
        - { at: 1414 changeZkState, lines: 10 }
        - { at: 1433 hostProvider, lines: 3 }
        - { at: 1437 seenRwServerBefore }
    ours:
      file: 10-client-cnxn/client-cnxn.ts
      at: ClientCnxn.onConnectResponse
      calls: onConnected
      show: { timeout: response.timeOut }
      marks: [{ at: response.timeOut <= 0, values: [timeout] }]

  - on: zoo1
    caption: The znode changed after the client's last zxid, so the server fires the watch instead of setting it.
    apache:
      at: DataTree.setWatches
      calls: NIOServerCnxn.process
      thread: sync
      via: { kind: message, name: request, fromProcess: client, fromThread: SendThread }
      show: { last zxid: relativeZxid, modified zxid: node.stat.mzxid }
      marks:
        - { at: 1494 getMzxid }
        - { at: 1495 process, note: "On a server, the watcher is the client's connection. This queues a notification." }
      folds: [{ at: 1500 existWatches, lines: 25 }]
    ours:
      file: 02-watch/set-watches.ts
      at: setWatches
      before: node.mzxid > relativeZxid
      show: { last zxid: relativeZxid, modified zxid: node.mzxid }
      marks: [{ at: node.mzxid > relativeZxid, lines: 2, values: [last zxid, modified zxid] }]
      folds: [{ at: const notify, lines: 4 }, { at: request.existWatches, lines: 13 }]
    difference: Zoowalk's client is not delayed, so it may restore the watch first and be notified as usual.

  - on: client
    caption: A notification names no watcher, so the client finds them by path, and removes them because a watch fires
      once.
    apache:
      at: EventThread.queueEvent
      calls: ZKWatchManager.materialize
      thread: SendThread
      via: { kind: message, name: notification, fromProcess: zoo1, fromThread: NIO worker }
      show: { event: event.eventType, path: event.path }
      when: { event: NodeDataChanged }
      marks:
        - { at: 499 materialize, note: 'Removes and returns the watcher that step 6 stored under this path.' }
        - { at: 505 waitingEvents, note: "Callbacks use the same queue, so they keep the server's order with events." }
    ours:
      file: 10-client-cnxn/session/notifier.ts
      at: Notifier.receiveEvent
      calls: watches.dispatch
      show: { event: type, path: event.path }
      when: { event: NodeDataChanged }

  - on: client
    caption: The watcher learns of a change that was made while the client had no connection at all.
    apache:
      at: EventThread.processEvent
      reads: WatcherSetEventPair.event
      thread: EventThread
      via: { kind: queue, name: waitingEvents, fromThread: SendThread }
      show: { event: pair.event.eventType, state: pair.event.keeperState }
      when: { event: NodeDataChanged }
      marks:
        - at: 566 process
          note: The event has the path, but not the new data. The application has to read and watch the znode again.
    ours:
      file: 10-client-cnxn/delivery-queue.ts
      at: WatcherNotification.dispatch
      calls: watcher
      show: { event: this.event.type, state: this.event.state }
      when: { event: NodeDataChanged }
      folds: [{ at: 'const { type', lines: 3 }, { at: // Requests that, lines: 2 }]
    difference: Zoowalk's one queue also holds back later results, so that none of them overtakes this event.
