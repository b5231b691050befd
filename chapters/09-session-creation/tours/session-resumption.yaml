# The steps of traces/scenarios/session-resumption.ts. traces/README.md explains the fields.
title: A session moves to another follower
setting: '`zoo3` leads, and `zoo1` and `zoo2` follow. A client has created an ephemeral znode through `zoo1`, which now
  crashes.'
steps:
  - on: client
    caption: The client connects to another server, and presents its session and the last zxid that it has seen.
    apache:
      at: SendThread.primeConnection
      calls: ConnectRequest.<init>
      thread: SendThread
      show: { session: sessId, seen zxid: this$0.lastZxid }
      marks:
        - at: 1012 ConnectRequest
          note: The same record as for a new session, but with an ID and a password. `lastZxid` comes from the latest
            reply.
      folds: [{ at: 1013 backwards, lines: 79 }]
    ours:
      file: 10-client-cnxn/client-cnxn.ts
      at: ClientCnxn.sendConnectRequest
      calls: send
      show: { session: request.sessionId, seen zxid: request.lastZxidSeen }
      marks: [{ at: lastZxidSeen }, { at: NO_SESSION, lines: 2 }]

  - on: zoo2
    caption: The server compares the two zxids before it looks at the password or asks the leader.
    apache:
      at: ZooKeeperServer.processConnectRequest
      reads: DataTree.lastProcessedZxid
      thread: NIO worker
      via: { kind: message, name: ConnectRequest, fromProcess: client, fromThread: SendThread }
      show: { seen zxid: request.lastZxidSeen, own zxid: zkDb.dataTree.lastProcessedZxid }
      marks:
        - { at: 1504 getLastZxidSeen }
        - at: 1516 CloseRequestException
          note: Not reached here. The exception would close the connection.
        - { at: 1555 reopenSession }
      folds:
        - { at: 1473 sessionId, lines: 31 }
        - { at: 1505 msg, lines: 9 }
        - { at: 1518 sessionTimeout, lines: 14 }
        - { at: 1541 validateSession, lines: 14 }
    ours:
      file: 09-session-creation/session-handshake.ts
      at: decideHandshake
      before: request.lastZxidSeen > server.lastZxid
      show: { seen zxid: request.lastZxidSeen, own zxid: server.lastZxid }
      folds: [{ at: // Without a quorum, lines: 4 }]

  - on: zoo2
    caption: The password is derived from the session ID, so a server that has never met the client can check it.
    apache:
      at: ZooKeeperServer.reopenSession
      thread: NIO worker
      show: { session: sessionId }
      marks:
        - { at: 1079 superSecret, note: '`superSecret` is a constant in the source, the same on every server.' }
        - { at: 1086 generatePasswd }
        - { at: 1133 finishSessionInit, note: 'A wrong password gets the response for an expired session.' }
    ours:
      file: 09-session-creation/session-handshake.ts
      at: isSessionPassword
      show: { session: id }

  - on: zoo2
    caption: Only the leader tracks the expiry of this session, so the follower cannot tell whether it is still open.
    apache:
      at: LearnerZooKeeperServer.revalidateSession
      calls: Learner.validateSession
      thread: NIO worker
      show: { session: sessionId }
      marks:
        - { at: 90 isLocalSession, note: 'False here. A local session, which is optional, exists on one server only.' }
        - at: 93 validateSession
          note: Asks the leader. The `Learner` is a follower's or an observer's end of the connection to it.
    ours:
      file: 07-standalone-startup/zookeeper-server.ts
      at: ZooKeeperServer.reopenSession
      calls: chain.resume
      show: { session: session.id }
      marks:
        - { at: chain.resume, note: "A follower's chain asks the leader, and calls back with the answer." }

  - on: zoo2
    caption: The follower sets the connection aside and asks the leader, without involving the request processors.
    apache:
      at: Learner.validateSession
      calls: Learner.writePacket
      thread: NIO worker
      show: { session: clientId, packet: qp.type }
      marks:
        - { at: 172 pendingRevalidations, note: 'The connection waits here, under its session ID, until step 7.' }
        - { at: 179 writePacket, note: 'Sends the packet to the leader. The worker does not wait for the answer.' }
    ours:
      file: 18-follower/learner-request-chain.ts
      at: LearnerRequestChain.resume
      calls: leader.send
      show: { session: session.id }
      marks: [{ at: pendingRevalidations.push }]

  - on: zoo3
    caption: The leader records `zoo2`, a learner in the code's terms, as the session's owner. It does so before it
      answers, and so before the client can write through `zoo2`.
    apache:
      at: Leader.revalidateSession
      calls: ZooKeeperServer.setOwner
      thread: LearnerHandler
      via: { kind: message, name: REVALIDATE, fromProcess: zoo2, fromThread: NIO worker }
      show: { open: valid, owner: learnerHandler.sid }
      marks:
        - { at: 1778 checkIfValidGlobalSession, note: 'Also restarts the timeout of a session that is open.' }
        - { at: 1782 setOwner, note: '`learnerHandler` is the leader''s end of its connection to `zoo2`.' }
        - { at: 1796 writeBoolean, lines: 3, note: 'The answer goes back in the same REVALIDATE packet.' }
      folds: [{ at: 1771 bis, lines: 7 }]
    ours:
      file: 17-leader/requests/leader-sessions.ts
      at: LeaderSessions.revalidateSession
      calls: moveSession
      show: { session: sessionId, owner: learnerId }
      marks:
        - { at: this.moveSession, note: 'Makes this learner the owner if the session is open.' }

  - on: zoo2
    caption: The leader's answer arrives on another thread, which finds the waiting connection and responds.
    apache:
      at: Learner.revalidate
      calls: ZooKeeperServer.finishSessionInit
      thread: QuorumPeer
      via: { kind: message, name: REVALIDATE, fromProcess: zoo3, fromThread: Sender }
      show: { session: sessionId, open: valid }
      marks:
        - { at: 879 pendingRevalidations, note: 'The connection that step 5 set aside.' }
        - { at: 883 finishSessionInit, note: 'Sends the ConnectResponse, as it does for a new session.' }
    ours:
      file: 18-follower/learner-request-chain.ts
      at: LearnerRequestChain.onRevalidateReply
      calls: callback
      show: { session: sessionId, open: isOpen }

  - on: client
    caption: The response has the same session ID, so the client still owns its znode, and nothing was logged.
    apache:
      at: SendThread.onConnected
      writes: ClientCnxn.sessionId
      thread: SendThread
      via: { kind: message, name: ConnectResponse, fromProcess: zoo2, fromThread: NIO worker }
      show: { session: _sessionId, timeout: _negotiatedSessionTimeout }
      marks:
        - { at: 1413 negotiatedSessionTimeout, note: 'False here. A timeout of 0 would mean an expired session.' }
        - { at: 1434 sessionId, note: 'The ID that the client sent in step 1.' }
      folds: [{ at: 1414 changeZkState, lines: 10 }, { at: 1426 readOnly, lines: 8 }, { at: 1437 seenRwServerBefore }]
    ours:
      file: 10-client-cnxn/client-cnxn.ts
      at: ClientCnxn.onConnectResponse
      calls: session.update
      show: { session: response.sessionId, timeout: response.timeOut }
      marks: [{ at: response.timeOut <= 0, values: [timeout] }]
