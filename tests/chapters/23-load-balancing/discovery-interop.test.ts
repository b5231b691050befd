/** Interoperability test: Curator, kazoo and Zoowalk clients discover each other, on Apache's server and on ours. */
import { expect, test } from 'vitest';
import type { Balancer } from '#23-load-balancing/balancer.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';
import { FAST_CONTAINER_CLEANUP, untilDeleted } from '#tests/clients/container-cleanup.node.js';
import { connectFaultyClient } from '#tests/clients/faulty-client.node.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

/**
 * Registers an instance, and prints all instances on the first line of stdin. Each further line registers an instance of
 * `billing`, unregisters it, or lists the IDs to wait for in that service's provider.
 */
const curatorProgram = `
    var discovery = org.apache.curator.x.discovery.ServiceDiscoveryBuilder.builder(Object.class)
        .client(client).basePath("/services").build();
    discovery.start();
    discovery.registerService(org.apache.curator.x.discovery.ServiceInstance.builder()
        .name("payout").id("j").address("10.0.0.9").port(8080).payload("from Java").build());
    in.readLine();
    for (var i : discovery.queryForInstances("payout"))
        System.out.println(i.getId() + " " + i.getAddress() + " " + i.getPort() + " " + i.getPayload() + " " + i.isEnabled());
    var billing = org.apache.curator.x.discovery.ServiceInstance.builder().name("billing").id("k").address("k").build();
    var provider = discovery.serviceProviderBuilder().serviceName("billing").build();
    provider.start();
    System.out.println("that is all");
    for (String line; (line = in.readLine()) != null; System.out.println("done")) {
        if (line.equals("register")) discovery.registerService(billing);
        else if (line.equals("unregister")) discovery.unregisterService(billing);
        else while (!String.join(" ", provider.getAllInstances().stream().map(i -> i.getId()).sorted().toList()).equals(line))
            Thread.sleep(10);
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
    const running = useSharedServer(server, FAST_CONTAINER_CLEANUP);

    test('each client sees the instances of all three, also after a fault and after the container cleanup', async () => {
      await using faulty = await connectFaultyClient(running.port);
      await using discovery = await openDiscovery(faulty.client, '/services');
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

      const billing = await discovery.find('billing');
      const tell = (line: string): Promise<string> => {
        curator.sendLine(line);
        return curator.waitFor(/done\n/);
      };
      for (const round of [1, 2, 3]) {
        if (round === 2) await tell('register');
        const ours = await discovery.register({ name: 'billing', address: `n${round}` });
        await faulty.inject(round === 2 ? 'expiry' : 'reset');
        if (round !== 2) await tell('register');
        await Promise.all([tell(`k n${round}`), waitForInstances(billing, 'k', `n${round}`)]);
        await Promise.all([tell('unregister'), ours.close()]);
        await untilDeleted(faulty.client, '/services/billing');
      }
      proves('RE-25');
    });
  });
});

async function waitForInstances(balancer: Balancer, ...ids: readonly string[]): Promise<void> {
  const instanceIds = () => balancer.instances.map(({ id }) => id);
  await expect.poll(instanceIds, { timeout: HANG_TIMEOUT_MS }).toEqual([...ids].sort());
}
