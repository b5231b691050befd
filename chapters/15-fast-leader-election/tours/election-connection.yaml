# The steps of traces/scenarios/election-connection.ts. traces/README.md explains the fields.
title: Two servers agree on one connection
setting: '`zoo2` and `zoo3` are running. `zoo1` starts, and has a vote to send to `zoo2`.'
steps:
  - on: zoo1
    caption: Election connections are opened on demand, so `zoo1` checks whether it has one to `zoo2`, and finds none.
    apache:
      at: QuorumCnxManager.connectOne
      # The election loop also connects, if no vote arrives in time.
      thread: [WorkerSender, QuorumPeer]
      show: { peer: sid }
      when: { peer: '2' }
      marks:
        - { at: 740 senderWorkerMap, note: 'The map has a sender thread for each connected peer, by its server ID.' }
        - { at: 754 recreateSocketAddresses, note: 'A peer that was restarted may have a new IP address.' }
        - { at: 761 connectOne, note: "Uses the address from the peer's `server.2` line." }
      folds: [{ at: 742 isMultiAddressEnabled, lines: 6 }, { at: 756 lastSeenQV, lines: 2 }]
    ours:
      file: 15-fast-leader-election/quorum-cnx-manager.ts
      at: QuorumCnxManager.connectOne
      show: { peer: to }
      when: { peer: '2' }
      marks: [{ at: new FirstReachableConnector }]
      folds: [{ at: const others, lines: 15 }, { at: 'onConnected: (', lines: 7 }]

  - on: zoo1
    caption: The attempt goes to a thread pool, so that an unreachable peer cannot delay the votes for the others.
    apache:
      at: QuorumCnxManager.initiateConnectionAsync
      reads: QuorumCnxManager.connectionExecutor
      thread: [WorkerSender, QuorumPeer]
      show: { peer: sid }
      when: { peer: '2' }
      marks:
        - at: 420 inprogressConnections
          note: Every vote asks for a connection. The set allows one attempt per peer.
        - at: 427 connectionExecutor
          note: The task connects the socket, which can block for five seconds by default.
      folds: [{ at: 428 connectionThreadCnt, lines: 9 }]
    ours:
      file: 15-fast-leader-election/connections/connect-first-reachable.ts
      at: FirstReachableConnector.tryNext
      before: network.connect
      marks:
        - { at: network.connect, note: 'Returns at once, and reports the result in a callback.' }

  - on: zoo1
    caption: '`zoo1` has connected, and sends its ID and its address, because the socket alone does not identify a
      server.'
    apache:
      at: QuorumCnxManager.startConnection
      calls: QuorumPeer.getMyId
      thread: connection pool
      via: { kind: queue, name: connectionExecutor, fromThread: WorkerSender }
      # An earlier log statement also asks for the ID, but `protocolVersion` is not in scope there.
      show: { peer: sid, own ID: self.myid, version: protocolVersion }
      when: { peer: '2' }
      marks:
        - at: 480 protocolVersion
          note: 'Negative on purpose: old releases sent the ID first, and the receiver tells the two apart by the sign.'
        - { at: 481 getMyId, note: '`dout` writes to the socket, and `self` is this server.' }
        - { at: 492 addr_bytes, note: "This server's election address, at which the peer can connect back." }
      folds:
        - { at: 464 dout, lines: 2 }
        - { at: 468 BufferedOutputStream, lines: 12 }
        - { at: 483 election, lines: 8 }
        - { at: 495 din, lines: 42 }
    ours:
      file: 15-fast-leader-election/quorum-cnx-manager.ts
      at: QuorumCnxManager.onConnected
      calls: connection.write
      show: { peer: to, own ID: id }
      when: { peer: '2' }
      folds: [{ at: connectors.delete, lines: 5 }]
    difference: Zoowalk's sockets connect in the background, so it needs no pool.

  - on: zoo1
    caption: It closes the socket at once, because only a connection from the higher ID to the lower one is kept.
    apache:
      at: QuorumCnxManager.startConnection
      calls: QuorumCnxManager.closeSocket
      thread: connection pool
      show: { peer: sid, own ID: self.myid }
      when: { peer: '2' }
      marks:
        - at: 510 sid
          note: Two servers can connect to each other at the same time. This tiebreak, the “challenge”, picks one
            connection. `sid` is the peer's ID.
        - { at: 512 closeSocket, note: 'The ID and the address have been sent. They are a request to connect back.' }
      folds: [{ at: 464 dout, lines: 44 }]
    ours:
      file: 15-fast-leader-election/quorum-cnx-manager.ts
      at: QuorumCnxManager.onConnected
      calls: connection.end
      show: { peer: to, own ID: id }
      when: { peer: '2' }
      marks: [{ at: to < id }]
      folds: [{ at: connectors.delete, lines: 5 }]

  - on: zoo2
    caption: '`zoo2` accepts the connection, and has to read from it to learn which server has opened it.'
    apache:
      at: ListenerHandler.acceptConnections
      calls: QuorumCnxManager.receiveConnection
      thread: election listener
      via: { kind: message, name: connect, fromProcess: zoo1, fromThread: connection pool, sentAt: 3 }
      waits: true
      marks:
        - { at: 1071 accept, note: '`client` is another server, on the election port.' }
        - at: 1082 receiveConnection
          note: Reads the ID and the address on this thread, which accepts no other connection in the meantime.
      folds: [{ at: 1062 numRetries, lines: 2 }, { at: 1074 Receive, lines: 5 }, { at: 1084 numRetries, lines: 37 }]
    ours:
      file: 15-fast-leader-election/quorum-cnx-manager.ts
      at: QuorumCnxManager.accept
      marks:
        - { at: ElectionConnection.accepted, note: 'Calls `onInitialMessage` once the ID has arrived.' }

  - on: zoo2
    caption: '`zoo1` has the lower ID, so `zoo2` treats its connection as a request to connect back.'
    apache:
      at: QuorumCnxManager.handleConnection
      calls: QuorumCnxManager.connectOne
      thread: election listener
      show: { peer: sid, own ID: self.myid }
      when: { peer: '1' }
      marks:
        - at: 635 sid
          values: [peer, own ID]
          note: The other half of the tiebreak. `sid` is the ID that the peer has just sent.
        - at: 641 senderWorkerMap
          lines: 3
          note: A peer that asks for a connection has none, so any old one is dead.
        - { at: 650 closeSocket }
        - { at: 653 connectOne, note: 'Steps 2 and 3 now run on `zoo2`, with the address that `zoo1` has sent.' }
      folds: [{ at: 595 sid, lines: 40 }]
    ours:
      file: 15-fast-leader-election/quorum-cnx-manager.ts
      at: QuorumCnxManager.onInitialMessage
      calls: connectBack
      show: { peer: sender, own ID: id }
      when: { peer: '1' }
      marks: [{ at: sender > id, values: [peer, own ID] }]
      folds: [{ at: const description, lines: 5 }]

  - on: zoo2
    caption: This time the higher ID has connected, so `zoo2` keeps the socket, and gives it a sender and a receiver
      thread.
    apache:
      at: QuorumCnxManager.startConnection
      calls: SendWorker.<init>
      thread: connection pool
      via: { kind: queue, name: connectionExecutor, fromThread: election listener }
      show: { peer: sid, own ID: self.myid }
      when: { peer: '1' }
      marks:
        - { at: 510 sid, values: [peer, own ID], note: 'The same test as in step 4, which is now false.' }
        - { at: 516 SendWorker, lines: 2, note: 'Reading and writing both block, so each direction has a thread.' }
        - { at: 526 senderWorkerMap, note: 'From now on, the test in step 1 finds a connection.' }
      folds: [{ at: 464 dout, lines: 46 }, { at: 518 setRecv, lines: 7 }, { at: 528 queueSendMap }]
    ours:
      file: 15-fast-leader-election/quorum-cnx-manager.ts
      at: QuorumCnxManager.onConnected
      calls: attachConnection
      show: { peer: to, own ID: id }
      when: { peer: '1' }
      marks: [{ at: to < id, values: [peer, own ID] }]
      folds: [{ at: connectors.delete, lines: 5 }]
    difference: Zoowalk attaches the socket to a `PeerLink`, which needs no threads.

  - on: zoo1
    caption: '`zoo1` keeps its end too, so the pair has exactly one connection, whichever server asked first.'
    apache:
      at: QuorumCnxManager.handleConnection
      calls: SendWorker.<init>
      thread: election listener
      via: { kind: message, name: connect, fromProcess: zoo2, fromThread: connection pool }
      waits: true
      show: { peer: sid, own ID: self.myid }
      when: { peer: '2' }
      marks:
        - { at: 635 sid, values: [peer, own ID], note: 'False, because this connection comes from a higher ID.' }
        - { at: 663 SendWorker, lines: 2, note: 'The same two threads as at the other end.' }
        - { at: 670 finish, note: 'A new connection replaces any older one to the same peer.' }
      folds: [{ at: 595 sid, lines: 40 }, { at: 637 replica, lines: 20 }, { at: 675 queueSendMap }]
    ours:
      file: 15-fast-leader-election/quorum-cnx-manager.ts
      at: QuorumCnxManager.onInitialMessage
      calls: keepIncoming
      show: { peer: sender, own ID: id }
      when: { peer: '2' }
      marks: [{ at: sender > id, values: [peer, own ID] }]
      folds: [{ at: const description, lines: 5 }]

  - on: zoo1
    caption: The vote has waited in its queue all this time, and now goes out on the connection that `zoo2` opened.
    apache:
      at: SendWorker.run
      calls: SendWorker.send
      thread: SendWorker
      via: { kind: queue, name: queueSendMap, fromThread: WorkerSender, sentAt: 1 }
      show: { peer: sid }
      when: { peer: '2' }
      marks:
        - at: 1272 queueSendMap
          note: The queue belongs to the manager, so it exists with or without a connection.
        - { at: 1274 pollSendQueue }
        - { at: 1282 send, note: 'Writes the vote to the socket.' }
      folds: [{ at: 1238 threadCnt, lines: 28 }, { at: 1284 InterruptedException, lines: 14 }]
    ours:
      file: 15-fast-leader-election/peer-link.ts
      at: PeerLink.flush
      calls: write
      show: { peer: this.connection.peer }
      when: { peer: '2' }
    difference: Zoowalk writes the waiting vote as soon as it attaches the socket.
