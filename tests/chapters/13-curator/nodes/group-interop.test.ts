/** Interoperability test: Curator's `GroupMember` and Zoowalk's share a group, on Apache's server and on ours. */
import { expect, test } from 'vitest';
import { joinGroup } from '#13-curator/nodes/group-member.js';
import { FAST_CONTAINER_CLEANUP, untilDeleted } from '#tests/clients/container-cleanup.node.js';
import { connectFaultyClient } from '#tests/clients/faulty-client.node.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

/** Joins on `join`, and leaves on `leave`. For each line in between, waits until the members are the ones it lists. */
const curatorProgram = `
    while (in.readLine() != null) {
      var group = new org.apache.curator.framework.recipes.nodes.GroupMember(client, "/workers", "java", "j".getBytes());
      group.start();
      for (String line; !(line = in.readLine()).equals("leave"); ) {
        for (;; Thread.sleep(10)) {
          var members = group.getCurrentMembers().entrySet().stream().map(m -> m.getKey() + "=" + new String(m.getValue()));
          if (String.join(" ", members.sorted().toList()).equals(line)) break;
        }
        System.out.println("saw " + line + ";");
      }
      group.close();
    }
`;

describeWithPeers([peers.curator], 'a group shared with Curator', () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server, FAST_CONTAINER_CLEANUP);

    test('both members see each other, also after a fault and after the container cleanup', async () => {
      await using faulty = await connectFaultyClient(running.port);
      const { client } = faulty;
      await using curator = spawnCurator(running.port, curatorProgram);
      for (const first of ['node', 'java', 'node']) {
        if (first === 'java') {
          curator.sendLine('join');
          await expect.poll(() => client.exists('/workers/java'), { timeout: HANG_TIMEOUT_MS }).not.toBeNull();
        }
        await using group = await joinGroup(client, '/workers', 'node', { data: '1' });
        if (first === 'node') curator.sendLine('join');
        const members = (): string => Array.from(group.members, (entry) => entry.join('=')).join(' ');
        const expectBoth = async (expected: string): Promise<void> => {
          curator.sendLine(expected);
          await curator.waitFor(new RegExp(`saw ${expected};`));
          await expect.poll(members, { timeout: HANG_TIMEOUT_MS }).toBe(expected);
        };
        await expectBoth('java=j node=1');
        const { sessionId } = client;
        await faulty.inject(first === 'java' ? 'expiry' : 'reset');
        await group.setData('2');
        expect(client.sessionId !== sessionId).toBe(first === 'java');
        await expectBoth('java=j node=2');
        curator.sendLine('leave');
        await expect.poll(members, { timeout: HANG_TIMEOUT_MS }).toBe('node=2');
        await group.close();
        await untilDeleted(client, '/workers');
      }
      proves('RE-23');
    });
  });
});
