/** Local sessions, moved sessions and read-only mode in mixed ensembles of our servers and Apache's. */

import { expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { readMetric, sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS, type Implementation } from '#tests/processes/ensemble-under-test.node.js';

const SETTINGS = { ...GENEROUS_LIMITS, localSessionsEnabled: 'true', localSessionsUpgradingEnabled: 'true' };

describeWithPeers([peers.apacheServer], 'local sessions in a mixed ensemble', () => {
  // The highest server id becomes the leader.
  test.each<{ implementations: readonly Implementation[] }>([
    { implementations: ['ours', 'apache', 'apache'] },
    { implementations: ['apache', 'apache', 'ours'] },
  ])(
    'can write, and are upgraded before they create an ephemeral node: $implementations',
    async ({ implementations }) => {
      await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], SETTINGS);
      await Promise.all(implementations.map((implementation, index) => zoo.start(index + 1, implementation)));
      await zoo.waitUntilServing();
      const globalSessions = (id: number) => readMetric(zoo.member(id).clientPort, 'zk_global_sessions');
      const clients = [];
      for (const { id, clientPort } of zoo.members.values()) {
        const client = await connect(`127.0.0.1:${clientPort}`, { log: SILENT_LOG });
        clients.push(client);
        expect(await client.create(`/plain${id}`)).toBe(`/plain${id}`);
        expect(await globalSessions(id)).toBe(id - 1);
        expect(await client.create(`/w${id}`, '', { mode: CreateMode.ephemeral })).toBe(`/w${id}`);
        expect(await globalSessions(id)).toBe(id);
      }
      const [one, , three] = clients;
      await three?.sync('/');
      expect((await three?.exists('/w1'))?.ephemeralOwner).toBe(one?.sessionId);
      await one?.close();
      await three?.sync('/');
      expect(await three?.exists('/w1')).toBeNull();
      for (const client of clients.slice(1)) await client.close();
      proves('SE-13', 'SE-14');
    },
  );
});

describeWithPeers([peers.apacheServer], 'a member that has lost its quorum', () => {
  test.each<Implementation>(['ours', 'apache'])(
    '(%s) serves reads, and its client can write again when the quorum returns',
    async (implementation) => {
      const readOnlyMode = { 'readonlymode.enabled': 'true' };
      await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], { ...SETTINGS, ...readOnlyMode });
      const start = (id: number): Promise<unknown> => {
        const isOurs = (implementation === 'ours') === (id === 1);
        return isOurs ? zoo.startZoowalk(id) : zoo.startApache(id, { properties: readOnlyMode });
      };
      await Promise.all([1, 2, 3].map(start));
      await zoo.waitUntilServing();
      const writer = await connect(zoo.connectString, { log: SILENT_LOG });
      await writer.create('/payout', 'batch=7');
      await writer.close();
      await eventually('server 1 has the node', async () => {
        const client = await connect(`127.0.0.1:${zoo.member(1).clientPort}`, { log: SILENT_LOG });
        const stat = await client.exists('/payout');
        await client.close();
        return stat !== null;
      });
      await Promise.all([zoo.kill(2), zoo.kill(3)]);
      await eventually('server 1 is in read-only mode', async () => (await zoo.modeOf(1)) === 'read-only');
      const reader = await connect(zoo.connectString, { canBeReadOnly: true, log: SILENT_LOG });
      expect(reader.state).toBe('ConnectedReadOnly');
      expect((await reader.getData('/payout')).data?.toString()).toBe('batch=7');
      await expect(reader.setData('/payout', '')).rejects.toThrow('NotReadOnly');
      await Promise.all([start(2), start(3)]);
      await eventually('the client can write', () => reader.state === 'SyncConnected');
      await reader.setData('/payout', 'batch=8');
      await reader.close();
      proves('EL-17', 'CH-6', 'PR-15');
    },
  );
});

describeWithPeers([peers.apacheServer, peers.oldestApacheServer], 'a session that moves to our leader', () => {
  // Our leader names the session in a PING to its previous server, which is the only other member of its quorum.
  test.each(['main', 'oldest'] as const)(
    'does not disturb the Apache follower that it leaves (%s)',
    async (release) => {
      await using zoo = await EnsembleUnderTest.plan([1, 2], [], GENEROUS_LIMITS);
      await Promise.all([zoo.startApache(1, { release }), zoo.startZoowalk(2)]);
      await zoo.waitUntilServing();
      const address = (id: number) => `127.0.0.1:${zoo.member(id).clientPort}`;
      expect(await sendFourLetterWord(zoo.member(2).clientPort, 'srvr')).toContain('Mode: leader');
      const first = await connect(address(1), { log: SILENT_LOG });
      await first.create('/before');
      const session = { id: first.sessionId, password: first.sessionPassword };
      const second = await connect(address(2), { session, log: SILENT_LOG });
      await second.create('/after');
      const [before, after] = await Promise.all([second.exists('/before'), second.exists('/after')]);
      // A new election would have started a new epoch.
      expect(after?.czxid).toBe((before?.czxid ?? 0n) + 1n);
      await Promise.all([second.close(), first.close()]);
    },
  );
});
