# The steps of traces/scenarios/conditional-write.ts. traces/README.md explains the fields.
title: A conditional write and a sequential create
setting: '`/payout` has one child, `config`, at version 0. A client runs `set -v 0 /payout/config batch=200`, and then
  `create -s /payout/order-`.'
steps:
  - on: zoo1
    caption: The prep thread looks up the znode to decide the outcome of the write, but does not change the tree.
    apache:
      at: PrepRequestProcessor.pRequest2Txn
      calls: PrepRequestProcessor.getRecordForPath
      thread: prep
      show: { path: path, expected version: setDataRequest.version }
      marks:
        - { at: 385 getRecordForPath, note: "A record is the prep thread's own view of a znode." }
        - at: 388 checkAndIncVersion
          lines: 2
          values: [expected version]
          note: If all checks pass, the result goes into a transaction.
        - { at: 398 addChangeRecord, note: 'The changed record is outstanding until the transaction is applied.' }
      folds: [{ at: 381 checkSession, lines: 4 }, { at: 390 duplicate, lines: 8 }]
    ours:
      file: 12-request-processors/operations/set-data.ts
      at: setData.prepare
      calls: changes.require
      show: { path: path, expected version: request.version }
      marks: [{ at: nextVersion, values: [expected version] }, { at: changes.add, lines: 2 }]
      folds: [{ at: nextRecord, lines: 5 }, { at: writeReply, lines: 3 }]

  - on: zoo1
    caption: An earlier write that is still waiting for its fsync would be found first, but here there is none.
    apache:
      at: PrepRequestProcessor.getRecordForPath
      reads: ZooKeeperServer.outstandingChangesForPath
      thread: prep
      show: { path: path, outstanding changes: zks.outstandingChangesForPath.size }
      marks:
        - at: 168 outstandingChangesForPath
          note: The newest record of each znode with an unapplied write. Without it, two writes that expect version 0
            could both succeed.
        - { at: 170 getNode, note: 'Only a znode without such a record is looked up in the tree.' }
      folds: [{ at: 178 digestEnabled, lines: 5 }]
    ours:
      file: 12-request-processors/outstanding-changes.ts
      at: OutstandingChanges.find
      show: { path: path, outstanding changes: this.count }

  - on: zoo1
    caption: The znode is still at the version that the client expects, so this write wins.
    apache:
      at: PrepRequestProcessor.checkAndIncVersion
      thread: prep
      show: { current version: currentVersion, expected version: expectedVersion }
      marks:
        - { at: 738 expectedVersion, note: 'The comparison of the compare-and-set. A client passes -1 to skip it.' }
        - { at: 741 currentVersion, note: 'Only this thread validates writes, so a rival that expects 0 now fails.' }
    ours:
      file: 12-request-processors/operations/versions.ts
      at: nextVersion
      show: { current version: current, expected version: expected }

  - on: zoo1
    caption: The transaction is in the log, and is applied under the lock that the prep thread takes for its lookups.
    apache:
      at: ZooKeeperServer.processTxn
      calls: ZooKeeperServer.processTxnInDB
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { op: hdr.type, zxid: hdr.zxid }
      marks:
        - at: 1862 synchronized
          note: A lookup finds the write either in the outstanding records or in the tree, and never half applied.
        - { at: 1863 processTxnInDB, note: 'Changes the tree, in the next two steps.' }
        - { at: 1871 outstandingChanges, note: 'The tree has caught up, so the record from step 1 is discarded.' }
      folds: [{ at: 1850 hdr, lines: 12 }, { at: 1873 cr, lines: 6 }]
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.apply
      calls: database.apply
      show: { op: transaction.header.type, zxid: transaction.header.zxid }
      marks:
        - { at: onTxnApplied, note: 'Discards the outstanding record.' }
    difference: Zoowalk validates and applies on the same thread, so it needs no lock.

  - on: zoo1
    caption: The tree dispatches on the transaction's type, with the same code that replays the log after a restart.
    apache:
      at: DataTree.processTxn
      calls: DataTree.setData
      thread: sync
      show: { op: header.type, last zxid: lastProcessedZxid }
      marks:
        - at: 934 setData
          lines: 6
          note: An error would only be noted, because replay over a fuzzy snapshot causes some. `lastProcessedZxid`
            advances afterward.
      folds: [{ at: 859 clientId, lines: 6 }]
    ours:
      file: 01-data-model/apply-txn.ts
      at: applyStep
      calls: tree.setData
      show: { op: body.type, last zxid: tree.lastProcessedZxid }
      marks: [{ at: 'tree.lastProcessedZxid = header.zxid' }]

  - on: zoo1
    caption: The transaction sets the version to 1. An increment here would count a replayed write twice.
    apache:
      at: DataTree.setData
      calls: StatPersisted.setVersion
      thread: sync
      show: { data: n.data, version: version }
      marks:
        - { at: 635 synchronized, note: 'Readers take this lock too, so they see data and version change together.' }
        - { at: 642 setVersion, note: 'Stores the number that `checkAndIncVersion` returned.' }
      folds: [{ at: 647 quota, lines: 11 }]
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.setData
      before: node.version = version
      show: { data: node.data, version: version }

  - on: zoo1
    caption: For the create, the parent's `cversion` becomes the suffix, which is 1 because `config` was created first.
    apache:
      at: PrepRequestProcessor.pRequest2TxnCreate
      # The line that formats the suffix uses nothing but the JDK.
      reads: Locale.ENGLISH
      thread: prep
      show: { path: path, parent's cversion: parentCVersion }
      marks:
        - { at: 670 format, note: 'Ten digits with leading zeros, so that the names sort in the order of creation.' }
        - { at: 684 newCversion, note: 'Every create advances the counter, whether it is sequential or not.' }
      folds: [{ at: 640 flags, lines: 25 }, { at: 672 validatePath, lines: 12 }, { at: 685 checkQuota, lines: 33 }]
    ours:
      file: 12-request-processors/operations/create.ts
      at: prepareCreate
      calls: sequenceSuffix
      show: { path: requestedPath, parent's cversion: parent.cversion }
      marks: [{ at: const parentCVersion }]
      folds: [{ at: changes.find, lines: 5 }]
    question:
      text: The prep thread reads the parent's `cversion` from a record, which comes either from an unapplied write or
        from the tree. Which is it here, according to the record's zxid?
      print: parentRecord.zxid
      answer: From the tree, which a zxid of -1 indicates. If another create under `/payout` were still waiting for its
        fsync, the record would have that write's zxid and its higher `cversion`, so the two children would still get
        different names.

  - on: zoo1
    caption: The transaction holds the final name and the parent's next `cversion`, so a replay creates the same znode.
    apache:
      at: DataTree.createNode
      calls: StatPersisted.setCversion
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { path: path, stored cversion: parent.stat.cversion, parent's cversion: parentCVersion }
      # An earlier call initializes the child's Stat.
      when: { stored cversion: '1' }
      marks:
        - { at: 461 acls, lines: 2, note: 'A fuzzy snapshot may have the znode, so replay ignores this error.' }
        - { at: 475 parentCVersion, note: 'In a replay, the snapshot may be ahead. The counter must never go back.' }
        - { at: 480 addChild }
        - at: 483 put
          values: [path]
          note: The tree uses the name as given, and does not know that it is sequential.
        - { at: 484 EphemeralType, note: 'Decides which index the path joins: containers, TTLs, ephemerals or none.' }
      folds:
        - { at: 434 lastSlash, lines: 9 }
        - { at: 465 preChange, lines: 5 }
        - { at: 481 postChange, lines: 2 }
        - { at: 485 ephemeralType, lines: 13 }
    ours:
      file: 01-data-model/data-tree.ts
      at: DataTree.createNode
      calls: updateParentOnCreate
      show: { path: path, parent's cversion: parentCVersion }
      marks: [{ at: this.insert }]
      folds: [{ at: const existing, lines: 6 }]
    difference: As before, Zoowalk applies the transaction on the thread that validated it.
