# The steps of traces/scenarios/lock.ts. traces/README.md explains the fields.
title: Waiting for a lock, and releasing it
setting: '`w1` holds the lock `/lock`, and `w2` asks for it. Then each releases it in turn.'
steps:
  - on: w2
    caption: The calling thread does not own the lock yet, so it has to join the queue of contenders.
    apache:
      at: InterProcessMutex.internalLock
      calls: LockInternals.attemptLock
      thread: main
      show: { held already: lockData, path: basePath }
      marks:
        - at: 205 threadData
          note: A local map of the owning threads. An owner that acquires again only increments a count, without asking
            ZooKeeper.
        - at: 212 attemptLock
          note: Blocks until the lock is acquired, and returns the path of this thread's znode.
      folds: [{ at: 199 concurrency }, { at: 207 entering, lines: 3 }]
    ours:
      file: 21-distributed-lock/mutex.ts
      at: Mutex.acquire
      calls: acquireHeldLock
      show: { held already: outer, path: this.path }
      marks:
        - { at: if (outer), note: 'There are no threads, so an owner passes its handle as `within`.' }

  - on: w2
    caption: An attempt creates a znode and waits for its turn, and starts over if that znode disappears.
    apache:
      at: LockInternals.attemptLock
      calls: StandardLockInternalsDriver.createsTheLock
      thread: main
      show: { prefix: path }
      marks:
        - { at: 184 createsTheLock, lines: 2, note: 'The first call joins the queue, and the second waits in it.' }
        - at: 186 NoNodeException
          note: The znode is gone, for example with an expired session. If the retry policy allows, the loop joins the
            queue again, at the back.
      folds: [{ at: 172 startMillis, lines: 8 }, { at: 187 thrown, lines: 12 }]
    ours:
      file: 21-distributed-lock/lock-internals.ts
      at: acquireLock
      calls: createContenderNode
      show: { path: lockSpec.directory }
      marks:
        - { at: waitUntilAcquired, note: 'Returns false if the znode is gone.' }

  - on: w2
    caption: The znode is sequential to fix its place in the queue, and ephemeral so that a crash gives that place up.
    apache:
      at: StandardLockInternalsDriver.createsTheLock
      calls: CreateBuilderImpl.forPath
      thread: main
      show: { prefix: path, mode: createMode }
      marks:
        - { at: 51 EPHEMERAL_SEQUENTIAL }
        - at: 65 create
          lines: 5
          note: '`forPath` sends the request. `withProtection` adds a UUID to the name, so that a retry after a lost
            reply does not queue twice.'
      folds: [{ at: 52 sequence, lines: 5 }, { at: 59 create, lines: 5 }]
    ours:
      file: 21-distributed-lock/lock-internals.ts
      at: createContenderNode
      calls: protectedCreate
      show: { directory: directory, name: name }
      marks: [{ at: ephemeralSequential }]

  - on: w2
    caption: The contender lists the queue without a watch, because one would wake all contenders at each change.
    apache:
      at: LockInternals.getSortedChildren
      calls: GetChildrenBuilderImpl.forPath
      thread: main
      show: { path: basePath, name: lockName }
      marks:
        - { at: 133 getChildren, note: 'There is no `usingWatcher` in this chain.' }
        - at: 138 fixForSorting
          note: Compares only what follows `lock-`, the sequence number. Whole names would sort by their UUIDs.
    ours:
      file: 21-distributed-lock/lock-internals.ts
      at: LockNode.listContenders
      show: { path: this.lockSpec.directory }
      marks:
        - { at: watchesAllChildren, note: 'False for a mutex.' }
    difference: Zoowalk also watches the contender's own znode, so that it notices if another client deletes it.

  - on: w2
    caption: Only the first contender holds the mutex, and `w2` is second, so it has to wait.
    apache:
      at: StandardLockInternalsDriver.getsTheLock
      calls: PredicateResults.<init>
      thread: main
      show: { index: ourIndex, holders: maxLeases, gets the lock: getsTheLock }
      when: { index: '1' }
      marks:
        - at: 38 maxLeases
          values: [index, holders]
          note: The whole rule of the lock. `maxLeases` is the number of holders that it admits.
        - { at: 39 pathToWatch, note: "The contender directly ahead, which is `w1`'s znode." }
    ours:
      file: 21-distributed-lock/lock-internals.ts
      at: findPredecessor
      show: { own number: number, contenders: names.length }
      when: { contenders: '2' }
      marks:
        - { at: findLast, note: "Finds `w1`'s znode. Null would grant the lock." }

  - on: w2
    caption: '`w2` watches only its predecessor, and holds the monitor until `wait` releases it, so no wakeup is lost.'
    apache:
      at: LockInternals.internalLockLoop
      calls: GetDataBuilderImpl.forPath
      thread: main
      show: { timeout: millisToWait }
      marks:
        - { at: 240 synchronized }
        - { at: 244 usingWatcher }
        - { at: 245 millisToWait, values: [timeout] }
        - { at: 254 wait }
        - { at: 256 NoNodeException, note: 'If the predecessor is already gone, `w2` lists the queue again.' }
      folds: [{ at: 224 haveTheLock }, { at: 236 haveTheLock }, { at: 238 previousSequencePath }]
    ours:
      file: 21-distributed-lock/lock-internals.ts
      at: LockNode.waitForPredecessor
      calls: getData
      show: { predecessor: path }
      marks: [{ at: await wakeup }]
    difference: Zoowalk needs no monitor, because it created the `wakeup` promise before it listed the queue.

  - on: w1
    caption: The holder releases the lock by deleting its znode, and does not know which contender is next.
    apache:
      at: LockInternals.releaseLock
      calls: LockInternals.deleteOurPath
      thread: main
      show: { znode: lockPath }
      marks:
        - at: 109 deleteOurPath
          note: The znode that `w2` is watching. If `w1` crashed instead, the expiry of its session would delete it,
            with the same effect.
    ours:
      file: 21-distributed-lock/lock-internals.ts
      at: LockNode.release
      calls: guaranteedDelete
      show: { znode: this.path }

  - on: zoo1
    caption: To the server this is an ordinary delete that fires a watch, since it knows nothing about locks.
    apache:
      at: DataTree.deleteNode
      calls: WatchManager.triggerWatch
      thread: sync
      via: { kind: message, name: request, fromProcess: w1, fromThread: SendThread }
      show: { znode: path }
      marks:
        - { at: 562 remove }
        - { at: 621 dataWatches, note: 'Notifies `w2`. However long the queue is, no other waiter watches this znode.' }
        - { at: 623 childWatches, lines: 2, note: 'Watches on the directory would fire here, and wake the herd.' }
      folds: [{ at: 534 lastSlash, lines: 28 }, { at: 563 synchronized, lines: 57 }]
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.deleteNode
      calls: nodeDeleted
      show: { znode: path }
      marks:
        - { at: nodeDeleted, note: 'The listener triggers the watches.' }

  - on: w2
    caption: The notification reaches ZooKeeper's client, which queues it for the lock's watcher.
    apache:
      at: EventThread.queueEvent
      reads: EventThread.waitingEvents
      thread: SendThread
      via: { kind: message, name: notification, fromProcess: zoo1, fromThread: NIO worker }
      show: { event: event.eventType, znode: event.path }
      when: { event: NodeDeleted }
      marks:
        - { at: 499 materialize, note: 'Finds the watcher that step 6 registered for this path, and removes it.' }
        - at: 505 waitingEvents
          note: This thread also sends the session's pings, so it leaves the watchers to the EventThread.
      folds: [{ at: 492 None, lines: 4 }]
    ours:
      file: 10-client-cnxn/delivery-queue.ts
      at: DeliveryQueue.queueEvent
      show: { event: event.type, znode: event.path }
      when: { event: NodeDeleted }

  - on: w2
    caption: The watcher does not take the monitor itself, because that could block the client's only event thread.
    apache:
      at: CuratorFramework.postSafeNotify
      thread: EventThread
      via: { kind: queue, name: waitingEvents, fromThread: SendThread }
      marks:
        - at: 364 runSafe
          note: The lock's watcher does nothing but call this method. `runSafe` queues the lambda for another thread,
            and returns.
        - at: 365 synchronized
          note: To lose no wakeup, a waiter holds this monitor during its `getData` (step 6), which is a whole round
            trip.
    ours:
      file: 10-client-cnxn/delivery-queue.ts
      at: WatcherNotification.dispatch
      calls: watcher
      show: { event: this.event.type }
      when: { event: NodeDeleted }
      folds: [{ at: const logError, lines: 2 }]
    difference: Zoowalk's watcher resolves the `wakeup` promise, which never blocks.
    question:
      text: If ten threads of `w2` were waiting for this mutex, would the event wake one of them or all ten? Look at
        whose monitor is notified.
      print: monitorHolder
      answer: All ten. The monitor is that of the `LockInternals`, which all threads that use this mutex share. Each
        would list the queue again, so the recipe avoids the herd effect between processes but not within one.

  - on: w2
    caption: Another thread can afford to wait for the monitor, and then wakes the waiter.
    apache:
      at: CuratorFramework.lambda$postSafeNotify$0
      thread: SafeNotifyService
      via: { kind: queue, name: runSafeService, fromThread: EventThread }
      show: { monitor: monitorHolder }
      marks:
        - { at: 366 notifyAll, note: 'Ends the `wait` of step 6. The waiter is not told which event woke it.' }
    ours: null
    difference: Zoowalk has no blocked thread to wake.

  - on: w2
    caption: '`w1` has released the lock, but `w2` knows that only once it has listed the queue and found itself first.'
    apache:
      at: LockInternals.internalLockLoop
      calls: PredicateResults.getsTheLock
      thread: main
      show: { contenders: children.size, gets the lock: predicateResults.getsTheLock }
      when: { gets the lock: 'true' }
      marks:
        - { at: 231 getSortedChildren, note: 'Every wakeup leads back here, for a new list from the server.' }
        - at: 235 getsTheLock
          lines: 2
          note: 'True for the lowest number. Acquiring writes nothing: being first is holding the lock.'
      folds: [{ at: 226 revocable, lines: 3 }]
    ours:
      file: 21-distributed-lock/lock-internals.ts
      at: LockNode.waitUntilAcquired
      before: this.isHeld = true
      show: { contenders: names.length, predecessor: blocker }
      marks: [{ at: this.listContenders }, { at: const blocker }]
      folds: [{ at: 'const { client, lockSpec }', lines: 4 }, { at: // Zoowalk only }]

  - on: w2
    caption: Only the owning thread may release the lock, and only its last release reaches ZooKeeper.
    apache:
      at: InterProcessMutex.release
      calls: LockInternals.releaseLock
      thread: main
      show: { holds left: newLockCount }
      marks:
        - { at: 127 threadData, lines: 3, note: 'Any other thread has no entry, even in the same process.' }
        - { at: 132 lockCount, lines: 3, note: 'Each reentrant `acquire` added one, and needs its own `release`.' }
        - { at: 140 releaseLock }
      folds: [{ at: 122 concurrency }, { at: 136 newLockCount, lines: 3 }]
    ours:
      file: 21-distributed-lock/held-lock.ts
      at: HeldLock.release
      calls: waitForCleanup
      show: { holds: grant.holdCount }
    difference: In Zoowalk, the owner is not a thread but the code that has the `HeldLock`.

  - on: w2
    caption: The delete is retried until it succeeds, because a leftover znode would block every later contender.
    apache:
      at: LockInternals.deleteOurPath
      calls: DeleteBuilderImpl.forPath
      thread: main
      show: { znode: ourPath }
      marks:
        - at: 283 guaranteed
          note: If the retry policy gives up, the caller gets the exception, but `guaranteed` keeps trying in the
            background.
    ours:
      file: 13-curator/retries/retry-loop.ts
      at: guaranteedDelete
      show: { znode: path }
