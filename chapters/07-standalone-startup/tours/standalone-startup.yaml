# The steps of traces/scenarios/standalone-startup.ts. traces/README.md explains the fields.
title: A standalone server starts
setting: A client opened a session and created `/payout`, and then `zoo1` was killed. It now starts again.
steps:
  - on: zoo1
    caption: The server reads its configuration first, because only that says whether it belongs to an ensemble.
    apache:
      at: QuorumPeerConfig.parse
      calls: QuorumPeerConfig.parseProperties
      thread: main
      show: { file: path }
      marks:
        - { at: 187 load }
        - at: 194 parseProperties
          note: Handles the known keys, such as the `server.N` lines of an ensemble. Any other key becomes a system
            property, so a misspelled one is no error.
      folds: [{ at: 180 configFile, lines: 4 }, { at: 191 entire, lines: 2 }, { at: 201 dynamicConfigFileStr }]
    ours:
      file: 08-cluster-startup/config/configuration.ts
      at: readConfiguration
      marks: [{ at: if (!isMember) }, { at: "kind: 'standalone'" }]
      folds:
        - { at: // `myid` is checked, lines: 51 }
        - { at: 'const [onlyServer]', lines: 7 }
        - { at: requireTickLimits, lines: 35 }

  - on: zoo1
    caption: The file lists no ensemble, so a second main class takes over and runs a standalone server.
    apache:
      at: QuorumPeerMain.initializeAndRun
      calls: ZooKeeperServerMain.main
      thread: main
      show: { voting servers: config.quorumVerifier.votingMembers.size }
      marks:
        - { at: 134 purgeMgr, note: 'Would delete old data files on a schedule, but is off by default.' }
        - at: 136 isDistributed
          values: [voting servers]
          note: By default, true only with at least two voting servers.
        - { at: 141 ZooKeeperServerMain, note: 'Parses the file a second time, into the smaller `ServerConfig`.' }
    ours:
      file: commands/server/server-command.node.ts
      at: runServer
      calls: StandaloneServer
      show: { kind: configuration.kind }
      marks: [{ at: new StandaloneServer }]
      folds: [{ at: const options, lines: 6 }, { at: monitorMemory, lines: 5 }]
    difference: Zoowalk has one entry point for both kinds of server, so it parses the file only once.

  - on: zoo1
    caption: The main thread builds a server without any data, and leaves it to the connection factory to start it.
    apache:
      at: ZooKeeperServerMain.runFromConfig
      calls: ZooKeeperServer.<init>
      thread: main
      show: { tickTime: config.tickTime }
      marks:
        - { at: 139 FileTxnSnapLog, note: 'Manages the two data directories, but loads nothing yet.' }
        - { at: 144 ZooKeeperServer }
        - { at: 160 configure, lines: 2 }
      folds:
        - { at: 126 try, lines: 13 }
        - { at: 140 JvmPauseMonitor, lines: 4 }
        - { at: 145 setServerStats, lines: 13 }
        - { at: 162 zkServer, lines: 2 }
        - { at: 165 getSecureClientPortAddress, lines: 31 }
    ours:
      file: 07-standalone-startup/standalone-server.ts
      at: StandaloneServer.start
      calls: cnxns.open
      show: { tickTime: config.tickTimeMs }
      marks: [{ at: openDatabase }, { at: this.startServing }]
    difference: Zoowalk runs the whole sequence from this method, and builds its server only once it has the data.

  - on: zoo1
    caption: The server binds its client port before it loads any data, so a port that is in use stops it early.
    apache:
      at: NIOServerCnxnFactory.configure
      reads: NIOServerCnxnFactory.listenBacklog
      thread: main
      show: { backlog: listenBacklog }
      marks:
        - { at: 662 bind, note: 'Throws if the port is in use, and the process exits.' }
        - { at: 671 AcceptThread, note: 'The network threads now exist, but have not started.' }
      folds: [{ at: 666 getPort, lines: 4 }]
    ours:
      file: 07-standalone-startup/server-cnxn-factory.ts
      at: ServerCnxnFactory.open
      calls: this.listen
      folds: [{ at: secureClientPort !== NO_PORT, lines: 4 }]

  - on: zoo1
    caption: The network threads start before the data is loaded, so an open port does not mean a ready server.
    apache:
      at: NIOServerCnxnFactory.startup
      calls: ZooKeeperServer.startdata
      thread: main
      show: { state: zks.state }
      marks:
        - at: 745 start
          note: Starts the threads that accept connections and monitor their sockets. While the state is `INITIAL`, a
            client is disconnected at its first frame.
        - { at: 748 startdata, note: 'Loads the data, which can take minutes for a large tree.' }
    ours: null
    difference: Zoowalk has no network threads; `ServerCnxnFactory.accept` closes connections until it has a server.

  - on: zoo1
    caption: The tree is still that of a new server, and recovery now fills it from a snapshot and the log.
    apache:
      at: ZooKeeperServer.loadData
      calls: ZKDatabase.loadDataBase
      thread: main
      show: { last zxid: zkDb.dataTree.lastProcessedZxid }
      marks:
        - { at: 539 isInitialized, note: 'True for a new leader, which loaded its data before the election.' }
        - at: 542 loadDataBase
          note: Reads the newest valid snapshot, replays the later transactions, and returns the last zxid. New writes
            are numbered from there.
      folds: [{ at: 545 sessions, lines: 4 }]
    ours:
      file: 32-storage/startup/open-database.ts
      at: openDatabase
      calls: loadDatabase
    question:
      text: The server has not loaded any data yet. How many entries does its map from paths to znodes have?
      print: this.zkDb.dataTree.nodes.nodes.baseCount
      answer: 'Five, which is why an empty server reports a `znode_count` of 5. A new tree has `/zookeeper`,
        `/zookeeper/quota`, `/zookeeper/config` and the root, which is in the map twice: under `/` and under the empty
        path.'

  - on: zoo1
    caption: The log has been replayed, and a new snapshot spares the next startup that work.
    apache:
      at: ZooKeeperServer.loadData
      calls: ZooKeeperServer.takeSnapshot
      thread: main
      show: { last zxid: zkDb.dataTree.lastProcessedZxid }
      marks:
        - at: 551 takeSnapshot
          values: [last zxid]
          note: "The tree now has both transactions: the client's session and its `create`. The main thread writes the
            file itself, so clients wait for this too."
      folds: [{ at: 545 sessions, lines: 4 }]
    ours:
      file: 07-standalone-startup/standalone-server.ts
      at: StandaloneServer.start
      calls: takeSnapshot
      show: { last zxid: database.tree.lastProcessedZxid }
      folds: [{ at: // Bind first, lines: 2 }]

  - on: zoo1
    caption: The client's session has survived the crash, and the client gets a full timeout in which to return.
    apache:
      at: SessionTrackerImpl.<init>
      calls: SessionTrackerImpl.trackSession
      thread: main
      show: { session: e.key, timeout: e.val }
      marks:
        - at: 116 sessionsWithTimeout
          note: The recovered sessions. The disk has their IDs and timeouts, but not when their clients were last heard
            from.
        - { at: 117 trackSession, note: "Starts the session's timeout from now." }
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.constructor
      calls: sessions.track
      show: { sessions: database.sessionTimeoutsMs.size }

  - on: zoo1
    caption: The server builds its request processors from back to front, because each needs its successor.
    apache:
      at: ZooKeeperServer.setupRequestProcessors
      calls: PrepRequestProcessor.<init>
      thread: main
      marks:
        - { at: 835 FinalRequestProcessor, note: 'Last: applies a transaction, and replies. It has no thread.' }
        - { at: 836 SyncRequestProcessor, lines: 2, note: 'Second: logs it, on the sync thread.' }
        - at: 838 PrepRequestProcessor
          lines: 2
          note: 'First: turns a write into a transaction, on the prep thread.'
    ours:
      file: 07-standalone-startup/standalone-server.ts
      at: StandaloneServer.setupRequestProcessors
      calls: PrimaryChain
      marks:
        - at: const next
          lines: 4
          note: '`PrimaryChain` creates the prep and final processors, and puts this one between them.'

  - on: zoo1
    caption: Only now, with its data loaded and its processors running, does the server accept a handshake.
    apache:
      at: ZooKeeperServer.startup
      calls: ZooKeeperServer.setState
      thread: main
      show: { state: state }
      marks:
        - { at: 797 createSessionTracker }
        - { at: 800 setupRequestProcessors }
        - at: 810 setState
          note: The network threads check this state at each frame, and no longer close a client's connection.
    ours:
      file: 07-standalone-startup/server-cnxn-factory.ts
      at: ServerCnxnFactory.setZooKeeperServer
      calls: setServer
      marks:
        - { at: 'if (this.server === null)', lines: 4, note: 'Until now, every connection ended here.' }
      folds: [{ at: 'const cnxn = new ServerCnxn', lines: 20 }]

  - on: zoo1
    caption: A timer will look for empty container znodes once a minute, because no client deletes them.
    apache:
      at: ContainerManager.start
      reads: ContainerManager.timer
      thread: main
      show: { interval in ms: checkIntervalMs }
      marks:
        - at: 96 checkContainers
          note: Submits a deletion for each one to the first processor, so that it is logged like any other write.
    ours:
      file: 12-request-processors/primary-chain.ts
      at: PrimaryChain.start
      calls: containers.start

  - on: zoo1
    caption: The main thread only waits for a shutdown from here on, and the threads that it started serve clients.
    apache:
      at: ZooKeeperServerMain.runFromConfig
      calls: CountDownLatch.await
      thread: main
      show: { state: zkServer.state }
      marks:
        - at: 150 registerServerShutdownHandler
          note: The handler releases the latch when the state becomes `SHUTDOWN` or `ERROR`.
        - { at: 185 await, values: [state] }
      folds: [{ at: 126 try, lines: 23 }, { at: 152 Admin, lines: 30 }, { at: 189 cnxnFactory, lines: 7 }]
    ours:
      file: commands/server/server-command.node.ts
      at: runServer
      calls: Promise.race
      marks: [{ at: await server.stop }]
      folds: [{ at: new RealLog, lines: 43 }]
