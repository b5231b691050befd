# The steps of traces/scenarios/ensemble-startup.ts. traces/README.md explains the fields.
title: A member starts, follows, and loses its leader
setting: '`zoo2` and `zoo3`, two of three servers, start with empty disks. Once they serve clients, `zoo3` is killed.'
steps:
  - on: zoo2
    caption: All servers have the same server lines, so this one reads the `myid` file to learn which of them it is.
    apache:
      at: QuorumPeerConfig.setupQuorumPeerConfig
      calls: QuorumPeerConfig.setupMyId
      thread: main
      show: { voters: quorumVerifier.votingMembers.size }
      marks:
        - at: 659 parseDynamicConfig
          values: [voters]
          note: Turns the server lines into an object that knows who votes.
        - { at: 660 setupMyId, note: 'Sets `serverId` from the file in `dataDir`.' }
        - { at: 663 checkValidity, note: 'An ensemble member must have `myid`, `initLimit` and `syncLimit`.' }
    ours:
      file: 08-cluster-startup/config/configuration.ts
      at: readConfiguration
      calls: readMyId
      show: { voters: list.quorum.votingMembers.size }
      marks: [{ at: requireTickLimits }]
      folds:
        - { at: 'const entries =', lines: 62 }
        - { at: const tlsEntry, lines: 6 }
        - { at: config.extendedTypesEnabled, lines: 25 }

  - on: zoo2
    caption: With more than one voter, the same entry point starts an ensemble member instead of a standalone server.
    apache:
      at: QuorumPeerMain.initializeAndRun
      calls: QuorumPeerMain.runFromConfig
      thread: main
      show: { id: config.serverId }
      marks:
        - { at: 125 parse }
        - { at: 136 isDistributed, note: 'True if there are several voters, or with `standaloneEnabled=false`.' }
        - { at: 137 runFromConfig, note: 'Runs an ensemble member, and returns only when it has shut down.' }
      folds: [{ at: 128 purge, lines: 7 }]
    ours:
      file: commands/server/server-command.node.ts
      at: runServer
      calls: createSecuredPeer
      show: { id: configuration.myId }
      marks: [{ at: await loadConfiguration }, { at: createSecuredPeer }]
      folds: [{ at: 'const log =', lines: 11 }, { at: const options, lines: 6 }, { at: monitorMemory, lines: 35 }]

  - on: zoo2
    caption: The client port is bound before any data is loaded, so a port conflict ends the startup early.
    apache:
      at: QuorumPeerMain.runFromConfig
      calls: NIOServerCnxnFactory.configure
      thread: main
      marks:
        - { at: 169 configure, note: 'Binds the port, but starts no thread to accept connections yet.' }
        - { at: 177 getQuorumPeer, note: 'Creates the peer. The next 50 lines copy the configuration into it.' }
        - { at: 229 start, note: 'The data is loaded in here.' }
        - { at: 231 join, note: 'The peer is a thread, and the main thread waits for it to exit.' }
      folds: [{ at: 146 try, lines: 20 }]
    ours:
      file: 08-cluster-startup/quorum-peer.ts
      at: QuorumPeer.start
      calls: cnxns.open
      folds:
        - { at: // Do not take a snapshot, lines: 8 }
        - { at: retireOutdatedMembershipFile, lines: 6 }
        - { at: "'success'", lines: 7 }

  - on: zoo2
    caption: The peer loads its data before it starts anything, because its vote depends on how recent that data is.
    apache:
      at: QuorumPeer.start
      calls: QuorumPeer.loadDataBase
      thread: main
      show: { id: myid }
      marks:
        - { at: 1135 loadDataBase, note: 'Restores the tree and the epochs, as the next step shows.' }
        - { at: 1142 startLeaderElection, note: 'Prepares the election, but sends no vote yet.' }
        - { at: 1144 start, note: '`QuorumPeer` extends `Thread`, so this starts its `run` method.' }
      folds: [{ at: 1132 getView, lines: 3 }, { at: 1137 try, lines: 5 }]
    ours:
      file: 08-cluster-startup/quorum-peer.ts
      at: QuorumPeer.start
      calls: openDatabase
      show: { id: id }
      folds:
        - { at: // Do not take a snapshot, lines: 8 }
        - { at: retireOutdatedMembershipFile, lines: 6 }
        - { at: "'success'", lines: 7 }

  - on: zoo2
    caption: The epochs are read from files of their own, because a server can enter an epoch without logging a
      transaction in it.
    apache:
      at: QuorumPeer.loadDataBase
      calls: QuorumPeer.readLongFromFile
      thread: main
      show: { last zxid: lastProcessedZxid }
      marks:
        - { at: 1149 loadDataBase, note: 'Reads a snapshot and replays the log, as on a standalone server.' }
        - at: 1155 currentEpoch
          note: The epoch of the last leader that this server synchronized with. A new server has no file, and starts
            with 0.
        - { at: 1183 acceptedEpoch, note: 'The highest epoch that it has promised to join.' }
      folds: [{ at: 1156 FileNotFoundException, lines: 26 }, { at: 1184 FileNotFoundException, lines: 22 }]
    ours:
      file: 08-cluster-startup/quorum-peer.ts
      at: QuorumPeer.start
      calls: loadEpochs
      show: { last zxid: lastAppendedZxid }
      folds:
        - { at: // Do not take a snapshot, lines: 8 }
        - { at: retireOutdatedMembershipFile, lines: 6 }
        - { at: "'success'", lines: 7 }

  - on: zoo2
    caption: The client port starts to accept connections, but has no server behind it, so it refuses every session.
    apache:
      at: QuorumPeer.startServerCnxnFactory
      calls: NIOServerCnxnFactory.start
      thread: main
      show: { server: cnxnFactory.zkServer }
      marks:
        - at: 2116 start
          note: Starts the port's threads. While `zkServer` is null, they answer four-letter words, and close a client's
            connection at its first frame.
    ours:
      file: 08-cluster-startup/quorum-peer.ts
      at: QuorumPeer.installNotServingServer
      calls: setZooKeeperServer
    difference: Zoowalk installs a `NotServingServer`, so that the connection code needs no check for a missing server.

  - on: zoo2
    caption: The peer knows of no other candidate, so its initial vote is for itself, with the history that it has
      loaded.
    apache:
      at: QuorumPeer.startLeaderElection
      writes: QuorumPeer.currentVote
      thread: main
      show: { id: myid, last zxid: zkDb.dataTree.lastProcessedZxid, epoch: currentEpoch }
      marks:
        - { at: 1216 LOOKING, note: 'Every new peer is in this state.' }
        - { at: 1217 currentVote, note: "The election's result will replace this vote, in step 10." }
      folds: [{ at: 1219 IOException, lines: 5 }]
    ours:
      file: 08-cluster-startup/quorum-peer.ts
      at: QuorumPeer.initialVoteZxid
      before: return zxid(
      show: { last zxid: this.database.lastAppendedZxid, epoch: this.epochs.current }
      folds: [{ at: // A pending restore, lines: 2 }]
    difference: Zoowalk creates the vote only when an election begins, because nothing reads it earlier.

  - on: zoo2
    caption: The election gets threads of its own, so that it can answer other peers whatever role this one takes.
    apache:
      at: QuorumPeer.createElectionAlgorithm
      calls: FastLeaderElection.start
      thread: main
      show: { algorithm: electionAlgorithm }
      marks:
        - { at: 1369 listener, note: 'Binds the election port, and accepts connections from other peers.' }
        - at: 1371 fle
          note: Starts one thread that sends votes and one that receives them. Both outlive the election.
      folds: [{ at: 1352 le, lines: 3 }, { at: 1362 oldQcm, lines: 5 }]
    ours:
      file: 08-cluster-startup/peer-election.ts
      at: createFastLeaderElection
      calls: election.start
      marks:
        - { at: election.start, note: 'Binds the election port. Callbacks then handle each message.' }
      folds: [{ at: // A bind failure, lines: 9 }]

  - on: zoo2
    caption: The `QuorumPeer` thread enters its main loop, in which the state selects the one thing that it does next.
    apache:
      at: QuorumPeer.run
      calls: QuorumPeer.getPeerState
      thread: QuorumPeer
      show: { state: state }
      marks:
        - { at: 1463 running, note: 'Runs until the server shuts down.' }
        - { at: 1468 getPeerState, note: 'Each case blocks for as long as its state lasts, so two never overlap.' }
        - { at: 1469 LOOKING }
        - { at: 1532 OBSERVING }
        - { at: 1551 FOLLOWING }
        - { at: 1564 LEADING }
      folds: [{ at: 1428 updateThreadName, lines: 39 }, { at: 1582 finally, lines: 14 }]
    ours:
      file: 08-cluster-startup/peer-state-machine.ts
      at: PeerStateMachine.runLoop
      before: vote === null
      show: { state: this.state }
      when: { state: looking }
    difference: Zoowalk's loop is an async function, which awaits where Apache's thread blocks.

  - on: zoo2
    caption: In the LOOKING state, the loop calls the election, which blocks until a quorum agrees on a leader.
    apache:
      at: QuorumPeer.run
      calls: FastLeaderElection.lookForLeader
      thread: QuorumPeer
      show: { state: state }
      marks:
        - { at: 1469 LOOKING }
        - at: 1525 lookForLeader
          note: '`makeLEStrategy` returns the election from step 8. The call has no timeout, and its result is the
            winning vote.'
      folds: [{ at: 1428 updateThreadName, lines: 39 }]
    ours:
      file: 08-cluster-startup/peer-state-machine.ts
      at: PeerStateMachine.lookForLeader
      calls: election.lookForLeader
      show: { state: this.state }

  - on: zoo2
    caption: The winning vote names another server, so the election changes the state of this one to FOLLOWING.
    apache:
      at: FastLeaderElection.setPeerState
      calls: QuorumPeer.setPeerState
      thread: QuorumPeer
      show: { leader: proposedLeader, state: ss }
      marks:
        - { at: 901 proposedLeader, note: 'Both histories are empty, so the higher ID has won.' }
        - at: 902 setPeerState
          note: '`self` is the `QuorumPeer`. Its loop takes the new case once the election returns.'
    ours:
      file: 08-cluster-startup/peer-state-machine.ts
      at: PeerStateMachine.elected
      before: this.currentState = state
      show: { leader: vote.leader, state: state }

  - on: zoo3
    caption: The winner runs the same loop, and stays in this one call for as long as it leads.
    apache:
      at: QuorumPeer.run
      calls: Leader.lead
      thread: QuorumPeer
      waits: true
      show: { state: state }
      marks:
        - { at: 1567 makeLeader, note: 'Each term gets a new `Leader`, whose constructor binds the quorum port.' }
        - at: 1568 lead
          note: Establishes an epoch, synchronizes a quorum, and then serves clients until it loses that quorum.
      folds: [{ at: 1428 updateThreadName, lines: 39 }, { at: 1582 finally, lines: 14 }]
    ours:
      file: 08-cluster-startup/peer-state-machine.ts
      at: PeerStateMachine.runRole
      calls: role.run
      show: { state: state }
      marks:
        - { at: deps.roles, note: 'Creates a `Leader`.' }

  - on: zoo2
    caption: The follower also stays in one call, so it cannot vote again while it follows this leader.
    apache:
      at: QuorumPeer.run
      calls: Follower.followLeader
      thread: QuorumPeer
      waits: true
      show: { state: state }
      marks:
        - at: 1555 followLeader
          note: Connects to the leader's quorum port, synchronizes, and then handles the leader's packets until an error
            occurs.
      folds:
        - { at: 1428 updateThreadName, lines: 39 }
        - { at: 1469 LOOKING, lines: 82 }
        - { at: 1564 LEADING, lines: 32 }
    ours:
      file: 08-cluster-startup/peer-state-machine.ts
      at: PeerStateMachine.runRole
      calls: role.run
      show: { state: state }
      marks:
        - { at: deps.roles, note: 'Creates a `Learner`.' }

  - on: zoo2
    caption: Only now that it is synchronized with the leader does the follower attach a server to its client port.
    apache:
      at: Learner.syncWithLeader
      calls: QuorumPeer.setZooKeeperServer
      thread: QuorumPeer
      via: { kind: message, name: UPTODATE, fromProcess: zoo3, fromThread: Sender }
      waits: true
      show: { epoch: newEpoch, last zxid: zk.zkDb.dataTree.lastProcessedZxid }
      marks:
        - { at: 731 UPTODATE, note: 'The leader sends this last, once a quorum has its history.' }
        - { at: 743 setZooKeeperServer, note: 'Sets the `zkServer` that was null in step 6. `zk` is the new server.' }
      folds: [{ at: 733 newLeaderQV, lines: 10 }, { at: 825 ack, lines: 47 }]
    ours:
      file: 18-follower/learner.ts
      at: Learner.broadcast
      calls: server.start
      show: { epoch: epoch, last zxid: member.database.lastAppendedZxid }
      marks:
        - { at: server.start, note: 'Replaces the `NotServingServer`.' }
      folds: [{ at: // Synchronization logged only, lines: 20 }]

  - on: zoo2
    caption: '`zoo3` has been killed, so the role ends, and the peer returns to LOOKING to find a new leader.'
    apache:
      at: QuorumPeer.run
      calls: QuorumPeer.updateServerState
      thread: QuorumPeer
      show: { state: state }
      marks:
        - { at: 1555 followLeader, note: "Has returned, because the leader's connection closed." }
        - { at: 1559 shutdown, note: 'The role ends completely before the next election can begin.' }
        - { at: 1561 updateServerState, note: 'Sets LOOKING, unless a change of membership has determined the next role.' }
      folds:
        - { at: 1428 updateThreadName, lines: 39 }
        - { at: 1469 LOOKING, lines: 82 }
        - { at: 1564 LEADING, lines: 32 }
    ours:
      file: 08-cluster-startup/peer-state-machine.ts
      at: PeerStateMachine.runRole
      before: this.currentState = 'looking'
      show: { state: state }
      marks: [{ at: role.run }]
    difference: Zoowalk then backs off if the role was short, so that a fault cannot spin the loop.
    question:
      text: The leader is dead, but the follower still has the whole tree in memory. Which server is behind its client
        port now, to answer reads?
      print: this.cnxnFactory.zkServer
      answer: None. The follower has detached its server and closed its clients' connections, because without a leader
        it cannot know how stale its tree is. By default, a server in an election answers no reads.

  - on: zoo2
    caption: The peer sends a vote for itself in a new round, because a failover takes the same path as a startup.
    apache:
      at: FastLeaderElection.lookForLeader
      calls: FastLeaderElection.sendNotifications
      thread: QuorumPeer
      show: { round: logicalclock, vote for: proposedLeader }
      when: { round: '2' }
      marks:
        - at: 943 logicalclock
          values: [round]
          note: The number of the round, which tells these votes from those of step 10.
        - at: 944 updateProposal
          values: [vote for]
          note: The vote starts again with this server's own ID, last zxid and epoch.
        - { at: 951 sendNotifications, note: 'No other server is running, so this election will not end.' }
      folds: [{ at: 914 try, lines: 27 }]
    ours:
      file: 15-fast-leader-election/fast-leader-election.ts
      at: FastLeaderElection.beginAttempt
      calls: sendNotifications
      show: { round: round.electionEpoch, vote for: round.vote.leader }
      when: { round: '2' }
