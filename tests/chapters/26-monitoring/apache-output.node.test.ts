/**
 * Scripts cut the servers' output with grep and awk, so its layout is an interface. These tests send every four-letter
 * word and admin command to Apache's server and ours, in each role, and compare the replies byte for byte.
 */

import { expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, exists } from '#tests/clients/requests.js';
import { withSharedMetrics } from '#tests/differential/monitoring-masks.js';
import {
  type MonitoringPorts,
  type Replies,
  recordHttpReplies,
  recordReplies,
} from '#tests/differential/monitoring-replies.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS, type Implementation } from '#tests/processes/ensemble-under-test.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const PATH = '/say "grüße" \\ <b>&日本';
const SESSION_TIMEOUT_MS = 600_000;

describeWithPeers([peers.apacheServer], 'the output equals that of Apache’s server', () => {
  test.each([
    ['standalone', recordStandalone],
    ['without a leader, and as leader, follower and observer', recordEnsemble],
  ])('%s', async (_, record) => {
    const [ours, apache] = await Promise.all([record('ours'), record('apache')]);
    expect(withSharedMetrics(ours, apache)).toEqual(withSharedMetrics(apache, ours));
  });
});

async function recordStandalone(implementation: Implementation): Promise<Replies> {
  const admin = await freePort();
  const start = implementation === 'ours' ? startZoowalkProcess : startApacheServer;
  await using server = await start({ config: settings(admin), properties: UTF_8 });
  const ports = { client: server.port, admin };
  using _session = await startWorker(ports);
  return { ...(await recordReplies('standalone', ports)), ...(await recordHttpReplies(ports)) };
}

async function recordEnsemble(implementation: Implementation): Promise<Replies> {
  await using zoo = await EnsembleUnderTest.plan([1, 2], [3], { ...GENEROUS_LIMITS, tickTime: '2000' });
  const adminPorts = [await freePort(), await freePort(), await freePort()];
  const ports = (id: number): MonitoringPorts => ({
    client: zoo.member(id).clientPort,
    admin: adminPorts[id - 1] as number,
  });
  zoo.settingsFor = (id) => ({
    ...settings(ports(id).admin),
    localSessionsEnabled: String(id !== 1),
    localSessionsUpgradingEnabled: 'true',
  });
  const start = (id: number): Promise<unknown> =>
    implementation === 'ours' ? zoo.startZoowalk(id) : zoo.startApache(id, { properties: UTF_8, logLevel: 'error' });

  await start(2);
  const replies = await recordReplies('looking', ports(2));
  // Apache's server fails with a NullPointerException.
  delete replies['looking: GET /commands/monitor'];
  await start(1);
  await zoo.waitUntilServing();
  // The observer joins after a write, so that it always receives a snapshot, which `last_snapshot` shows.
  {
    using session = await openSession(ports(1).client, { timeoutMs: SESSION_TIMEOUT_MS });
    await session.close();
  }
  await start(3);
  expect(await zoo.waitUntilServing()).toBe(2);
  for (const [role, id] of Object.entries({ leader: 2, follower: 1, observer: 3 })) {
    using session = await startWorker(ports(id));
    Object.assign(replies, await recordReplies(role, ports(id)));
    await session.close();
  }
  return replies;
}

/** Before Java 18, the charset of the four-letter words depends on the locale. */
const UTF_8 = { 'file.encoding': 'UTF-8' };

const settings = (adminPort: number): Record<string, string> => ({
  'admin.enableServer': 'true',
  'admin.serverAddress': '127.0.0.1',
  'admin.serverPort': String(adminPort),
  maxSessionTimeout: String(SESSION_TIMEOUT_MS),
  forceSync: 'no',
});

/** Opens a session with an ephemeral node and a watch, and writes enough for `hash` to have an entry. */
async function startWorker({ client }: MonitoringPorts): Promise<RawSession> {
  const session = await openSession(client, { timeoutMs: SESSION_TIMEOUT_MS });
  await createNode(session, PATH, { flags: CreateMode.ephemeral });
  for (let i = 0; i < 128; i++) session.send('setData', { path: PATH, data: null, version: -1 });
  for (let i = 0; i < 128; i++) await session.reply();
  await exists(session, PATH, true);
  return session;
}
