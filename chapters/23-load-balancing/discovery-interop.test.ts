/** Interoperability test: Curator, kazoo and Zoowalk clients discover each other, on Apache's server and on ours. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/connect.node.js';
import type { Balancer } from '#23-load-balancing/balancer.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';
import { describeServers, describeWithPeers, useSharedServer } from '#testing/harness/describe-servers.js';
import { proves } from '#testing/harness/proves.js';
import { spawnCurator } from '#testing/peers/curator.node.js';
import { spawnKazoo } from '#testing/peers/kazoo.node.js';
import { peers } from '#testing/peers/peers.node.js';
import { HANG_TIMEOUT_MS } from '#testing/processes/child-process.node.js';

/** Registers an instance, then prints all instances for each line on stdin. */
const curatorProgram = `
    var discovery = org.apache.curator.x.discovery.ServiceDiscoveryBuilder.builder(Object.class)
        .client(client).basePath("/services").build();
    discovery.start();
    discovery.registerService(org.apache.curator.x.discovery.ServiceInstance.builder()
        .name("payout").id("j").address("10.0.0.9").port(8080).payload("from Java").build());
    while (in.readLine() != null) {
        for (var i : discovery.queryForInstances("payout"))
            System.out.println(i.getId() + " " + i.getAddress() + " " + i.getPort() + " " + i.getPayload() + " " + i.isEnabled());
        System.out.println("that is all");
    }
`;
/** Creates an instance node manually and prints the contents of all instance nodes. */
const kazooProgram = `
import json
client.create('/services/payout/p', json.dumps({
    'name': 'payout', 'id': 'p', 'address': '10.0.0.5', 'port': 9000, 'payload': {'lang': 'Python'}}).encode(),
    ephemeral=True, makepath=True)
for name in sorted(client.get_children('/services/payout')):
    instance = json.loads(client.get('/services/payout/' + name)[0])
    say(instance['id'], instance['address'], instance['port'], instance['payload'])
say('that is all')
sys.stdin.readline()
`;

describeWithPeers([peers.curatorDiscovery, peers.kazoo], 'services shared with Curator and kazoo', () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test('each client sees the instances of all three', async () => {
      await using discovery = await openDiscovery(() => connect(`127.0.0.1:${running.port}`), '/services');
      const registration = await discovery.register({
        name: 'payout',
        address: '10.0.0.7',
        port: 8080,
        payload: { version: 2 },
      });
      const payout = await discovery.find('payout');
      await using curator = spawnCurator(running.port, curatorProgram);
      await waitForInstances(payout, 'j', '10.0.0.7:8080');
      expect(payout.instances.find(({ id }) => id === 'j')).toMatchObject({
        address: '10.0.0.9',
        port: 8080,
        payload: 'from Java',
        enabled: true,
      });
      await using kazoo = spawnKazoo(running.port, kazooProgram);
      expect(await kazoo.waitFor(/all\n/)).toContain(
        "10.0.0.7:8080 10.0.0.7 8080 {'version': 2}\nj 10.0.0.9 8080 from Java\n",
      );
      await waitForInstances(payout, 'j', 'p', '10.0.0.7:8080');
      expect(payout.instances.find(({ id }) => id === 'p')).toMatchObject({
        address: '10.0.0.5',
        port: 9000,
        payload: { lang: 'Python' },
      });
      await registration.update({ enabled: false });
      curator.sendLine('who is there?');
      expect(await curator.waitFor(/all\n/)).toContain('10.0.0.7:8080 10.0.0.7 8080 {version=2} false\n');
      proves('RE-25');
    });
  });
});

async function waitForInstances(balancer: Balancer, ...ids: readonly string[]): Promise<void> {
  const instanceIds = () => balancer.instances.map(({ id }) => id);
  await expect.poll(instanceIds, { timeout: HANG_TIMEOUT_MS }).toEqual([...ids].sort());
}
