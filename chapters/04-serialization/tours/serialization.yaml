# The steps of traces/scenarios/serialization.ts. traces/README.md explains the fields.
title: One create, serialized three times
setting: A client has created `/payout` on a standalone server. It now runs `create /payout/config batch=100`.
steps:
  - on: client
    caption: The frame's length is not known yet, so the client starts with a placeholder for it.
    apache:
      at: Packet.createBB
      calls: BinaryOutputArchive.writeInt
      thread: SendThread
      show: { op: requestHeader.type, xid: requestHeader.xid }
      when: { op: create }
      marks:
        - { at: 311 writeInt, note: '`boa` is a new archive over a growing byte array. It ignores the tag, `"len"`.' }
        - { at: 318 serialize, note: "The record's generated code writes its fields, one after another." }
        - { at: 322 putInt, note: 'Backpatches the placeholder. The length does not count its own four bytes.' }
    ours:
      file: 10-client-cnxn/session/client-cnxn-socket.ts
      at: ClientCnxnSocket.send
      calls: output.writeInt
      show: { op: frame.request.type, xid: frame.xid }
      when: { op: create }
      marks: [{ at: frame.writeFrame }, { at: output.patchInt }]
      folds: [{ at: // The frames of a batch, lines: 4 }]

  - on: client
    caption: The path is encoded before its length is written, because that length counts bytes and not characters.
    apache:
      at: BinaryOutputArchive.writeString
      calls: BinaryOutputArchive.writeInt
      thread: SendThread
      show: { string: s, bytes: strLen }
      marks:
        - at: 118 stringToByteBuffer
          note: Jute's own encoder, which turns each `char` into one, two or three bytes. This path needs only one for
            each.
        - at: 120 writeInt
          lines: 2
          note: The length tells the reader where the string ends. There is no terminator.
    ours:
      file: 04-serialization/binary-archive.ts
      at: BinaryOutputArchive.writeString
      calls: view.setInt32
      show: { string: value, bytes: end - start }
      when: { string: /payout/config }
      marks:
        - { at: writeJuteString, note: 'Encodes in place, after a gap for the length.' }

  - on: client
    caption: The length has been backpatched, and the 74 bytes from the start of this chapter are ready to send.
    apache:
      at: ClientCnxnSocketNIO.doIO
      calls: SocketChannelImpl.write
      thread: SendThread
      show: { bytes: p.bb.capacity }
      when: { bytes: '74' }
      marks:
        - { at: 117 createBB }
        - { at: 119 write, note: '`bb` is the whole frame: 4 bytes of length, 8 of header and 62 of body.' }
      folds: [{ at: 69 sock, lines: 36 }, { at: 112 requestHeader, lines: 5 }, { at: 120 hasRemaining, lines: 11 }]
    ours:
      file: 10-client-cnxn/session/client-cnxn-socket.ts
      at: ClientCnxnSocket.send
      calls: scheduleFlush
      show: { bytes: output.position - start }
      when: { bytes: '74' }
      marks: [{ at: output.patchInt }, { at: scheduleFlush }]

  - on: zoo1
    caption: The server checks the length before it allocates a buffer, since a client can claim any number.
    apache:
      at: NIOServerCnxn.readLength
      reads: BinaryInputArchive.maxBuffer
      thread: NIO worker
      via: { kind: message, name: request, fromProcess: client, fromThread: SendThread }
      show: { length: len }
      when: { length: '70' }
      marks:
        - { at: 565 maxBuffer, note: '`maxBuffer` is `jute.maxbuffer`. The exception closes the connection.' }
        - { at: 576 allocate, note: 'Without the check, four bytes from a client could allocate 2 GiB here.' }
      folds: [{ at: 562 initialized, lines: 3 }, { at: 571 isZKServerRunning, lines: 5 }]
    ours:
      file: 06-network-protocol/framing.ts
      at: FrameParser.next
      calls: FrameLengthError
      show: { length: lengthBytes }
      when: { length: '70' }
    difference: Zoowalk needs no buffer for a frame that arrives whole, because it decodes it from the received chunk.

  - on: zoo1
    caption: The worker passes the body on undecoded, with the opcode as the only indication of which record it holds.
    apache:
      at: NIOServerCnxn.readRequest
      calls: ZooKeeperServer.processPacket
      thread: NIO worker
      show: { op: h.type, xid: h.xid }
      when: { op: create }
      marks:
        - { at: 400 byteBuffer2Record, note: 'Decodes the header, which is two integers: the xid and the opcode.' }
        - { at: 401 slice, note: 'Wraps the rest of the buffer without reading or copying it.' }
    ours:
      file: 07-standalone-startup/server-cnxn.ts
      at: ServerCnxn.readFrame
      calls: server.submit
      show: { op: type, xid: xid }
      when: { op: create }
      marks: [{ at: RequestHeader.read }]

  - on: zoo1
    caption: The remaining 62 bytes contain no field names or types, so the record reads them in a fixed order.
    apache:
      at: ByteBufferRequestRecord.readRecord
      calls: ByteBufferInputStream.byteBuffer2Record
      thread: prep
      via: { kind: queue, name: submittedRequests, fromThread: throttler }
      show: { bytes: request.capacity, record: record }
      marks:
        - { at: 43 constructor, note: 'Creates an empty record, of the class that the caller chose by the opcode.' }
        - at: 45 byteBuffer2Record
          note: "Runs the record's generated code: path, data, ACL, flags. The caller turns an exception into
            `MarshallingError`."
    ours:
      file: 12-request-processors/operations/operation-table.ts
      at: decodeRequest
      calls: operation.decode
      show: { bytes: archive.remainingBytes }
      when: { bytes: '62' }
      marks: [{ at: operationTable.get }]
    difference: Zoowalk decodes the body as soon as it arrives, because the network's chunk will be reused.

  - on: zoo1
    caption: The data's length comes from the client, so it is checked before an array is allocated.
    apache:
      at: BinaryInputArchive.readBuffer
      calls: BinaryInputArchive.checkLength
      thread: prep
      show: { length: len }
      marks:
        - { at: 129 checkLength, note: 'Compares it with a fixed limit. A stream cannot tell how many bytes are left.' }
        - { at: 131 readFully, note: 'A length beyond the end of the frame fails only here, after the allocation.' }
        - { at: 167 totalBufferSize }
    ours:
      file: 04-serialization/binary-archive.ts
      at: BinaryInputArchive.readBuffer
      calls: consume
      show: { length: length }
      marks:
        - { at: readLength, note: 'Checks the fixed limit.' }
        - { at: consume, note: 'Also checks that the bytes are there.' }
    question:
      text: '`jute.maxbuffer` limits a frame to 1,048,575 bytes. What is the largest length that this check accepts for
        a field?'
      print: this.totalBufferSize
      answer: Twice that limit. The same class reads the log and the leader's packets, whose records can be larger than
        the request that they came from. For a client's request, the check of the frame is the stricter one.

  - on: zoo1
    caption: The ACL's count only drives a loop, so a false count cannot cause a large allocation.
    apache:
      at: BinaryInputArchive.startVector
      calls: BinaryIndex.<init>
      thread: prep
      show: { count: len }
      marks:
        - { at: 65 n, note: '`n` is what remains of the count, so a count of −2 reads as an empty list.' }
        - at: 150 BinaryIndex
          note: Only a counter. The record reads one element for each turn, and fails when the bytes run out.
    ours:
      file: 06-network-protocol/znode/create-request.ts
      at: readAcl
      show: { count: archive.buffer.readInt32BE(archive.position) }
    difference: Zoowalk recognizes the bytes of the open ACL and skips them, so it calls `readVector` only for other
      ACLs.

  - on: zoo1
    caption: The log gets a different record, the transaction, with results such as the zxid and the parent's new
      `cversion`.
    apache:
      at: Util.marshallTxnEntry
      calls: CreateTxn.serialize
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { zxid: hdr.zxid, parent's cversion: txn.parentCVersion }
      marks:
        - { at: 190 txn, note: 'A `CreateTxn`, written by the same kind of archive as the request in step 1.' }
        - { at: 195 toByteArray, note: 'The log stores this array with a checksum and a length.' }
    ours:
      file: 06-network-protocol/transactions/txn.ts
      at: writeTransaction
      calls: writeTxnBody
      show: { zxid: transaction.header.zxid, parent's cversion: transaction.body.record.parentCVersion }
    difference: Zoowalk has no sync thread, and serializes the transaction directly into the log's buffer.

  - on: zoo1
    caption: The third record is the reply, whose header and body are serialized separately and then measured.
    apache:
      at: ServerCnxn.serialize
      calls: ServerCnxn.serializeRecord
      thread: sync
      show: { header bytes: header.length, path: r.path }
      # An earlier call serializes the header.
      when: { header bytes: '16', path: /payout/config }
      marks:
        - { at: 198 header }
        - { at: 235 serializeRecord, note: 'The body is only the path: 4 bytes of length and 14 of text.' }
        - { at: 244 lengthBuffer, note: 'The length, 34, gets a buffer of its own, so nothing is backpatched.' }
      folds: [{ at: 201 cache, lines: 18 }, { at: 240 serverStats, lines: 4 }, { at: 245 rewind, lines: 11 }]
    ours:
      file: 07-standalone-startup/connection/cnxn-output.ts
      at: CnxnOutput.endReply
      calls: this.endFrame
      show: { length: archive.position - frameStart - 4, zxid: zxid }
      when: { length: '34' }
    difference: Zoowalk writes the reply directly into the connection's one output buffer, and backpatches its length.

  - on: client
    caption: The reply has no opcode, so the client can decode its body only because it remembers the request.
    apache:
      at: SendThread.readResponse
      calls: CreateResponse.deserialize
      thread: SendThread
      via: { kind: message, name: reply, fromProcess: zoo1, fromThread: NIO worker }
      show: { xid: replyHdr.xid, record: packet.response }
      when: { xid: '2' }
      marks:
        - { at: 886 replyHdr, note: 'Every reply starts with the same header.' }
        - { at: 938 pendingQueue }
        - at: 960 deserialize
          note: '`create` stored this empty record in the packet. After an error, no body follows.'
      folds: [{ at: 887 getXid, lines: 45 }, { at: 935 size, lines: 3 }, { at: 945 requestHeader, lines: 14 }]
    ours:
      file: 10-client-cnxn/outstanding-requests.ts
      at: OutstandingRequests.receive
      calls: packet.receive
      show: { xid: header.xid, op: packet.request.type }
      when: { xid: '2' }
      marks: [{ at: sent.peek }]
