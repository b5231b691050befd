# The steps of traces/scenarios/watch.ts. traces/README.md explains the fields.
title: A watch that fires once
setting: '`w2`, a client of the follower `zoo1`, runs `get -w /payout/config`. Then `w1`, a client of the leader `zoo3`,
  changes that znode twice.'
steps:
  - on: zoo1
    caption: The request carries only a flag and no callback, so the server uses `w2`'s connection as the watcher.
    apache:
      at: FinalRequestProcessor.handleGetDataRequest
      calls: ZKDatabase.getData
      thread: read worker
      show: { path: path, watch: getDataRequest.watch }
      marks:
        - at: 651 getWatch
          note: '`cnxn`, the connection, implements `Watcher`. A read that fails one of the checks above sets no watch.'
    ours:
      file: 12-request-processors/final-request-processor.ts
      at: FinalRequestProcessor.executeRead
      before: 'watcher: requester'
      show: { path: record.path, watch: record.watch }
      when: { path: /payout/config }
      marks:
        - { at: 'watcher: requester', note: 'The requester is the connection. The next step tests the flag.' }
        - { at: operation.writeReply }
      folds: [{ at: let error, lines: 10 }, { at: requester.endReply, lines: 6 }]

  - on: zoo1
    caption: The watch is registered under the same lock as the read, so no write can fall between the two.
    apache:
      at: DataTree.getData
      calls: WatchManager.addWatch
      thread: read worker
      show: { path: path, data: n.data }
      marks:
        - at: 695 synchronized
          note: The znode itself is the lock, and `setData` takes it too.
        - { at: 698 addWatch }
        - { at: 700 data, values: [data] }
    ours:
      file: 12-request-processors/operations/reads.ts
      at: getData.writeReply
      calls: data.add
      show: { path: path, data: node.data }
      marks: [{ at: reply.writeBuffer, values: [data] }]
    difference: Zoowalk needs no lock, because a read runs to completion before any write.

  - on: zoo1
    caption: The watch is an entry in two tables in this server's memory, and nothing is logged or replicated.
    apache:
      at: WatchManager.addWatch
      reads: WatchManager.watchTable
      thread: read worker
      show: { path: path, watcher: watcher }
      marks:
        - { at: 75 synchronized, note: 'Several read workers and the commit thread share the tables.' }
        - at: 89 add
          note: The first table tells a write whom to notify. It holds a set, so watching twice yields one event.
        - at: 91 watch2Paths
          note: The second lets a closing connection find its watches, and holds each watch's mode.
      folds: [{ at: 83 memory, lines: 3 }, { at: 92 paths, lines: 18 }]
    ours:
      file: 02-watch/watch-manager.ts
      at: WatchManager.addEntry
      show: { path: path, watcher: watcher.constructor.name }
      marks: [{ at: this.watchTable.set }, { at: this.pathsByWatcher.set }]

  - on: w2
    caption: The client stores the callback when the reply arrives, before it can read any event for this watch.
    apache:
      at: ClientCnxn.finishPacket
      calls: WatchRegistration.register
      thread: SendThread
      via: { kind: message, name: reply, fromProcess: zoo1, fromThread: NIO worker }
      show: { path: p.watchRegistration.clientPath, error: err }
      when: { path: /payout/config }
      marks:
        - at: 728 register
          note: Stores the callback under its path, if the read succeeded. The same thread reads events, so none can
            overtake this.
        - { at: 755 notifyAll, note: "Only now does the application's `getData` return." }
      folds: [{ at: 730 Add, lines: 21 }]
    ours:
      file: 10-client-cnxn/watches/client-watch-registry.ts
      at: ClientWatchRegistry.register
      calls: addRegistration
      show: { path: path }
      when: { path: /payout/config }

  - on: zoo3
    caption: The leader applies `w1`'s write, but has no watch to fire, because watches are not replicated.
    apache:
      at: DataTree.setData
      calls: WatchManager.triggerWatch
      thread: commit
      show: { zxid: zxid, watched paths: dataWatches.watchTable.size }
      marks:
        - { at: 639 data }
        - { at: 658 triggerWatch, note: "Looks only at this server's own table, which is empty." }
      folds: [{ at: 628 Stat, lines: 7 }, { at: 640 setMtime, lines: 5 }, { at: 647 quota, lines: 11 }]
    ours:
      file: 02-watch/watch-manager.ts
      at: TreeWatches.dataChanged
      show: { zxid: zxid, watched paths: this.data.pathCount }

  - on: zoo1
    caption: "`w2`'s server applies the same transaction to its own tree, and only then looks for watches."
    apache:
      at: DataTree.setData
      writes: DataNode.data
      thread: commit
      via: { kind: queue, name: committedRequests, fromThread: QuorumPeer }
      waits: true
      show: { data: data, zxid: zxid }
      marks:
        - { at: 635 synchronized, note: 'The lock that the read held in step 2.' }
        - at: 658 triggerWatch
          note: Comes after the change, so a client that reacts to the event reads the new data.
      folds: [{ at: 628 Stat, lines: 7 }, { at: 647 quota, lines: 11 }]
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.setData
      calls: replaceData
      show: { data: data, zxid: zxid }
      marks:
        - { at: dataChanged, note: "The listener is the server's `TreeWatches`." }
    difference: Zoowalk has no commit thread, and applies a transaction as soon as it learns that it is committed.

  - on: zoo1
    caption: The server finds `w2`'s watch on the path, and removes it before it even sends the event.
    apache:
      at: WatchManager.triggerWatch
      calls: WatchStats.removeMode
      thread: commit
      show: { path: path, watched paths: watchTable.size }
      when: { watched paths: '1' }
      marks:
        - { at: 161 removeMode, note: '`STANDARD` is the one-shot mode. The event is sent outside the lock.' }
        - { at: 163 remove, lines: 2 }
      folds: [{ at: 144 pathParentIterator }]
    ours:
      file: 02-watch/watch-manager.ts
      at: WatchManager.trigger
      calls: this.remove
      show: { path: path, watched paths: this.pathCount }
      when: { watched paths: '1' }
      marks: [{ at: watcher.process }]

  - on: zoo1
    caption: The event joins the same queue as the replies, so it reaches `w2` before any reply with the new data.
    apache:
      at: NIOServerCnxn.process
      calls: NIOServerCnxn.sendResponse
      thread: commit
      show: { path: e.path, xid: h.xid }
      marks:
        - { at: 712 checkACL, note: 'A client that may not read the znode gets no event.' }
        - { at: 722 NOTIFICATION_XID, note: 'Only this reserved xid distinguishes an event from a reply.' }
        - at: 736 sendResponse
          note: The method that sends replies. It appends to the connection's `outgoingBuffers`.
      folds: [{ at: 733 last, lines: 3 }]
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.process
      calls: this.endReply
      show: { path: path }
      marks: [{ at: Xid.notification }]
    question:
      text: "`w2`'s only watch has just been removed. How many connections does the reverse index, `watch2Paths`, still
        hold?"
      print: this.zkServer.zkDb.dataTree.dataWatches.watch2Paths.size
      answer: One. The connection's entry is now empty, but stays until the connection closes. That is why the
        monitoring command `wchs` can report connections that watch no paths.

  - on: zoo1
    caption: An NIO worker sends the event, so a slow client cannot hold up the thread that applies writes.
    apache:
      at: NIOServerCnxn.handleWrite
      # At the system call, since a worker that has already entered the method may still pick up new buffers.
      calls: SocketChannelImpl.write
      thread: NIO worker
      via: { kind: queue, name: outgoingBuffers, fromThread: commit }
      show: { bytes: directBuffer.limit, session: sessionId }
      marks:
        - { at: 262 outgoingBuffers, note: 'Events and replies are copied in the order in which they were queued.' }
        - { at: 279 put }
        - { at: 291 write, note: 'Never blocks. What the socket does not accept stays in the queue.' }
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

  - on: w2
    caption: The event carries no data and names no callback, so the client finds the callbacks by path and type.
    apache:
      at: ZKWatchManager.materialize
      calls: ZKWatchManager.addTo
      thread: SendThread
      via: { kind: message, name: notification, fromProcess: zoo1, fromThread: NIO worker }
      show: { path: clientPath, type: type }
      when: { path: /payout/config }
      marks:
        - { at: 402 remove, note: 'Takes the callback from step 4 out of the table, so it too is used only once.' }
        - { at: 407 addPersistentWatches, note: 'Persistent callbacks are added to the result, but stay registered.' }
    ours:
      file: 10-client-cnxn/watches/client-watch-registry.ts
      at: ClientWatchRegistry.materialize
      show: { path: path, type: type }
      when: { path: /payout/config }

  - on: w2
    caption: The callback runs on a separate thread, so a slow one delays other callbacks but not the heartbeats.
    apache:
      at: EventThread.processEvent
      calls: MyWatcher.process
      thread: EventThread
      via: { kind: queue, name: waitingEvents, fromThread: SendThread }
      show: { path: pair.event.path, type: pair.event.eventType }
      when: { path: /payout/config }
      marks:
        - { at: 537 waitingEvents, note: 'One queue holds the events and the results of asynchronous calls, in order.' }
        - { at: 566 process, note: "The application's code. Here it is the shell's watcher, which prints the event." }
    ours:
      file: 10-client-cnxn/delivery-queue.ts
      at: WatcherNotification.dispatch
      calls: watcher
      show: { path: this.event.path, type: this.event.type }
      when: { path: /payout/config }
    difference: Zoowalk calls the callback on the event loop, where it must not block.

  - on: zoo1
    caption: The second write finds no watch, so `w2` will learn of it only by reading the znode again.
    apache:
      at: WatchManager.triggerWatch
      reads: WatchManager.watchTable
      thread: commit
      show: { path: path, watched paths: watchTable.size }
      when: { watched paths: '0' }
      marks:
        - { at: 145 localPath, note: 'Also visits the ancestors, but only if the server has a recursive watch.' }
        - { at: 146 watchTable, note: 'Null, because step 7 removed the only entry.' }
        - { at: 181 return, note: 'The server keeps no record of the change for `w2`.' }
      folds: [{ at: 150 iterator, lines: 25 }, { at: 184 watchers, lines: 33 }]
    ours:
      file: 02-watch/watch-manager.ts
      at: WatchManager.trigger
      show: { path: path, watched paths: this.pathCount }
      when: { watched paths: '0' }
      folds: [{ at: const watchers, lines: 7 }]
