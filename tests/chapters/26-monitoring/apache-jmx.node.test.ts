/** Checks the chapter's MBeans and its samples of four-letter words against Apache's leader and followers. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { runJava } from '#tests/peers/java.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';

const LIST_MBEANS = projectPath('tests/peers/ListMBeans.java');

const TEXT = chapterText('26-monitoring');

const SERVER = 'AvgRequestLatency MaxRequestLatency OutstandingRequests NumAliveConnections ElectionTimeTaken';
const TUNING = 'FsyncThresholdExceedCount MaxClientCnxnsPerHost resetLatency() resetStatistics()';
const ROLES = {
  Leader: 'CurrentZxid MaxProposalSize followerInfo()',
  Follower: 'QuorumAddress LastQueuedZxid PendingRevalidationCount',
};
const CONNECTION =
  'SourceIP SessionTimeout EphemeralNodes LastOperation resetCounters() terminateConnection() terminateSession()';

/** The members of each MBean, by its name in the domain `org.apache.ZooKeeperService`. */
function recommended(id: number, role: keyof typeof ROLES, sessionId: bigint): Record<string, string> {
  const root = `name0=ReplicatedServer_id${id}`;
  const server = `${root},name1=replica.${id},name2=${role}`;
  return {
    [root]: 'QuorumSize InitLimit SyncLimit',
    [`${root},name1=replica.${id}`]: 'State ConfigVersion QuorumSystemInfo',
    [`${root},name1=replica.${(id % 3) + 1}`]: 'QuorumAddress ElectionAddress LearnerType Leader',
    [server]: `${SERVER} ${TUNING} ${ROLES[role]}`,
    [`${server},name3=InMemoryDataTree`]: 'NodeCount WatchCount LastZxid approximateDataSize() countEphemerals()',
    [`${server},name3=Connections,name4=127.0.0.1,name5=0x${sessionId.toString(16)}`]: CONNECTION,
  };
}

const jmxProperties = (port: number): Record<string, string> => ({
  'com.sun.management.jmxremote.host': '127.0.0.1',
  'com.sun.management.jmxremote.port': String(port),
  'com.sun.management.jmxremote.rmi.port': String(port),
  'com.sun.management.jmxremote.authenticate': 'false',
  'com.sun.management.jmxremote.ssl': 'false',
  'java.rmi.server.hostname': '127.0.0.1',
});

/** Masks the numbers in a line, which differ from run to run. */
const withoutNumbers = (line: string): string => line.replace(/0x[\da-f]+|(?<!name|_p)(?<!\d)-?\d[\d.]*/g, '#');

/** Expects each line of the sample that follows `phrase` in the chapter to occur in `lines`, apart from its numbers. */
function expectSample(phrase: string, lines: readonly string[]): void {
  const sample = TEXT.fenceAfter(phrase).map(withoutNumbers);
  expect(sample).not.toEqual([]);
  expect(lines.map(withoutNumbers)).toEqual(expect.arrayContaining(sample));
}

describeWithPeers([peers.apacheServer, peers.jdk], "JMX on Apache's ensemble", () => {
  test('the leader and a follower have the recommended MBeans, and the leader’s output matches the samples', async () => {
    await using ensemble = await EnsembleUnderTest.plan([1, 2, 3], [], GENEROUS_LIMITS);
    const jmxPorts = [await freePort(), await freePort(), await freePort()];
    await Promise.all(jmxPorts.map((port, i) => ensemble.startApache(i + 1, { properties: jmxProperties(port) })));
    const leaderId = await ensemble.waitUntilServing();

    for (const id of [leaderId, (leaderId % 3) + 1]) {
      await using client = await connect(ensemble.connectStringOf(id));
      const { exitCode, stdout, stderr } = await runJava([LIST_MBEANS, String(jmxPorts[id - 1])]);
      expect(exitCode, stderr).toBe(0);
      const rows = stdout.split('\n').map((line) => line.split(' '));
      const expected = recommended(id, id === leaderId ? 'Leader' : 'Follower', client.sessionId);
      for (const [name, members] of Object.entries(expected)) {
        const row = rows.find(([found]) => found === name);
        expect(row, name).toEqual(expect.arrayContaining(members.split(' ')));
      }
      if (id !== leaderId) continue;
      expectSample(
        'This is an excerpt from server 2',
        rows.map(([name = '']) => name),
      );
      await client.getData('/');
      const samples = {
        srvr: 'reply to `srvr`',
        cons: '`cons` prints',
        mntr: '`mntr` prints',
      };
      for (const [word, phrase] of Object.entries(samples)) {
        expectSample(phrase, (await sendFourLetterWord(ensemble.member(id).clientPort, word)).split('\n'));
      }
    }
  });
});
