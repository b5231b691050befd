# The steps of traces/scenarios/snapshot-file.ts. traces/README.md explains the fields.
title: A snapshot is written and read back
setting: '`zoo1` has replayed `create /payout batch=7` from its log, and ends its startup with a snapshot. Then it is
  killed and restarts.'
steps:
  - on: zoo1
    caption: The whole file goes through one stream with a running checksum, because it is useful only as a whole.
    apache:
      at: FileSnap.serialize
      calls: SnapStream.getOutputStream
      thread: main
      show: { file: snapShot.path }
      marks:
        - at: 248 getOutputStream
          note: Stacks the file, optional compression, and on top Adler-32 over the uncompressed bytes.
        - { at: 251 serialize, lines: 2, note: 'The header, sessions, ACLs and znodes, and the first seal.' }
        - at: 260 serializeZxidDigest
          lines: 2
          note: Newer sections follow that seal, where an older server has stopped reading.
        - { at: 265 serializeLastProcessedZxid, lines: 2 }
      folds: [{ at: 274 IOException }]
    ours:
      file: 32-storage/snapshot-task.ts
      at: writeSnapshot
      calls: SnapshotWriter
      show: { file: path }
      marks:
        - { at: new SnapshotWriter, note: 'Keeps the running checksum.' }
        - { at: writer.writeHeader }
        - { at: writeSlice( }
        - { at: writer.finish, note: 'Writes the seals and the newer sections.' }
      folds: [{ at: const pointInTimeTrailer }, { at: 'opened = await', lines: 3 }, { at: const drained, lines: 4 }]
    difference: Zoowalk gives the file its final name only once it is complete.

  - on: zoo1
    caption: The sessions come first, preceded by their count, so that clients can resume them after a restart.
    apache:
      at: SerializeUtils.serializeSnapshot
      calls: BinaryOutputArchive.writeInt
      thread: main
      show: { sessions: sessSnap.size }
      marks:
        - { at: 163 sessSnap, note: 'A copy, so that the count stays right if a session opens or closes meanwhile.' }
        - { at: 169 serialize, note: 'Writes the table of ACLs, and then the znodes, which refer to it by number.' }
    ours:
      file: 20-data-files/snapshot-writer.ts
      at: writeSessions
      show: { sessions: sessionTimeoutsMs.size }
      marks: [{ at: writeSessions(this.archive, lines: 2 }]

  - on: zoo1
    caption: Each znode is written with its full path and after its parent, so the file needs no lists of children.
    apache:
      at: DataTree.serializeNode
      calls: DataTree.serializeNodeData
      thread: main
      show: { path: pathString, data: nodeCopy.data, ACL: nodeCopy.acl }
      when: { path: /payout }
      marks:
        - { at: 1310 serializeNodeData, note: "Writes the path, the data, the ACL's number and the stat." }
        - { at: 1317 serializeNode, note: 'The children follow, depth-first.' }
        - { at: 1336 writeString, note: "Ends the list. No znode has this path, because the root's is empty here." }
      folds: [{ at: 1296 getNode, lines: 14 }, { at: 1314 buffer, lines: 2 }]
    ours:
      file: 20-data-files/snapshot-writer.ts
      at: writeNode
      show: { path: path, data: data, ACL: aclId }
      when: { path: /payout }

  - on: zoo1
    caption: The first seal follows the tree, so that a reader can verify every byte before it.
    apache:
      at: SnapStream.sealStream
      calls: BinaryOutputArchive.writeLong
      thread: main
      show: { checksum: val }
      marks:
        - { at: 163 getChecksum, note: 'The stream from step 1 has seen every byte so far.' }
        - { at: 165 writeString, note: 'Every seal ends with this string, and therefore so does a finished file.' }
    ours:
      file: 20-data-files/snapshot-writer.ts
      at: SnapshotWriter.seal
      calls: writeLong
      show: { checksum: this.adler.value }
    difference: The checksums differ because the files contain session IDs and timestamps.

  - on: zoo1
    caption: After the restart, the server looks for that `/` at the end, a cheap test for an unfinished snapshot.
    apache:
      at: FileSnap.findNValidSnapshots
      calls: SnapStream.isValidSnapshot
      thread: main
      show: { file: f.path }
      marks:
        - { at: 168 sortDataDir, note: '`false` means newest first.' }
        - at: 176 isValidSnapshot
          lines: 2
          note: 'Reads only the last five bytes of an uncompressed file: the length 1, and `/`.'
      folds: [{ at: 172 catch, lines: 3 }]
    ours:
      file: 20-data-files/snapshot-format.ts
      at: isPlausibleSnapshot
      show: { file: file.path }
      marks: [{ at: 'return hasBytesAt(file, SNAPSHOT_TAIL' }]

  - on: zoo1
    caption: The server opens the newest candidate through a checksummed stream, as the writer did.
    apache:
      at: FileSnap.deserialize
      calls: SnapStream.getInputStream
      thread: main
      show: { file: snap.path }
      marks:
        - { at: 88 getInputStream, note: "The name's extension, if any, selects the decompression." }
        - { at: 90 deserialize, lines: 2, note: 'The tree is built first (step 7), and verified afterward (step 8).' }
        - { at: 110 IOException, note: 'If either fails, the loop tries the next older candidate.' }
      folds:
        - { at: 78 snapList, lines: 6 }
        - { at: 87 snapZxid }
        - { at: 93 Digest, lines: 14 }
        - { at: 114 foundValid, lines: 12 }
    ours:
      file: 20-data-files/snapshot-reader.ts
      at: readSnapshot
      show: { file: source.path }
      marks: [{ at: readSnapshotContents(, lines: 2 }]

  - on: zoo1
    caption: '`/payout` goes into the tree as soon as it is read, before any checksum has verified it.'
    apache:
      at: DataTree.deserialize
      calls: NodeHashMapImpl.put
      thread: main
      show: { path: path, data: node.data }
      when: { path: /payout }
      marks:
        - { at: 1347 clear, note: 'Discards any znodes from an earlier candidate that proved corrupt.' }
        - { at: 1354 put, note: '`nodes` maps every full path to its znode.' }
        - { at: 1368 addChild, note: 'The parent was read earlier, so its list of children can be rebuilt here.' }
      folds: [{ at: 1348 pTrie, lines: 2 }, { at: 1355 synchronized, lines: 3 }, { at: 1369 owner, lines: 10 }]
    ours:
      file: 32-storage/database/data-files.ts
      at: restoreNode
      calls: tree.restoreNode
      show: { path: nodePath, data: node.data }
      when: { path: /payout }

  - on: zoo1
    caption: The reader's checksum equals the one in the seal, so the tree that it has built can be used.
    apache:
      at: SnapStream.checkSealIntegrity
      calls: BinaryInputArchive.readString
      thread: main
      show: { computed checksum: checkSum, stored checksum: val }
      marks:
        - { at: 175 readLong, note: 'The value that step 4 wrote.' }
        - at: 177 checkSum
          lines: 2
          note: One flipped bit in any znode would reject the whole file. The message says CRC, but this is Adler-32.
    ours:
      file: 20-data-files/snapshot-reader.ts
      at: verifySeal
      before: actual !== BigInt
      show: { computed checksum: expected, stored checksum: actual }
