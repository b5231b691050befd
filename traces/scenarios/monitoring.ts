import { queue, type Scenario } from '../scenario.js';

const THE_CREATE = { zxid: '0x100000002' };
const OWN_ACK = { from: '3', ...THE_CREATE };
const MNTR = { word: 'mntr' };
const GET_DATA = { op: 'getData' };
const FINAL_PROCESSOR = '12-request-processors/final-request-processor.ts';
const UPDATE_LATENCY = { at: 'ServerStats.updateLatency', show: { op: 'request.type' } };
const OUR_OP = { op: 'request.operation.opcode' };

export default {
  chapter: 26,
  title: "A leader's metrics and MBeans",
  setting:
    '`zoo2` and `zoo3` start while `zoo1` is down, and `zoo3` leads. Its client writes and reads `/payout`. An operator then sends `mntr`, and ends the session over JMX.',
  ensemble: { voters: [1, 2, 3] },
  properties: { 'zookeeper.leader.ackLoggingFrequency': '1', 'java.rmi.server.hostname': '127.0.0.1' },
  async run(stage) {
    await stage.start(2);
    await stage.record();
    await stage.start(3);
    await stage.untilServing(2, 3);
    const client = await stage.connect(3);
    await client.run('create /payout batch=7');
    await client.run('get /payout');
    await stage.fourLetterWord(3, 'mntr');
    await stage.invokeMBeans(3, 'terminateSession');
  },
  steps: [
    {
      on: 'zoo3',
      caption:
        'The metrics provider starts before the rest of the server, so that every thread can record samples in it.',
      apache: {
        at: 'QuorumPeerMain.runFromConfig',
        calls: 'ServerMetrics.metricsProviderInitialized',
        thread: 'main',
        show: { provider: 'metricsProvider' },
      },
      ours: { file: '26-monitoring/prometheus/metrics-server.node.ts', at: 'startMetricsServer' },
      difference: "Zoowalk's components keep their own numbers, so it starts at most an HTTP server for Prometheus.",
    },
    {
      on: 'zoo3',
      caption: 'The root MBean exists before any election, so JConsole can inspect a server that has no quorum.',
      apache: {
        at: 'QuorumPeer.run',
        calls: 'MBeanRegistry.register',
        thread: 'QuorumPeer',
        show: { MBean: 'jmxQuorumBean.name' },
      },
      ours: null,
      difference: 'Zoowalk has no JMX; `conf` lists the members.',
    },
    {
      on: 'zoo3',
      caption: "The MBean of this member gets its parent's path as a prefix, which makes a tree of JMX's flat names.",
      apache: {
        at: 'MBeanRegistry.register',
        calls: 'MBeanRegistry.makeObjectName',
        thread: 'QuorumPeer',
        show: { MBean: 'bean', parent: 'path' },
        when: { MBean: 'LocalPeerBean' },
      },
      ours: null,
      difference: "Zoowalk has no registry, because its commands read the server's objects directly.",
    },
    {
      on: 'zoo3',
      caption: 'The election adds an MBean of its own, so its presence in JConsole means that the server is LOOKING.',
      apache: {
        at: 'FastLeaderElection.lookForLeader',
        calls: 'MBeanRegistry.register',
        thread: 'QuorumPeer',
        show: { MBean: 'self.jmxLeaderElectionBean' },
      },
      ours: { file: '29-zab/member/member-metrics.ts', at: 'MemberMetrics.onElectionStart' },
      difference: 'Zoowalk only counts the election in `looking_count`, which Apache does too.',
    },
    {
      on: 'zoo3',
      caption: "The leader's MBean exists only while this server leads, so a JMX tool cannot rely on its name.",
      apache: { at: 'Leader.lead', calls: 'LeaderZooKeeperServer.registerJMX', thread: 'QuorumPeer' },
      ours: null,
      difference: 'Zoowalk reports its role only on request, as in the `Mode` line of `srvr`.',
    },
    {
      on: 'zoo3',
      caption: 'Gauges such as `znode_count` are registered once the leader has a quorum, and are missing until then.',
      apache: { at: 'ZooKeeperServer.registerMetrics', thread: 'QuorumPeer' },
      ours: null,
      difference: "Zoowalk registers no callbacks: `gauges` reads the serving server's state whenever a command asks.",
    },
    {
      on: 'zoo3',
      caption: "The client's session has been committed, and its connection gets an MBean below the leader's.",
      apache: {
        at: 'ServerCnxnFactory.registerConnection',
        thread: 'commit',
        show: { session: 'serverCnxn.sessionId', parent: 'zkServer.jmxServerBean' },
      },
      ours: null,
      difference: 'In Zoowalk, `cons` lists the connections.',
      question: {
        text: 'The first client has sent nothing but its handshake. How many samples does `avg_latency` already have?',
        print: 'this.zkServer.serverStats.requestLatency.count.value',
        answer:
          'One. The handshake became a createSession transaction, and counts as a write. Clients that keep opening new sessions therefore show up in the latency metrics.',
      },
    },
    {
      on: 'zoo3',
      caption: 'The sync thread times its fsync of the `create`, so `fsynctime` measures the disk and no queue.',
      apache: {
        at: 'FileTxnLog.commit',
        thread: 'sync',
        via: queue('queuedRequests', 'prep'),
        show: { zxid: 'lastZxidSeen', 'warns above ms': 'fsyncWarningThresholdMS' },
        when: THE_CREATE,
      },
      ours: {
        file: '32-storage/database.ts',
        at: 'Database.commit',
        show: { zxid: 'this.lastAppended', 'warns above ms': 'this.settings.fsyncWarningThresholdMs' },
        when: THE_CREATE,
      },
      difference: "Zoowalk's sample also includes the write before the fsync, and any wait for the event loop.",
    },
    {
      on: 'zoo3',
      caption: 'The leader records its own ACK in `ack_latency`, which misses any ACK that arrives after the commit.',
      apache: {
        at: 'Leader.processAck',
        calls: 'Request.logLatency',
        thread: 'sync',
        show: { from: 'sid', zxid: 'zxid' },
        when: OWN_ACK,
      },
      ours: {
        file: '17-leader/health/ack-latency-tracker.ts',
        at: 'AckLatencyTracker.onAck',
        show: { from: 'id', zxid: 'lastZxid' },
        when: OWN_ACK,
      },
      difference: 'Apache samples every 1,000th zxid (in this run, every zxid), and Zoowalk one proposal at a time.',
    },
    {
      on: 'zoo3',
      caption: "The write's age goes into `updatelatency`, which thus includes the queues, the fsyncs and the quorum.",
      apache: { ...UPDATE_LATENCY, thread: 'commit', when: { op: 'create' } },
      ours: {
        file: FINAL_PROCESSOR,
        at: 'FinalRequestProcessor.completeWrite',
        calls: 'onReplyWritten',
        show: OUR_OP,
        when: { op: 'create' },
      },
    },
    {
      on: 'zoo3',
      caption: 'A read has no transaction, so the same method, on another thread, puts its age into `readlatency`.',
      apache: { ...UPDATE_LATENCY, thread: 'read worker', when: GET_DATA },
      ours: {
        file: FINAL_PROCESSOR,
        at: 'FinalRequestProcessor.executeRead',
        calls: 'onReplyWritten',
        show: OUR_OP,
        when: GET_DATA,
      },
    },
    {
      on: 'zoo3',
      caption:
        'Where a client would send a length, the server finds `mntr`, and checks the word against its whitelist.',
      apache: {
        at: 'NIOServerCnxn.checkFourLetterWord',
        calls: 'FourLetterCommands.isEnabled',
        thread: 'NIO worker',
        show: { word: 'cmd', 'as a length': 'len' },
        when: MNTR,
      },
      ours: {
        file: '07-standalone-startup/connection/four-letter-words.ts',
        at: 'runFourLetterWord',
        show: { word: 'name' },
        when: MNTR,
      },
    },
    {
      on: 'zoo3',
      caption: 'The command bypasses the request processors, so it does not queue behind the requests of clients.',
      apache: {
        at: 'CommandExecutor.execute',
        calls: 'AbstractFourLetterCommand.start',
        thread: 'NIO worker',
        show: { command: 'command' },
        when: { command: 'MonitorCommand' },
      },
      ours: { file: '26-monitoring/four-letter-words/command-table.ts', at: 'formatMntr' },
    },
    {
      on: 'zoo3',
      caption:
        'The provider prints the samples that the other threads have recorded, and evaluates the gauges only now.',
      apache: { at: 'MonitorCommand.commandRun', thread: 'NIO worker' },
      ours: { file: '26-monitoring/metrics.ts', at: 'metrics' },
    },
    {
      on: 'zoo3',
      caption: "Unlike `mntr`, JMX can change the server: this call ends the client's session, and no ACL is checked.",
      apache: { at: 'ConnectionBean.terminateSession', thread: 'JMX connection', show: { session: 'sessionId' } },
      ours: null,
      difference: "Zoowalk's monitoring has no command that ends a session.",
    },
  ],
} satisfies Scenario;
