/** What a deposed leader serves in read-only mode, in an ensemble of Zoowalk's servers and in one of Apache's. */

import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { describeServers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';

const READ_ONLY_MODE = { 'readonlymode.enabled': 'true' };
const SETTINGS = {
  ...GENEROUS_LIMITS,
  ...READ_ONLY_MODE,
  localSessionsEnabled: 'true',
  localSessionsUpgradingEnabled: 'true',
};

describeServers('a deposed leader in read-only mode', ({ name }) => {
  // Windows cannot pause a process.
  test.skipIf(isWindows).each(['without', 'after'])(
    'serves a write that never commits, %s a restart',
    async (restart) => {
      await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], SETTINGS);
      const start = (id: number): Promise<unknown> =>
        name === 'apache' ? zoo.startApache(id, { properties: READ_ONLY_MODE }) : zoo.startZoowalk(id);
      await Promise.all([1, 2, 3].map(start));
      const leader = await zoo.waitUntilServing();
      const followers = [1, 2, 3].filter((id) => id !== leader);
      const writer = await connect(zoo.connectStringOf(leader), { log: SILENT_LOG });
      await writer.create('/payout', 'batch=7');

      // Paused followers keep their connections, so the leader still proposes the write, but they never log it.
      await Promise.all(followers.map((id) => zoo.pause(id)));
      const write = writer.setData('/payout', 'batch=8').catch((error: unknown) => error);
      await eventually('the leader has logged the write', () => zoo.hasLogged(leader, 'batch=8'));
      await Promise.all(followers.map((id) => zoo.kill(id)));
      if (restart === 'after') {
        await zoo.kill(leader);
        await start(leader);
      }
      expect(String(await write)).toContain('ConnectionLoss');
      await writer.close();
      await eventually('the deposed leader is read-only', async () => (await zoo.modeOf(leader)) === 'read-only');
      expect(await read(zoo, leader)).toEqual(['ConnectedReadOnly', 'batch=8']);

      // With the longest log, the deposed leader would win the election and commit the write.
      await zoo.pause(leader);
      await Promise.all(followers.map(start));
      const hasRole = async (id: number): Promise<boolean> => /leader|follower/.test((await zoo.modeOf(id)) ?? '');
      for (const id of followers) await eventually(`server ${id} has a role`, () => hasRole(id));
      process.kill(zoo.pidOf(leader), 'SIGCONT');
      await eventually('the deposed leader follows', () => hasRole(leader));
      for (const id of [1, 2, 3]) expect(await read(zoo, id)).toEqual(['SyncConnected', 'batch=7']);
    },
  );
});

/** The state of a new session on that server, and the data of `/payout` that it reads. */
async function read(zoo: EnsembleUnderTest, id: number): Promise<string[]> {
  await using client = await connect(zoo.connectStringOf(id), { canBeReadOnly: true, log: SILENT_LOG });
  return [client.state, String((await client.getData('/payout')).data)];
}
