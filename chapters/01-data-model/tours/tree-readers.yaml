# The steps of traces/scenarios/tree-readers.ts. traces/README.md explains the fields.
title: Three readers of the tree
setting: The container `/payout/workers` has one child. A client reads `/payout`, writes until a snapshot is due, and
  then deletes the child.
steps:
  - on: zoo1
    caption: A read is answered directly from the tree, with no transaction and no disk access.
    apache:
      at: FinalRequestProcessor.handleGetDataRequest
      calls: ZKDatabase.getData
      thread: sync
      show: { path: path }
      marks:
        - at: 651 getData
          note: The "database" is the tree in memory. The call returns the data, and fills in the empty `stat`.
    ours:
      file: 12-request-processors/operations/reads.ts
      at: getData.writeReply
      calls: requireReadableNode
      show: { path: path }
      marks: [{ at: reply.writeBuffer, lines: 2 }]

  - on: zoo1
    caption: Finding the znode takes one lookup of its full path, however deep it is in the tree.
    apache:
      at: DataTree.getData
      thread: sync
      show: { path: path }
      marks:
        - { at: 690 nodes, note: 'A concurrent hash map, so the lookup takes no lock and visits no ancestor.' }
        - at: 695 synchronized
          note: Covers both the Stat and the data. Otherwise a retry loop could pair old data with a new version.
    ours:
      file: 01-data-model/node-store.ts
      at: NodeStore.require
      show: { path: path }
      when: { path: /payout }

  - on: zoo1
    caption: The Stat is copied under the znode's lock, so the version belongs to the data that is returned with it.
    apache:
      at: DataNode.copyStat
      calls: Stat.setVersion
      thread: sync
      show: { data: data, version: stat.version }
      marks:
        - { at: 145 synchronized, note: 'The caller already holds this lock, and `setData` takes the same one.' }
        - { at: 162 setCversion, note: "The stored `cversion` counts only creates. The client's counts deletes too." }
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.stat
      before: return {
      show: { data: node.data, version: node.version }
      when: { data: batch=0 }
      marks: [{ at: 'version: node.version' }, { at: 'cversion: (2' }]
    difference: Zoowalk needs no lock, because no write can run during a read.

  - on: zoo1
    caption: The snapshot thread saves a copy of the znode, outside the lock, so writes continue while it walks the
      tree.
    apache:
      at: DataTree.serializeNode
      calls: DataTree.serializeNodeData
      thread: snapshot
      show: { path: pathString }
      when: { path: /payout }
      marks:
        - { at: 1302 synchronized, note: 'Held for one znode, and only while it is copied.' }
        - at: 1317 serializeNode
          note: A child can change before the walk reaches it, which is what makes the snapshot fuzzy.
      folds: [{ at: 1297 node, lines: 5 }, { at: 1314 Since, lines: 2 }]
    ours:
      file: 32-storage/snapshot-task.ts
      at: writeSlice
      calls: writer.writeNode
      show: { path: node.path }
      when: { path: /payout }
    difference: 'Zoowalk has no snapshot thread: it writes the tree in slices, and serves requests between them.'

  - on: zoo1
    caption: Deleting the container's last child only removes a name from it, so the container stays for now.
    apache:
      at: DataTree.deleteNode
      calls: DataNode.removeChild
      thread: sync
      waits: true
      show: { parent: parentName, child: childName }
      when: { parent: /payout/workers }
      marks:
        - at: 547 removeChild
          note: Nothing tests whether the parent is now empty. Its stored `cversion` does not change either.
        - { at: 562 remove }
      folds: [{ at: 563 synchronized, lines: 62 }]
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.deleteNode
      calls: this.remove
      show: { path: path }
      when: { path: /payout/workers/w1 }

  - on: zoo1
    caption: A periodic scan finds the container empty, and its stored `cversion` shows that it once had a child.
    apache:
      at: ContainerManager.getCandidates
      calls: StatPersisted.getCversion
      thread: container timer
      show: { path: containerPath, children: node.children.map.size, cversion: node.stat.cversion }
      marks:
        - { at: 161 getContainers, note: 'The tree keeps a set of these paths, so the scan does not walk the tree.' }
        - { at: 163 getChildren, values: [children] }
        - { at: 170 getCversion, note: 'At 0, the container would be new, and still waiting for its first child.' }
      folds: [{ at: 165 cversion }, { at: 184 ttlPath, lines: 14 }]
    ours:
      file: 12-request-processors/containers/container-manager.ts
      at: ContainerManager.getCandidates
      calls: isExpired
      show: { path: path, children: node.childCount, cversion: node.cversion }
      when: { children: '0' }
      marks:
        - { at: isExpired, note: 'For a container, this tests the `cversion`.' }

  - on: zoo1
    caption: The timer only reads the tree, so it submits a request to delete the container.
    apache:
      at: ContainerManager.checkContainers
      calls: ContainerManager.postDeleteRequest
      thread: container timer
      show: { path: containerPath }
      marks:
        - { at: 132 Request, note: 'The request has no connection and no session, because no client sent it.' }
        - { at: 135 postDeleteRequest, note: "Queues it for the prep thread, like any client's write." }
        - { at: 143 sleep, note: 'Limits the rate, so that many deletions cannot crowd out the clients.' }
    ours:
      file: 12-request-processors/containers/container-manager.ts
      at: ContainerManager.deleteThrottled
      calls: requestDeletion
      show: { path: path }

  - on: zoo1
    caption: The prep thread checks again that the container is empty, since a client may have added a child after the
      scan.
    apache:
      at: PrepRequestProcessor.pRequest2Txn
      reads: ChangeRecord.childCount
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: container timer }
      show: { path: path, children: nodeRecord.childCount }
      when: { path: /payout/workers }
      marks:
        - { at: 334 childCount, note: 'The record also counts a child whose create is still waiting for its fsync.' }
        - { at: 341 DeleteTxn }
      folds: [{ at: 342 duplicate, lines: 11 }]
    ours:
      file: 12-request-processors/operations/delete-container.ts
      at: deleteContainer.prepare
      before: node.childCount > 0
      show: { path: path, children: node.childCount }
    difference: Zoowalk's timer runs on the event loop, and calls the processor directly.

  - on: zoo1
    caption: The sync thread removes the container, because even the server changes its tree only by a transaction.
    apache:
      at: DataTree.deleteNode
      calls: NodeHashMapImpl.remove
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { path: path }
      when: { path: /payout/workers }
      marks:
        - { at: 562 remove, note: 'The deletion is in the log by now, so a restart or another server repeats it.' }
        - { at: 578 containers, note: 'Later scans no longer visit the path.' }
      folds: [{ at: 534 lastSlash, lines: 22 }, { at: 563 synchronized, lines: 10 }]
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.deleteNode
      calls: this.remove
      show: { path: path }
      when: { path: /payout/workers }
    difference: Zoowalk scans, validates and applies on the same thread.
