/**
 * Interoperability tests in which Zoowalk peers and Apache servers vote in one ensemble. Our peers only vote here: they
 * do not follow for long or serve as the leader. The tests therefore check our peer's state, the Apache servers' logs
 * and `srvr` output, and which server they connect to as their leader.
 */
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { encodeInitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import { encodeNotification } from '#15-fast-leader-election/notification.js';
import { connectRaw, framed } from '#tests/clients/raw-connection.node.js';
import { VotingMember } from '#tests/fixtures/voting-member.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import type { ApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';

/** The number of elections that the server has finished in the given state. */
function elections(server: ApacheServer, as: 'LEADING' | 'FOLLOWING'): number {
  return server.logText().split(`${as} - LEADER ELECTION TOOK`).length - 1;
}

/** Waits until one of our peers reports the given state. */
function waitForState(member: VotingMember, stateText: string): Promise<void> {
  return eventually(
    `our server is ${stateText}`,
    () => member.stateText === stateText,
    () => `${member.stateText}\n${member.logText()}`,
  );
}

describeWithPeers([peers.apacheServer], 'a mixed ensemble', () => {
  test('two Apache servers and one of ours agree on a leader, before and after a failover', async () => {
    proves('EL-01', 'EL-06', 'EL-07', 'EL-08', 'EL-11', 'QC-05');
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3]);
    await using ours = await VotingMember.start(zoo, 1);
    let three = await zoo.startApache(3);
    await waitForState(ours, 'following 3');
    await eventually('3 leads', () => elections(three, 'LEADING') === 1, three.logText);

    const two = await zoo.startApache(2);
    await eventually('3 serves', async () => (await zoo.modeOf(3)) === 'leader', three.logText);
    await eventually('2 serves', async () => (await zoo.modeOf(2)) === 'follower', two.logText);

    await zoo.kill(3);
    await eventually('2 looks', () => two.logText().split('New election').length > 2, two.logText);
    ours.peer.lookForLeader();
    await waitForState(ours, 'following 2');
    await eventually('2 leads', () => elections(two, 'LEADING') >= 1, two.logText);

    three = await zoo.startApache(3);
    let leader = 0;
    const hasLeader = async (): Promise<boolean> => {
      const modes = [await zoo.modeOf(2), await zoo.modeOf(3)];
      leader = 2 + modes.indexOf('leader');
      return modes.includes('leader') && modes.includes('follower');
    };
    await eventually('one Apache server leads and the other follows', hasLeader, () => two.logText() + three.logText());
    // Whatever its state was, our peer now joins an established ensemble.
    ours.peer.lookForLeader();
    await waitForState(ours, `following ${leader}`);
  });

  test('one Apache server and two of ours elect the Apache server, which has the highest ID', async () => {
    proves('EL-01', 'EL-09', 'QC-05');
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3]);
    await using one = await VotingMember.start(zoo, 1);
    const three = await zoo.startApache(3);
    await waitForState(one, 'following 3');
    await using two = await VotingMember.start(zoo, 2);
    await waitForState(two, 'following 3');
    await eventually('3 leads', () => elections(three, 'LEADING') >= 1, three.logText);
    expect(elections(three, 'FOLLOWING')).toBe(0);
  });

  test('one Apache server and two of ours elect ours, and Apache finds it again after a restart', async () => {
    proves('EL-01', 'EL-08', 'EL-09', 'EL-11');
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3]);
    await using one = await VotingMember.start(zoo, 1);
    await using three = await VotingMember.start(zoo, 3);
    await waitForState(three, 'leading 3');
    await waitForState(one, 'following 3');
    for (const connectCount of [1, 2]) {
      const two = await zoo.startApache(2);
      await eventually('2 connects to 3 as a follower', () => three.followers.length >= connectCount, two.logText);
      expect(elections(two, 'LEADING')).toBe(0);
      await zoo.kill(2);
    }
    expect(new Set(three.followers)).toEqual(new Set([2]));
    expect([one.followers, three.stateText]).toEqual([[], 'leading 3']);
  });

  test.each([
    ['with a later epoch', { epoch: 2, zxid: 0x1_0000_0000n }, { epoch: 1, zxid: 0x1_0000_0009n }],
    ['with a higher zxid', { epoch: 1, zxid: 0x1_0000_0009n }, { epoch: 1, zxid: 0x1_0000_0008n }],
  ])('the lowest ID wins %s', async (_reason, log, otherLog) => {
    proves('EL-01', 'NF-3', 'NF-5');
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3]);
    await using two = await VotingMember.start(zoo, 2, otherLog);
    await using one = await VotingMember.start(zoo, 1, log);
    const three = await zoo.startApache(3);
    await waitForState(one, 'leading 1');
    await waitForState(two, 'following 1');
    await eventually('3 connects to 1 as a follower', () => one.followers.includes(3), three.logText);
    expect([two.followers, elections(three, 'LEADING')]).toEqual([[], 0]);
  });

  test('Apache and Zoowalk observers find the leader and do not count toward a quorum', async () => {
    proves('EL-02', 'EL-12', 'EL-16');
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [4, 5]);
    const two = await zoo.startApache(2);
    const five = await zoo.startApache(5);
    await using four = await VotingMember.start(zoo, 4);
    // Three of five servers are up, but only one is a voter, so there is no quorum. Wait for several retries to be
    // sure.
    const resendCount = (server: ApacheServer): number => server.logText().split('Notification time out').length - 1;
    await eventually('all have resent their votes', () => resendCount(two) >= 3 && resendCount(five) >= 3, two.logText);
    expect([four.stateText, elections(two, 'LEADING')]).toEqual(['looking', 0]);
    expect(five.logText()).not.toContain('OBSERVING');

    await using one = await VotingMember.start(zoo, 1);
    await waitForState(one, 'following 2');
    await eventually('2 leads', () => elections(two, 'LEADING') >= 1, two.logText);
    const three = await zoo.startApache(3);
    let leader = 0;
    const hasLeader = async (): Promise<boolean> => {
      leader = 2 + [await zoo.modeOf(2), await zoo.modeOf(3)].indexOf('leader');
      return leader > 1 && (await zoo.modeOf(5)) === 'observer';
    };
    await eventually('one leads, and 5 observes', hasLeader, () => two.logText() + three.logText() + five.logText());
    // The observer backs off, so it may not have sent a notification since.
    for (const { peer } of [one, four]) if (peer.state !== 'looking') peer.lookForLeader();
    await waitForState(one, `following ${leader}`);
    await waitForState(four, `observing ${leader}`);
  });

  test('an Apache observer in a later round causes a notification storm with an Apache voter, but not with ours', async () => {
    proves('ED-03');
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [4]);
    const four = await zoo.startApache(4);
    const notifications = (): number => four.logText().split('n.sid:2').length - 1;
    await using ours = await VotingMember.start(zoo, 2);
    await advanceRound(zoo, 4, 6n);
    await eventually(
      'the observer has resent its vote',
      () => four.logText().split('Notification time out').length > 4,
      four.logText,
    );
    expect(notifications()).toBeLessThan(20);

    await ours[Symbol.asyncDispose]();
    const two = await zoo.startApache(2);
    await eventually('a thousand messages', () => notifications() > 1000, two.logText);
  });
});

/** Poses as server 3 and moves an observer to a later round. */
async function advanceRound(zoo: EnsembleUnderTest, observer: number, electionEpoch: bigint): Promise<void> {
  const host = '127.0.0.1';
  const { electionPort } = zoo.member(3);
  const leader = serverId(3n);
  const vote = { leader, zxid: zxid(0n), peerEpoch: 0n, electionEpoch, state: 'looking', version: 2 } as const;
  // The observer has the higher ID, so it connects back.
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.end(framed(encodeNotification({ vote, config: '' })));
  });
  await new Promise<void>((resolve) => server.listen(electionPort, host, resolve));
  await eventually('the observer has received the vote', async () => {
    const connection = await connectRaw(zoo.member(observer).electionPort).catch(() => null);
    connection?.sendBytes(encodeInitialMessage(leader, [{ host, port: electionPort }], false));
    return zoo.logText(observer).includes(`n.round:0x${electionEpoch.toString(16)},`);
  });
  server.close();
}
