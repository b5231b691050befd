import { message, type Scenario } from '../scenario.js';

const OUR_CLIENT = '10-client-cnxn/client-cnxn.ts';
const OUR_CHAIN = '18-follower/learner-request-chain.ts';

export default {
  chapter: 9,
  title: 'A session moves to another follower',
  setting:
    '`zoo3` leads, and `zoo1` and `zoo2` follow. A client has created an ephemeral znode through `zoo1`, which now crashes.',
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.start(1);
    await stage.start(3);
    await stage.untilServing(1, 3);
    const client = await stage.connect(1, { otherServers: [2] });
    await client.run('create -e /worker');
    await stage.start(2);
    await stage.untilServing(2);
    await stage.record();
    await stage.kill(1);
  },
  steps: [
    {
      on: 'client',
      caption: 'The client connects to another server, and presents its session and the last zxid that it has seen.',
      apache: {
        at: 'SendThread.primeConnection',
        thread: 'SendThread',
        show: { session: 'this$0.sessionId', 'seen zxid': 'this$0.lastZxid' },
      },
      ours: {
        file: OUR_CLIENT,
        at: 'ClientCnxn.sendConnectRequest',
        calls: 'send',
        show: { session: 'request.sessionId', 'seen zxid': 'request.lastZxidSeen' },
      },
    },
    {
      on: 'zoo2',
      caption: 'This server has applied everything that the client has seen, so the client will not go back in time.',
      apache: {
        at: 'ZooKeeperServer.processConnectRequest',
        thread: 'NIO worker',
        via: message('ConnectRequest', 'client', 'SendThread'),
        show: { 'seen zxid': 'request.lastZxidSeen', 'own zxid': 'zkDb.dataTree.lastProcessedZxid' },
      },
      ours: {
        file: '09-session-creation/session-handshake.ts',
        at: 'decideHandshake',
        show: { 'seen zxid': 'request.lastZxidSeen', 'own zxid': 'server.lastZxid' },
      },
    },
    {
      on: 'zoo2',
      caption: 'The password is derived from the session ID, so a server that has never met the client can check it.',
      apache: { at: 'ZooKeeperServer.reopenSession', thread: 'NIO worker', show: { session: 'sessionId' } },
      ours: { file: '09-session-creation/session-handshake.ts', at: 'isSessionPassword', show: { session: 'id' } },
    },
    {
      on: 'zoo2',
      caption:
        'Only the leader tracks the expiry of this session, so the follower cannot tell whether it is still open.',
      apache: { at: 'LearnerZooKeeperServer.revalidateSession', thread: 'NIO worker', show: { session: 'sessionId' } },
      ours: {
        file: '07-standalone-startup/zookeeper-server.ts',
        at: 'ZooKeeperServer.reopenSession',
        show: { session: 'session.id' },
      },
    },
    {
      on: 'zoo2',
      caption: 'The follower sets the connection aside and asks the leader, without involving the request processors.',
      apache: {
        at: 'Learner.validateSession',
        thread: 'NIO worker',
        show: { session: 'clientId', timeout: 'timeout' },
      },
      ours: {
        file: OUR_CHAIN,
        at: 'LearnerRequestChain.resume',
        show: { session: 'session.id', timeout: 'timeoutMs' },
      },
    },
    {
      on: 'zoo3',
      caption:
        'The session is open, so the leader makes `zoo2` its owner, and will reject any late write that `zoo1` forwarded.',
      apache: {
        at: 'Leader.revalidateSession',
        calls: 'ZooKeeperServer.setOwner',
        thread: 'LearnerHandler',
        via: message('REVALIDATE', 'zoo2', 'NIO worker'),
        show: { session: 'id', owner: 'learnerHandler.sid' },
      },
      ours: {
        file: '17-leader/leader-zookeeper-server.ts',
        at: 'LeaderZooKeeperServer.revalidateSession',
        calls: 'moveSession',
        show: { session: 'sessionId', owner: 'learnerId' },
      },
    },
    {
      on: 'zoo2',
      caption: "The leader's answer arrives on another thread, which finds the waiting connection and responds.",
      apache: {
        at: 'Learner.revalidate',
        calls: 'ZooKeeperServer.finishSessionInit',
        thread: 'QuorumPeer',
        via: message('REVALIDATE', 'zoo3', 'Sender'),
        show: { session: 'sessionId', open: 'valid' },
      },
      ours: {
        file: OUR_CHAIN,
        at: 'LearnerRequestChain.onRevalidateReply',
        calls: 'callback',
        show: { session: 'sessionId', open: 'isOpen' },
      },
    },
    {
      on: 'client',
      caption: 'The client has the same session and still owns its znode, and the move did not cost a transaction.',
      apache: {
        at: 'SendThread.onConnected',
        thread: 'SendThread',
        via: message('ConnectResponse', 'zoo2', 'NIO worker'),
        show: { session: '_sessionId', timeout: '_negotiatedSessionTimeout' },
      },
      ours: {
        file: OUR_CLIENT,
        at: 'ClientCnxn.onConnectResponse',
        show: { session: 'response.sessionId', timeout: 'response.timeOut' },
      },
    },
  ],
} satisfies Scenario;
