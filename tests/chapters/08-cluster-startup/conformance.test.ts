/**
 * Conformance tests for an ensemble member without a leader (Zoowalk and Apache), and for a Zoowalk peer in an Apache
 * ensemble.
 */

import { afterEach, expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { sendFourLetterWord, waitForMode } from '#tests/clients/four-letter-word.node.js';
import { describeServers, describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';
import { currentEpochOf, startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const started: AsyncDisposable[] = [];
afterEach(async () => {
  for (const server of started.splice(0)) await server[Symbol.asyncDispose]();
});

/** The configuration of a three-server ensemble on free ports. */
async function threeServers(): Promise<Record<string, string>> {
  const config: Record<string, string> = { tickTime: '500', initLimit: '30', syncLimit: '30' };
  for (const id of [1, 2, 3]) config[`server.${id}`] = `127.0.0.1:${await freePort()}:${await freePort()}`;
  return config;
}

/** Starts a server, which is stopped after the test. */
async function startOne(
  name: 'apache' | 'zoowalk',
  config: Record<string, string>,
  myId?: number,
): Promise<{ readonly port: number; logText(): string }> {
  const options = { config, ...(myId === undefined ? {} : { myId }) };
  const server =
    name === 'apache'
      ? await startApacheServer({ ...options, logLevel: 'warn', ready: 'running' })
      : await startZoowalkProcess(options);
  started.push(server);
  return server;
}

describeServers('a member without a valid myid', ({ name }) => {
  test.each<[string, number | undefined, RegExp]>([
    ['with no myid file', undefined, /myid.* is missing/],
    ['with a myid that matches no server line', 7, /\b7\b.* (not in the peer list|has no server\.7)/],
    ['with a myid that is not a number', Number.NaN, /NaN/],
  ])('%s does not start', async (_, myId, message) => {
    await expect(startOne(name, await threeServers(), myId)).rejects.toThrow(message);
    proves('PE-02');
  });
});

describeServers('a member logs a warning', ({ name }) => {
  test('when peerType contradicts its server line, which takes precedence', async () => {
    const server = await startOne(name, { ...(await threeServers()), peerType: 'observer' }, 1);
    expect(server.logText()).toMatch(/WARN.*peer ?type.*/i);
    proves('PE-03');
  });

  test('when the ensemble has two or four voters', async () => {
    const { 'server.3': third = '', ...two } = await threeServers();
    expect((await startOne(name, two, 1)).logText()).toMatch(
      /WARN.*(No server failure will be|no failure is) tolerated/,
    );
    const four = { ...two, 'server.3': third, 'server.4': `127.0.0.1:${await freePort()}:${await freePort()}` };
    expect((await startOne(name, four, 1)).logText()).toMatch(/WARN.*(odd number|no more failures)/);
    proves('PE-04');
  });
});

describeServers('a member without a quorum', ({ name }) => {
  const startMember = async (): Promise<number> => {
    const { port } = await startOne(name, await threeServers(), 1);
    return port;
  };

  test('reports that it is not serving, but answers ruok with imok', async () => {
    const port = await startMember();
    for (const word of ['srvr', 'stat', 'wchs']) {
      expect(await sendFourLetterWord(port, word)).toBe('This ZooKeeper instance is not currently serving requests\n');
    }
    expect(await sendFourLetterWord(port, 'ruok')).toBe('imok');
    expect(await sendFourLetterWord(port, 'envi')).toMatch(/^Environment:\nzookeeper\.version=/);
    proves('FL-06', 'FL-09', 'PE-06');
  });

  test('rejects client connections', async () => {
    const port = await startMember();
    const connecting = connect(`127.0.0.1:${port}`, { sessionTimeoutMs: 4000, log: SILENT_LOG });
    await expect(connecting).rejects.toThrow();
    proves('HS-4', 'PE-06');
  });
});

describeWithPeers([peers.apacheServer], 'a Zoowalk peer in an Apache ensemble', () => {
  test('follows the Apache leader, and holds an election with the remaining server when the leader is killed', async () => {
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], GENEROUS_LIMITS);
    const [two] = await Promise.all([zoo.startApache(2), zoo.startApache(3)]);
    expect(await zoo.waitUntilServing()).toBe(3);
    const ours = await zoo.startZoowalk(1);
    await waitForMode(ours, 'follower');
    expect(currentEpochOf(ours)).toBe(1);

    await zoo.kill(3);
    // Server 1 synced to zxid 0x100000000, which server 2 has not logged, so server 1 wins.
    await waitForMode(ours, 'leader');
    await waitForMode(two, 'follower');
    expect(currentEpochOf(ours)).toBe(2);
  });
});
