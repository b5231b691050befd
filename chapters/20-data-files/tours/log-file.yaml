# The steps of traces/scenarios/log-file.ts. traces/README.md explains the fields.
title: A log entry is written and read back
setting: '`log.1` holds one session. Its client runs `create /payout batch=7`, and then `zoo1` is killed and restarts.'
steps:
  - on: zoo1
    caption: A log is already open, so the `create` becomes the second entry of `log.1`.
    apache:
      at: FileTxnLog.append
      reads: FileTxnLog.logStream
      thread: sync
      show: { zxid: hdr.zxid, stream: logStream, file: logFileWrite.path }
      when: { zxid: '0x2' }
      marks:
        - { at: 290 logStream, note: 'Null only after a start or a roll of the log, so this branch is skipped.' }
        - { at: 293 makeLogName, note: "The session's transaction came here, and gave the file its name." }
        - { at: 299 fhdr, note: 'The 16 bytes that begin with `ZKLG`.' }
      folds: [{ at: 278 hdr, lines: 12 }, { at: 300 magic, lines: 9 }, { at: 310 padFile, lines: 17 }]
    ours:
      file: 32-storage/txn-log.ts
      at: TxnLog.writePending
      calls: openFile
      show: { zxid: firstZxid, file: this.file.path }
      when: { zxid: '0x2' }
      marks: [{ at: this.disk.openAsync( }, { at: file.write(txnLogHeader }]
    difference: Zoowalk encodes the entries first, and chooses the file when it writes the batch.

  - on: zoo1
    caption: The first entry extended the file by 64 MiB, so this one overwrites zeros and the size does not change.
    apache:
      at: FilePadding.padFile
      thread: sync
      show: { position: position, file size: currentSize }
      marks:
        - at: 80 calculateFileSizeWithPadding
          note: Returns the same size until the log is within 4 KiB of the end. An fsync is cheaper if it has no new
            size to record.
        - at: 82 fill
          note: Skipped this time. It writes one byte at the new end, and the gap before it reads as zeros.
    ours:
      file: 32-storage/txn-log/file-padding.ts
      at: FilePadding.nextPadding
      before: stepBytes <= 0
      show: { position: endBytes, file size: this.preallocatedBytes }
    difference: Zoowalk pads after it has written the batch, and in much smaller steps, because it writes real zeros.

  - on: zoo1
    caption: The body is serialized into an array first, because its checksum and length precede it in the file.
    apache:
      at: Util.marshallTxnEntry
      calls: CreateTxn.serialize
      thread: sync
      show: { op: hdr.type, path: txn.path, data: txn.data }
      marks:
        - { at: 188 hdr, note: '32 bytes: the session ID, cxid, zxid, time and opcode.' }
        - { at: 190 txn, note: 'The record for that opcode, here a `CreateTxn`.' }
        - { at: 193 digest, note: 'The hash that the tree must have after this transaction.' }
    ours:
      file: 06-network-protocol/transactions/txn.ts
      at: writeTransaction
      calls: writeTxnBody
      show: { op: transaction.header.type, path: transaction.body.record.path, data: transaction.body.record.data }
    difference: Zoowalk serializes the body in place, and fills in the checksum and the length afterward.

  - on: zoo1
    caption: The entry starts with a checksum, so that a reader can tell whether the body has changed on disk.
    apache:
      at: FileTxnLog.append
      calls: BinaryOutputArchive.writeLong
      thread: sync
      show: { checksum: crc.adler }
      marks:
        - { at: 311 getSerializeData }
        - { at: 317 update, note: 'It covers the body alone, and not the length or the end marker.' }
        - { at: 318 writeLong, note: 'Despite the name `crc`, this is Adler-32. It fills half of the 8 bytes.' }
      folds: [{ at: 277 hdr, lines: 34 }, { at: 320 OutputArchive, lines: 6 }]
    ours:
      file: 20-data-files/txn-log-format.ts
      at: endEntry
      calls: adler32
      show: { checksum: 'adler32(archive.writtenTo, bodyStart, bodyEnd)' }
    difference: The checksums differ because the body contains a session ID and a timestamp.

  - on: zoo1
    caption: The length and the body follow, and then the byte `B`, whose absence reveals an entry that was cut short.
    apache:
      at: Util.writeTxnBytes
      calls: BinaryOutputArchive.writeByte
      thread: sync
      show: { length: bytes.length }
      marks:
        - { at: 206 writeBuffer, note: 'Writes the length as 4 bytes, and then the body.' }
        - { at: 207 writeByte, note: 'If a crash cuts the entry short, a zero of the padding stays in this place.' }
    ours:
      file: 20-data-files/txn-log-format.ts
      at: endEntry
      calls: writeByte
      show: { length: bodyEnd - bodyStart }
      marks: [{ at: start + 8 }]

  - on: zoo1
    caption: The commit flushes the open stream and then fsyncs the file, because it takes both to make the entry
      durable.
    apache:
      at: FileTxnLog.commit
      thread: sync
      show: { stream: logStream, position: filePosition }
      marks:
        - { at: 396 flush, note: "From the JVM to the operating system's cache, which outlasts a killed process." }
        - { at: 411 force, note: 'The fsync: from that cache to the disk, which outlasts a power failure.' }
      folds:
        - { at: 398 preallocated, lines: 6 }
        - { at: 413 syncElapsedMS, lines: 15 }
        - { at: 430 streamsToFlush, lines: 13 }
    ours:
      file: 32-storage/txn-log.ts
      at: TxnLog.writePending
      calls: file.write
      show: { position: positionBytes }
      marks:
        - { at: file.sync(), note: 'The fsync, which `commit` starts next.' }
    question:
      text: "`append` has returned. How many bytes of the entry for `/payout` are still in the JVM's buffer, and not in
        the file?"
      print: this.logStream.count
      answer: 'All of them: the body, plus 8 bytes of checksum, 4 of length and the `B`. Until `commit` flushes the
        buffer, even a crash of the process alone loses the entry.'

  - on: zoo1
    caption: After the restart, the file names alone tell the server which logs can hold the zxids that it needs.
    apache:
      at: FileTxnIterator.init
      reads: FileTxnIterator.storedFiles
      thread: main
      show: { from zxid: zxid, file: f.path }
      marks:
        - at: 686 getZxidFromName
          lines: 2
          note: The files come newest first. `zxid` is the first transaction after the snapshot.
        - at: 690 storedFiles
          lines: 2
          note: A name does not say where a log ends, so one older log would be read too.
    ours:
      file: 20-data-files/file-names.ts
      at: logsFrom
      show: { from zxid: fromZxid }

  - on: zoo1
    caption: A log has no index, so the server reads it from the start, and first replays the session.
    apache:
      at: FileTxnSnapLog.fastForwardFromEdits
      calls: FileTxnSnapLog.processTransaction
      thread: main
      show: { op: hdr.type, zxid: hdr.zxid }
      when: { zxid: '0x1' }
      marks:
        - { at: 350 processTransaction, note: 'Applies the entry that the iterator `itr` has just read.' }
        - { at: 361 next, note: 'Reads the following entry, the `create`, in steps 9 to 11.' }
      folds:
        - { at: 331 highestZxid, lines: 4 }
        - { at: 337 iterator, lines: 2 }
        - { at: 340 hdr, lines: 9 }
        - { at: 351 compareDigest, lines: 9 }
        - { at: 365 finally, lines: 12 }
    ours:
      file: 32-storage/database/data-files.ts
      at: DataFiles.replay
      calls: onTransaction
      show: { op: transaction.header.type, zxid: transaction.header.zxid }
      when: { zxid: '0x1' }
      marks: [{ at: of reader }]

  - on: zoo1
    caption: The reader finds the `B` right after the body, so the write of this entry was not cut short.
    apache:
      at: Util.readTxnBytes
      calls: BinaryInputArchive.readByte
      thread: main
      show: { length: bytes.length }
      marks:
        - { at: 159 readBuffer, note: 'Reads the length, and then that many bytes.' }
        - at: 165 readByte
          lines: 3
          note: Any other byte counts as a torn write, and the caller ignores the rest of the file.
      folds: [{ at: 160 preallocate, lines: 5 }]
    ours:
      file: 20-data-files/txn-log-reader.ts
      at: findEntryEnd
      before: memory[bodyEnd]
      show: { length: bodyBytes }
      marks: [{ at: const bodyBytes }]
      folds: [{ at: // Adler-32 fills, lines: 4 }]

  - on: zoo1
    caption: The body still has the checksum that was written in step 4, so it is safe to decode.
    apache:
      at: FileTxnIterator.next
      calls: SerializeUtils.deserializeTxn
      thread: main
      show: { stored checksum: crcValue, computed checksum: crc.adler }
      marks:
        - at: 799 crcValue
          lines: 2
          note: A complete entry with a wrong checksum counts as corruption. This exception stops the startup.
      folds: [{ at: 785 ia, lines: 3 }, { at: 791 preallocate, lines: 6 }, { at: 803 hdr, lines: 20 }]
    ours:
      file: 20-data-files/txn-log-reader.ts
      at: TxnLogReader.next
      calls: readTransactionAt
      show: { checksum: this.window.memory.readUInt32BE(startBytes - this.window.baseBytes + 4) }
      marks:
        - { at: findEntryEnd(, note: 'Returns an offset only if the checksum matches too.' }
    difference: As before, the two checksums cover different session IDs and timestamps.

  - on: zoo1
    caption: Jute records carry no type, so the opcode in the header decides how the rest of the body is read.
    apache:
      at: SerializeUtils.deserializeTxn
      calls: CreateTxn.deserialize
      thread: main
      show: { op: hdr.type, record: txn }
      marks:
        - { at: 61 hdr }
        - { at: 76 CreateTxn, note: 'The opcode selects the class, and the class knows its fields.' }
        - at: 106 deserialize
          note: An entry in an older format has fewer fields, which the server notices by an `EOFException`.
      folds: [{ at: 57 hdr, lines: 3 }]
    ours:
      file: 06-network-protocol/transactions/txn.ts
      at: readTransaction
      calls: readTxnBody
      show: { op: header.type }

  - on: zoo1
    caption: The next length is 0, and that is all that marks the end of a log, so the reader looks for another file.
    apache:
      at: FileTxnIterator.next
      calls: FileTxnIterator.goToNextLog
      thread: main
      show: { logs left: storedFiles.size }
      marks:
        - at: 792 bytes
          lines: 2
          note: Empty means padding, as here, and null means a torn write. Both lead to the `catch` below.
        - { at: 814 goToNextLog, lines: 2, note: 'There is no other log, so the replay is complete.' }
      folds:
        - { at: 785 ia, lines: 3 }
        - { at: 795 EOF, lines: 11 }
        - { at: 808 inputStream, lines: 6 }
        - { at: 817 next, lines: 7 }
    ours:
      file: 20-data-files/txn-log-reader.ts
      at: TxnLogReader.resolveEnd
      calls: classifyTail
      show: { reason: stopReason, position: endBytes }
    difference: Zoowalk also checks that the rest of the file is zeros, so a damaged length cannot hide later entries.
