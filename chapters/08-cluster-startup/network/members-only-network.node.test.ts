/** Quorum TLS on real sockets: which certificates can connect, and as which server. */
import { Buffer } from 'node:buffer';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import type { Connection, Network } from '#00-introduction/world.js';
import { readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { serversOf } from '#08-cluster-startup/network/members-only-network.node.js';
import { createQuorumNetwork } from '#08-cluster-startup/network/secure-networks.node.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { acceptClaim } from '#15-fast-leader-election/connections/peer-identity.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';

const dir = createTempDirectory();
afterAll(() => removeTempDirectory(dir));
const authority = new CertificateAuthority();
writeFileSync(join(dir, 'ca.pem'), authority.cert);
writeFileSync(join(dir, 'myid'), '1');

const ONE = 'server.1=127.0.0.1:2888:3888';
const LINES = [ONE, 'server.2=zoo2.example:2888:3888', 'server.3=10.0.0.3:2888:3888'];
const quorumOf = (...lines: string[]): QuorumVerifier => parseQuorum(lines.join('\n'), 'a test');

class Peer {
  readonly warnings: string[] = [];
  readonly network: Network;
  committed = quorumOf(...LINES);
  proposed: QuorumVerifier | null = null;

  constructor(host: string, ...settings: string[]) {
    const { key, cert } = authority.issue('CN=a peer', { hosts: [host] });
    writeFileSync(join(dir, 'own.pem'), key + cert);
    const text = [
      ...[`dataDir=${dir}`, 'clientPort=0', 'initLimit=10', 'syncLimit=5', 'sslQuorum=true'],
      ...[`ssl.quorum.keyStore.location=${dir}/own.pem`, `ssl.quorum.trustStore.location=${dir}/ca.pem`],
      ...LINES,
      ...settings,
    ].join('\n');
    const world = realWorld({ log: { info() {}, warn: (line) => void this.warnings.push(line), error() {} } });
    const sources = { file: { name: 'zoo.cfg', text }, properties: {} };
    const configuration = readConfiguration(sources, { disk: world.disk, absolutePath: (path) => path });
    if (configuration.kind !== 'peer') throw new Error('expected the configuration of a peer');
    this.network = createQuorumNetwork(world, configuration, () => serversOf(this));
  }
}

interface Attempt {
  readonly isAdmitted: boolean;
  readonly closed: Promise<Error | null>;
}

/** Connects to `server` at 127.0.0.1 and claims an id, which the server echoes if it accepts the claim. */
async function attempt(client: Peer, server: Peer, id: number): Promise<Attempt> {
  const serve = (connection: Connection): void =>
    connection.setHandler({
      data: (chunk) => {
        if (acceptClaim(connection, serverId(BigInt(chunk.readUInt8())))) connection.write(Buffer.from(chunk));
        else connection.destroy();
      },
      closed: () => {},
    });
  const listener = await server.network.listen({ host: '127.0.0.1', port: 0 }, serve);
  onTestFinished(() => listener.close());
  return new Promise((settle) => {
    const closed = new Promise<Error | null>((resolve) => {
      const connection = client.network.connect(listener.address, {
        opened: () => void connection.write(Buffer.from([id])),
        data: () => settle({ isAdmitted: true, closed }),
        closed: (error) => {
          resolve(error);
          settle({ isAdmitted: false, closed });
        },
      });
      onTestFinished(() => connection.destroy());
    });
  });
}

const admits = async (server: Peer, host: string, id: number): Promise<boolean> =>
  (await attempt(new Peer(host), server, id)).isAdmitted;

test.each([
  ['zoo2.example', 2, true],
  ['*.example', 2, true],
  ['10.0.0.3', 3, true],
  ['zoo2.example', 99, true],
  ['zoo2.example', 3, false],
  ['w1', 2, false],
  ['w1', 99, false],
])('by default, a certificate for %s is admitted as server %i: %s', async (host, id, expected) => {
  const server = new Peer('127.0.0.1');
  expect(await admits(server, host, id)).toBe(expected);
  expect(server.warnings).toHaveLength(expected ? 0 : 1);
});

test('a rejection logs the names in the certificate, the expected hosts and the setting', async () => {
  const server = new Peer('127.0.0.1');
  await admits(server, 'w1', 99);
  await admits(server, 'zoo2.example', 3);
  expect(server.warnings).toEqual([
    expect.stringMatching(/DNS:w1, not .*\(127.0.0.1, zoo2.example, 10.0.0.3\).*clientHostnameVerification=false/),
    expect.stringMatching(/DNS:zoo2.example, not the host of server.3, which it claims to be \(10.0.0.3\)/),
  ]);
});

test.each([
  ['ssl.quorum.clientHostnameVerification=false', true],
  ['ssl.quorum.hostnameVerification=false', true],
  ['ssl.quorum.clientAuth=none', true],
  ['ssl.quorum.clientAuth=want', false],
  ['portUnification=true', false],
])('%s logs a warning at startup, and admits the certificate of a non-member: %s', async (setting, expected) => {
  const server = new Peer('127.0.0.1', setting);
  expect(server.warnings).toEqual([expect.stringContaining(setting)]);
  expect(await admits(server, 'w1', 99)).toBe(expected);
});

test('a joining server is admitted once a configuration that contains it is proposed', async () => {
  const server = new Peer('127.0.0.1');
  expect(await admits(server, 'zoo4.example', 4)).toBe(false);
  server.proposed = quorumOf(...LINES, 'server.4=zoo4.example:2888:3888');
  expect(await admits(server, 'zoo4.example', 4)).toBe(true);
});

test('a server that is moving is admitted with the certificate of either host', async () => {
  const server = new Peer('127.0.0.1');
  server.proposed = quorumOf(ONE, 'server.2=moved.example:2888:3888');
  expect([await admits(server, 'zoo2.example', 2), await admits(server, 'moved.example', 2)]).toEqual([true, true]);
});

test('a removed server loses its connections, in both directions', async () => {
  const [one, two] = [new Peer('127.0.0.1'), new Peer('zoo2.example')];
  const [other, removed] = [new Peer('10.0.0.3'), new Peer('127.0.0.1')];
  const attempts = [await attempt(two, one, 2), await attempt(other, removed, 3)];
  expect(attempts.map(({ isAdmitted }) => isAdmitted)).toEqual([true, true]);
  one.committed = quorumOf(ONE);
  other.committed = quorumOf(...LINES.slice(1));
  await Promise.all(attempts.map(({ closed }) => closed));
  expect([await admits(one, 'zoo2.example', 2), (await attempt(other, removed, 3)).isAdmitted]).toEqual([false, false]);
});

test('an outgoing connection requires a certificate for the host that was dialed', async () => {
  const { closed } = await attempt(new Peer('10.0.0.3'), new Peer('zoo2.example'), 3);
  expect((await closed)?.message).toMatch(/names DNS:zoo2.example, not 127.0.0.1: .*quorum.hostnameVerification=false/);
});
