# The steps of traces/scenarios/sequential-id.ts. traces/README.md explains the fields.
title: Two IDs from sequential znodes
setting: A client runs `create -s /ids/id-`, deletes the new znode, and creates another.
steps:
  - on: zoo1
    caption: The suffix is the parent's stored `cversion`, and is unique because one thread prepares all writes.
    apache:
      at: PrepRequestProcessor.pRequest2TxnCreate
      # The line that formats the suffix uses nothing but the JDK.
      reads: Locale.ENGLISH
      thread: prep
      show: { path: path, children: parentRecord.childCount, cversion: parentCVersion }
      marks:
        - at: 665 getRecordForPath
          note: The parent as it will be after all earlier writes, including those that are not applied yet.
        - { at: 670 format, note: 'Ten digits, so that the names sort like the numbers.' }
        - { at: 684 newCversion, note: 'Goes into the transaction.' }
        - { at: 706 setCversion, note: 'The next create will get this record, so it cannot take the same number.' }
      folds:
        - { at: 640 flags, lines: 25 }
        - { at: 667 checkACL }
        - { at: 672 validatePath, lines: 12 }
        - { at: 685 checkQuota, lines: 21 }
        - { at: 707 setPzxid, lines: 11 }
    ours:
      file: 12-request-processors/operations/create.ts
      at: prepareCreate
      calls: sequenceSuffix
      show: { path: requestedPath, children: parent.childCount, cversion: parent.cversion }
      folds: [{ at: state.changes.find, lines: 5 }]

  - on: zoo1
    caption: The incremented counter is part of the logged transaction, so it survives a restart or a failover.
    apache:
      at: DataTree.createNode
      calls: StatPersisted.setCversion
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { path: path, new cversion: parentCVersion }
      marks:
        - { at: 475 getCversion, note: 'Replaying an old transaction never moves the counter back.' }
        - at: 476 setCversion
          note: '`parentCVersion` comes from the transaction, so every server that applies it stores the same value.'
      folds:
        - { at: 434 lastSlash, lines: 9 }
        - { at: 444 parentAcl, lines: 31 }
        - { at: 484 ephemeralType, lines: 14 }
        - { at: 499 check, lines: 23 }
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.createNode
      calls: updateParentOnCreate
      show: { path: path, new cversion: parentCVersion }
      marks: [{ at: 'parent.cversion = cversion' }]
      folds: [{ at: const existing, lines: 10 }]
    difference: Zoowalk has no sync thread, and applies the transaction in a callback once it is logged.

  - on: zoo1
    caption: The client needed only the number, and can delete the znode because the counter is in the parent.
    apache:
      at: DataTree.deleteNode
      calls: DataNode.removeChild
      thread: sync
      show: { path: path, cversion: parent.stat.cversion }
      marks:
        - at: 547 removeChild
          note: The parent loses the name and gets a new `pzxid`, but keeps its stored `cversion`.
      folds: [{ at: 534 lastSlash, lines: 7 }, { at: 548 pzxid, lines: 3 }, { at: 557 node, lines: 68 }]
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.deleteNode
      calls: this.remove
      show: { path: path, cversion: parent.cversion }

  - on: zoo1
    caption: The parent is empty again, but the number of the deleted znode is not reused.
    apache:
      at: PrepRequestProcessor.pRequest2TxnCreate
      reads: Locale.ENGLISH
      thread: prep
      show: { path: path, children: parentRecord.childCount, cversion: parentCVersion }
      marks:
        - { at: 668 parentCVersion, note: 'An `int`, so the numbers run out after about two billion creates.' }
        - { at: 670 format, note: 'The existing children play no part. Only a new parent would start at 0 again.' }
      folds: [{ at: 640 flags, lines: 25 }, { at: 667 checkACL }, { at: 672 validatePath, lines: 46 }]
    ours:
      file: 12-request-processors/operations/create.ts
      at: prepareCreate
      calls: sequenceSuffix
      show: { path: requestedPath, children: parent.childCount, cversion: parent.cversion }
      folds: [{ at: state.changes.find, lines: 5 }]
    question:
      text: After one create and one delete, `stat /ids` reports a `cversion` of 2. Why is the next suffix not 2? Look
        at the second hit of this breakpoint.
      print: parentCVersion
      answer: The server sees 1. The stored `cversion` counts only creates, and the one that clients see is computed
        from it and the number of children. A delete therefore uses up no ID.

  - on: zoo1
    caption: The IDs are strictly ordered, but each of them has cost a logged write.
    apache:
      at: DataTree.createNode
      calls: StatPersisted.setCversion
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { path: path, new cversion: parentCVersion }
      marks:
        - at: 476 setCversion
          note: The sync thread gets here only after its fsync. In an ensemble, a quorum must have logged the create
            first.
      folds:
        - { at: 434 lastSlash, lines: 9 }
        - { at: 444 parentAcl, lines: 31 }
        - { at: 484 ephemeralType, lines: 14 }
        - { at: 499 check, lines: 23 }
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.createNode
      calls: updateParentOnCreate
      show: { path: path, new cversion: parentCVersion }
      marks: [{ at: 'parent.cversion = cversion' }]
      folds: [{ at: const existing, lines: 10 }]
    difference: Zoowalk has no sync thread, and applies the transaction in a callback once it is logged.
