/**
 * Reconfigures mixed Zoowalk and Apache ensembles under write load, with either implementation as the leader. At the
 * end, each member restarts as the other implementation, using the files that the first one wrote.
 */
import { expect, test } from 'vitest';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { Reconfiguration } from '#10-client-cnxn/requests/request-arguments.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { ifExhaustive } from '#tests/harness/test-seed.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runZkCliCommand } from '#tests/peers/zk-cli.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { readConvergedTree } from '#tests/processes/converged-tree.node.js';
import { EnsembleUnderTest, type Implementation } from '#tests/processes/ensemble-under-test.node.js';
import { EnsembleLoad } from '#tests/workloads/ensemble-load.node.js';

const SETTINGS = {
  tickTime: '300',
  initLimit: '30',
  syncLimit: '30',
  maxSessionTimeout: '60000',
  reconfigEnabled: 'true',
  skipACL: 'yes',
};
const IDS = [1, 2, 3, 4];
const other = (implementation: Implementation): Implementation => (implementation === 'ours' ? 'apache' : 'ours');

describeWithPeers([peers.apacheServer, peers.zkCli], 'a mixed ensemble', () => {
  test.each<{ leads: Implementation }>([{ leads: 'ours' }, ...ifExhaustive({ leads: 'apache' })])(
    'reconfigures under write load, initially led by $leads',
    async ({ leads }) => {
      const implementations = new Map<number, Implementation>(IDS.map((id) => [id, id === 3 ? leads : other(leads)]));
      await using zoo = await EnsembleUnderTest.plan(IDS, [], SETTINGS, [4]);
      const start = (id: number) => zoo.start(id, implementations.get(id) as Implementation);
      // Of two empty servers, the one with the higher ID wins.
      await Promise.all([1, 3].map(start));
      expect(await zoo.waitUntilServing()).toBe(3);
      for (const id of [2, 4]) await start(id);
      await zoo.waitUntilServing();
      const load = await EnsembleLoad.start(zoo.connectString, '/load');
      await load.waitForWrites(50);
      await using admin = await connect(zoo.connectString, { sessionTimeoutMs: 30_000 });

      /** Waits until all servers report the same configuration, and returns it. */
      const waitForSameConfig = async (): Promise<string> => {
        let texts: string[] = [];
        const isSame = async (): Promise<boolean> => {
          texts = await Promise.all(IDS.map((id) => configOf(zoo, id)));
          return new Set(texts).size === 1;
        };
        await eventually(
          'all servers have the same configuration',
          isSame,
          () => `${texts.join('\n\n')}\n${zoo.logText()}`,
        );
        return texts[0] ?? '';
      };
      const change = async (reconfiguration: Reconfiguration): Promise<string> => {
        // If the change disconnects the client, its outcome is unknown. The change is idempotent, so retry it.
        for (let isKnown = false; !isKnown;) {
          await admin.until('connected');
          isKnown = await admin.reconfigure(reconfiguration).then(() => true, ignoreConnectionLoss);
        }
        await zoo.waitUntilServing();
        await load.waitForWrites(50);
        return waitForSameConfig();
      };

      // Use Apache's shell, connected to server 1.
      const joined = await runZkCliCommand({ port: zoo.member(1).clientPort }, 'reconfig', '-add', zoo.serverSpecOf(4));
      expect(joined.stdout).toContain('Committed new configuration:');
      expect(await waitForSameConfig()).toContain(zoo.serverSpecOf(4));

      // The leader is removed and continues as a non-voting follower.
      expect(await change({ leaving: [3] })).not.toContain('server.3=');
      expect(await zoo.modeOf(3, HANG_TIMEOUT_MS)).toBe('follower');
      expect(await change({ joining: [zoo.serverSpecOf(3), zoo.serverSpecOf(1, 'observer')] })).toContain(
        zoo.serverSpecOf(1, 'observer'),
      );
      expect(await zoo.modeOf(1, HANG_TIMEOUT_MS)).toBe('observer');
      const last = await change({ joining: [zoo.serverSpecOf(1)] });

      const acknowledged = await load.stop();
      await admin.close();
      for (const id of IDS) await zoo.kill(id);
      await Promise.all(IDS.map((id) => zoo.start(id, other(implementations.get(id) as Implementation))));
      await zoo.waitUntilServing();
      expect(await waitForSameConfig()).toBe(last);
      const tree = await readConvergedTree(zoo);
      expect(acknowledged.filter((path) => !(path in tree))).toEqual([]);
      proves('RC-05', 'RC-07', 'RC-12', 'RC-13', 'ZB-21', 'ZB-22', 'FI-2');
    },
  );
});

/** Returns false after a connection loss, which leaves the outcome unknown, and rethrows any other error. */
function ignoreConnectionLoss(error: unknown): false {
  if (error instanceof KeeperException && error.code === ErrorCode.ConnectionLoss) return false;
  throw error;
}

async function configOf(zoo: EnsembleUnderTest, id: number): Promise<string> {
  await using client = await connect(`127.0.0.1:${zoo.member(id).clientPort}`);
  const { data } = await client.getConfig();
  return String(data);
}
