# The steps of traces/scenarios/recovery.ts. traces/README.md explains the fields.
title: Recovery from disk
setting: '`zoo1` was killed, and now starts again. `snapshot.2` has `/payout` at `batch=7`, and `log.3` has a new
  session and its write of `batch=8`.'
steps:
  - on: zoo1
    caption: The tree exists only in memory, so every startup rebuilds it from disk, whether or not the server crashed.
    apache:
      at: ZKDatabase.loadDataBase
      calls: FileTxnSnapLog.restore
      thread: main
      show: { last zxid: dataTree.lastProcessedZxid }
      marks:
        - at: 290 restore
          note: Fills the tree and the session table. The listener keeps the latest transactions in memory, for
            followers that are behind.
    ours:
      file: 32-storage/startup/open-database.ts
      at: loadDatabase
      calls: recoverData
      folds: [{ at: progress.finish, lines: 12 }]

  - on: zoo1
    caption: Recovery loads a snapshot first, so that it has to replay only the end of the log.
    apache:
      at: FileTxnSnapLog.restore
      calls: FileSnap.deserialize
      thread: main
      marks:
        - { at: 254 deserialize, note: 'Loads the snapshot into `dt`, the tree, and returns its zxid.' }
        - { at: 267 fastForwardFromEdits, note: 'The replay, which the last line of this method runs.' }
        - { at: 283 deserializeResult, note: 'True if there is no snapshot.' }
        - { at: 290 IOException, note: 'A log without a snapshot means that files were lost (ZOOKEEPER-2325).' }
        - { at: 312 finalizer }
      folds:
        - { at: 256 txnLog, lines: 9 }
        - { at: 268 snapshotZxidDigest, lines: 12 }
        - { at: 297 trustEmptyDB, lines: 13 }
    ours:
      file: 32-storage/recovery.ts
      at: recover
      calls: loadNewestSnapshot
      marks: [{ at: noSnapshotError }, { at: replayLogs( }]
      folds: [{ at: 'const data =', lines: 3 }, { at: 'const { lastProcessedZxid }', lines: 15 }]

  - on: zoo1
    caption: The newest snapshot leaves the least to replay, and `snapshot.0` is the fallback if it is corrupt.
    apache:
      at: FileSnap.deserialize
      calls: SnapStream.getInputStream
      thread: main
      show: { file: snap.path, candidates: snapList.size }
      marks:
        - { at: 77 findNValidSnapshots, note: 'The files that look finished, newest first.' }
        - { at: 90 deserialize, lines: 2 }
        - { at: 110 IOException, note: 'Only this kind of error is logged and leads to the next file.' }
        - { at: 117 lastProcessedZxid, note: "The tree's zxid comes from the file's name, whatever the file holds." }
      folds:
        - { at: 78 snapList, lines: 6 }
        - { at: 93 Digest, lines: 16 }
        - { at: 118 lastSnapshotInfo, lines: 8 }
    ours:
      file: 32-storage/recovery.ts
      at: loadNewestSnapshot
      calls: files.load
      show: { file: file.name, candidates: snapshots.length }

  - on: zoo1
    caption: Replay starts after the zxid in the snapshot's name, even if a fuzzy snapshot already has later writes.
    apache:
      at: FileTxnSnapLog.fastForwardFromEdits
      calls: FileTxnLog.read
      thread: main
      show: { last zxid: dt.lastProcessedZxid }
      marks:
        - { at: 330 read, note: 'Returns an iterator over the logs, positioned at `0x3` (steps 5 and 6).' }
        - { at: 350 processTransaction, lines: 2, note: 'Each transaction is applied and verified (steps 7 to 9).' }
        - { at: 360 onTxnLoaded, note: 'The listener also checks for a gap (step 10).' }
      folds:
        - { at: 331 highestZxid, lines: 4 }
        - { at: 337 iterator, lines: 12 }
        - { at: 352 txnLoaded, lines: 8 }
        - { at: 365 finally, lines: 12 }
    ours:
      file: 32-storage/recovery.ts
      at: replayLogs
      calls: logsFrom
      show: { first zxid: replay.firstZxid }

  - on: zoo1
    caption: The server first opens the last log that starts before `0x3`, because its name does not say where it ends.
    apache:
      at: FileTxnIterator.init
      calls: FileTxnIterator.createInputArchive
      thread: main
      show: { file: logFile.path }
      when: { file: log.1 }
      marks:
        - { at: 690 storedFiles, lines: 2, note: 'The files come newest first, so `log.3` is already in the list.' }
        - at: 694 goToNextLog
          note: Opens the oldest file in the list. The caller then skips its two entries, to get to `0x3`.
    ours: null
    difference: Zoowalk sees that `log.3` starts at exactly the zxid it needs, and does not read the older log.

  - on: zoo1
    caption: The iterator moves on to `log.3`, which holds the only copy of everything after the snapshot.
    apache:
      at: FileTxnIterator.next
      calls: FileTxnIterator.createInputArchive
      thread: main
      show: { file: logFile.path }
      when: { file: log.3 }
      marks:
        - { at: 792 bytes, note: 'The padding at the end of `log.1` leads to the `catch` below.' }
        - { at: 814 goToNextLog, note: 'Opens the next file, so the caller sees all logs as one sequence.' }
      folds:
        - { at: 785 ia, lines: 3 }
        - { at: 793 EOFException, lines: 13 }
        - { at: 808 inputStream, lines: 6 }
        - { at: 819 catch, lines: 5 }
    ours:
      file: 32-storage/database/data-files.ts
      at: DataFiles.replay
      calls: disk.open
      show: { file: path }

  - on: zoo1
    caption: Sessions are replayed like znodes, so a client can resume its session after the crash.
    apache:
      at: FileTxnSnapLog.processTransaction
      calls: CreateSessionTxn.getTimeOut
      thread: main
      show: { session: hdr.clientId, zxid: hdr.zxid }
      when: { zxid: '0x3' }
      marks:
        - at: 420 sessions
          note: Only the ID and the timeout are stored. The timeout starts over when the server begins to serve.
      folds: [{ at: 431 closeSession, lines: 23 }]
    ours:
      file: 32-storage/tree-and-sessions.ts
      at: applyTransaction
      show: { session: header.clientId, zxid: header.zxid }
      when: { zxid: '0x3' }

  - on: zoo1
    caption: The `set` is logged with its new data and its new version, so applying it twice would do no harm.
    apache:
      at: FileTxnSnapLog.processTransaction
      calls: DataTree.processTxn
      thread: main
      show: { zxid: hdr.zxid, data: txn.data, version: txn.version }
      when: { zxid: '0x4' }
      marks:
        - { at: 442 processTxn, note: 'Assigns both values. It neither checks the version nor increments it.' }
        - at: 451 err
          note: 'An error is only logged: a fuzzy snapshot may already have a created znode, or lack a deleted one.'
      folds: [{ at: 419 createSession, lines: 22 }, { at: 446 Snapshots, lines: 5 }]
    ours:
      file: 32-storage/tree-and-sessions.ts
      at: applyTransaction
      calls: applyTxn
      show: { zxid: header.zxid, data: body.record.data, version: body.record.version }
      when: { zxid: '0x4' }

  - on: zoo1
    caption: The tree's digest equals the logged one, which confirms that replay has rebuilt the tree correctly.
    apache:
      at: DataTree.compareDigest
      calls: DataTree.getTreeDigest
      thread: main
      show: { zxid: zxid, logged digest: logDigest, tree's digest: nodes.hash.hash }
      when: { zxid: '0x4' }
      marks:
        - at: 1822 digestFromLoadedSnapshot
          lines: 2
          note: Null once replay has reached the zxid at which the snapshot ended. Before that, the tree may be fuzzy.
        - { at: 1833 logDigest, lines: 2, note: 'A mismatch is logged and counted, but the server still starts.' }
      folds:
        - { at: 1818 isDigestEnabled, lines: 3 }
        - { at: 1825 digest, lines: 5 }
        - { at: 1836 firstMismatchTxn, lines: 6 }
        - { at: 1844 RATE_LOGGER }
    ours:
      file: 32-storage/recovery.ts
      at: LogReplay.add
      calls: onTxnApplied
      show: { zxid: header.zxid, logged digest: digest.treeDigest, tree's digest: this.data.tree.digest.value }
      when: { zxid: '0x4' }
    difference: A digest covers the znodes' timestamps, so the two runs have different ones.

  - on: zoo1
    caption: The listener checks that each zxid follows the previous one, because a gap means that writes are missing.
    apache:
      at: ZKDatabase.addCommittedProposal
      reads: ZKDatabase.allowDiscontinuousProposals
      thread: main
      show: { zxid: request.zxid, last zxid: maxCommittedLog }
      when: { zxid: '0x4' }
      marks:
        - { at: 326 isEmpty, note: 'The first replayed transaction has no predecessor here, and is not checked.' }
        - at: 333 allowDiscontinuousProposals
          lines: 3
          values: [zxid, last zxid]
          note: The flag is for tests. A jump is allowed only into a new epoch.
        - { at: 341 IllegalStateException, note: 'This would stop the startup.' }
      folds:
        - { at: 327 minCommittedLog, lines: 2 }
        - { at: 330 lastProcessedZxid, lines: 3 }
        - { at: 336 msg, lines: 4 }
        - { at: 343 PureRequestProposal, lines: 10 }
    ours:
      file: 32-storage/recovery.ts
      at: checkNoGap
      show: { last zxid: last, zxid: next }
      when: { zxid: '0x4' }
    difference: Zoowalk checks before it applies a transaction, and also rejects a gap right after the snapshot.

  - on: zoo1
    caption: The tree again has every acknowledged write, and a new snapshot spares the next startup this replay.
    apache:
      at: ZooKeeperServer.loadData
      calls: ZooKeeperServer.takeSnapshot
      thread: main
      show: { last zxid: zkDb.dataTree.lastProcessedZxid }
      marks:
        - { at: 542 loadDataBase }
        - at: 551 takeSnapshot
          values: [last zxid]
          note: Writes `snapshot.4`. No client is served yet, so this one is not fuzzy.
      folds: [{ at: 545 sessions, lines: 4 }]
    ours:
      file: 07-standalone-startup/standalone-server.ts
      at: StandaloneServer.start
      calls: database.takeSnapshot
      show: { last zxid: database.tree.lastProcessedZxid }
      marks: [{ at: openDatabase( }]
