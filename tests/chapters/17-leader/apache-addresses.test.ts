/** Members with addresses in two networks, either of which may fail. */

import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { peers } from '#tests/peers/peers.node.js';
import {
  type EnsembleMember,
  EnsembleUnderTest,
  GENEROUS_LIMITS,
  type Implementation,
  type MemberPorts,
} from '#tests/processes/ensemble-under-test.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

const MULTI_ADDRESS = { 'multiAddress.enabled': 'true' };

/** One address per member. Its ports are proxied to the member, and refuse connections while the network is down. */
class SwitchableNetwork implements AsyncDisposable {
  private readonly ports = new Map<number, MemberPorts>();
  private proxies: TcpProxy[] = [];
  private readonly members: readonly EnsembleMember[];

  private constructor(members: readonly EnsembleMember[]) {
    this.members = members;
  }

  static async create(members: Iterable<EnsembleMember>): Promise<SwitchableNetwork> {
    const network = new SwitchableNetwork([...members]);
    for (const { id } of network.members)
      network.ports.set(id, { quorumPort: await freePort(), electionPort: await freePort() });
    await network.up();
    return network;
  }

  portsOf(id: number): MemberPorts {
    return this.ports.get(id) as MemberPorts;
  }

  async up(): Promise<void> {
    for (const { id, quorumPort, electionPort } of this.members) {
      const ports = this.portsOf(id);
      this.proxies.push(
        await TcpProxy.open(quorumPort, { port: ports.quorumPort }),
        await TcpProxy.open(electionPort, { port: ports.electionPort }),
      );
    }
  }

  async down(): Promise<void> {
    for (const proxy of this.proxies.splice(0)) await proxy[Symbol.asyncDispose]();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.down();
  }
}

describeWithPeers([peers.apacheServer], 'members with two addresses each', () => {
  test.each<{ implementations: readonly Implementation[] }>([
    { implementations: ['apache', 'ours', 'apache'] },
    { implementations: ['apache', 'ours', 'ours'] },
  ])('form an ensemble over whichever network is up: $implementations', async ({ implementations }) => {
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], { ...GENEROUS_LIMITS, ...MULTI_ADDRESS });
    await using one = await SwitchableNetwork.create(zoo.members.values());
    await using other = await SwitchableNetwork.create(zoo.members.values());
    // Apache picks an election address by pinging. On loopback a network that is down still answers, so Apache could
    // pick it forever. Its members therefore get their own two networks, which are up whenever `one` or `other` is.
    await using apacheOne = await SwitchableNetwork.create(zoo.members.values());
    await using apacheOther = await SwitchableNetwork.create(zoo.members.values());
    const apacheNetworks = [apacheOne, apacheOther];
    zoo.portsFor = (from, { id }) =>
      (implementations[from - 1] === 'apache' ? apacheNetworks : [one, other]).map((network) => network.portsOf(id));
    // Election connections opened by a callback bypass the proxies and survive outages, so start with a network down.
    await one.down();
    const properties = { 'zookeeper.multiAddress.enabled': 'true' };
    await Promise.all(
      implementations.map((implementation, index) =>
        implementation === 'ours' ? zoo.startZoowalk(index + 1) : zoo.startApache(index + 1, { properties }),
      ),
    );
    await zoo.waitUntilServing();
    await Promise.all([other, ...apacheNetworks].map((network) => network.down()));
    for (const [name, network] of Object.entries({ one, other })) {
      await eventually('there is no leader', async () => {
        const modes = await Promise.all([1, 2, 3].map((id) => zoo.modeOf(id)));
        return !modes.includes('leader');
      });
      const liveNetworks = [network, ...apacheNetworks];
      await Promise.all(liveNetworks.map((live) => live.up()));
      await zoo.waitUntilServing();
      const client = await connect(zoo.connectString, { log: SILENT_LOG });
      expect(await client.create(`/${name}`)).toBe(`/${name}`);
      await client.close();
      await Promise.all(liveNetworks.map((live) => live.down()));
    }
    proves('RC-01');
  });
});
