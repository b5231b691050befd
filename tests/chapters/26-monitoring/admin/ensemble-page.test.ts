/** Tests `EnsembleView` and the status page that displays it. */
import { Buffer } from 'node:buffer';
import { chromium } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import type { Connection } from '#00-introduction/world.js';
import { AdminServer } from '#26-monitoring/admin/admin-server.node.js';
import { renderEnsemblePage } from '#26-monitoring/admin/ensemble-page.js';
import { EnsembleView, type MemberView } from '#26-monitoring/admin/ensemble-view.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { CLIENT_PORT, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { chromiumArgs, chromiumBinary, peers } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

async function start(): Promise<SimulatedEnsemble> {
  const zoo = new SimulatedEnsemble({ seed: 7, observers: 1, server: { fourLetterWordsWhitelist: ['srvr', 'mntr'] } });
  await zoo.settle(zoo.startAll());
  await untilAllServe(zoo);
  const client = await zoo.settle(zoo.connect('w1'));
  await zoo.settle(client.create('/payout', 'batch=7'));
  // The reply can arrive before the slower members have applied the write.
  await zoo.simulation.runUntil(() =>
    zoo.members.every(({ peer }) => peer?.database.tree.get('/payout') !== undefined),
  );
  return zoo;
}

const untilAllServe = (zoo: SimulatedEnsemble): Promise<void> =>
  zoo.simulation.runUntil(() => zoo.members.every(({ peer }) => peer === null || peer.server !== null));

/** Collects the ensemble view on one member. */
function viewFrom(zoo: SimulatedEnsemble, id: number): Promise<readonly MemberView[]> {
  const { machine, peer } = zoo.member(id);
  if (peer === null) throw new Error(`server ${id} is not running`);
  const view = new EnsembleView(machine.world, peer, { words: createFourLetterWords(), clientPort: CLIENT_PORT });
  return zoo.settle(view.members());
}

/** Returns the CSS class and the text of the page's health summary. */
function verdictOf(members: readonly MemberView[]): string[] {
  const page = renderEnsemblePage({ members, commandUrl: '/commands' });
  return /<p id="verdict" role="status" class="(\w+)">([^<]*)</.exec(page)?.slice(1) ?? [];
}

test('every member sees the leader and that all servers are in sync', async () => {
  const zoo = await start();
  for (const id of [1, 3, 4]) {
    const members = await viewFrom(zoo, id);
    expect(members.map(({ mode }) => mode)).toEqual(['follower', 'follower', 'leader', 'observer']);
    expect(members.map(({ isSynced }) => isSynced)).toEqual([true, true, true, true]);
    expect(members.map(({ metrics }) => metrics.get('zk_znode_count'))).toEqual(['6', '6', '6', '6']);
    expect(verdictOf(members)).toEqual(['healthy', 'Server 3 is the leader, and all servers are in sync']);
  }
});

test('the view shows crashed, partitioned and lagging members', async () => {
  const zoo = await start();
  const { network } = zoo.simulation;
  zoo.member(3).crash();
  await zoo.simulation.runUntil(() => zoo.member(1).peer?.server === null);
  await untilAllServe(zoo);
  const members = await viewFrom(zoo, 1);
  expect(members.map(({ mode }) => mode)).toEqual(['follower', 'leader', null, 'observer']);
  expect(members[2]?.unavailableReason).toMatch(/zoo3:2181/);
  expect(verdictOf(members)).toEqual(['unhealthy', 'Server 2 is the leader, server 3 is not serving']);

  // The observer keeps serving until its read timeout detects the partition.
  network.partition('zoo2', 'zoo4');
  const client = await zoo.settle(zoo.connect('w1', { to: 1 }));
  await zoo.settle(client.setData('/payout', 'batch=8'));
  const partitioned = await viewFrom(zoo, 1);
  expect(partitioned.map(({ isSynced }) => isSynced)).toEqual([true, true, null, false]);
  expect(verdictOf(partitioned)).toEqual([
    'unhealthy',
    'Server 2 is the leader, server 3 is not serving, server 4 is lagging',
  ]);

  for (const other of ['zoo2', 'zoo3', 'zoo4']) network.partition('zoo1', other);
  await zoo.simulation.runUntil(() => zoo.member(1).peer?.server === null);
  const isolated = await viewFrom(zoo, 1);
  expect(isolated.map(({ mode }) => mode)).toEqual([null, null, null, null]);
  expect(isolated[0]?.unavailableReason).toBe('not serving requests: no leader');
  expect(verdictOf(isolated)).toEqual(['unhealthy', 'No known leader, servers 1 and 2 and 3 and 4 are not serving']);
});

/** Replaces a member with a fake that answers on its client port. */
async function replaceWithFake(
  zoo: SimulatedEnsemble,
  id: number,
  respond: (connection: Connection) => void,
): Promise<void> {
  const { machine } = zoo.member(id);
  zoo.member(id).kill();
  machine.restart();
  const listening = machine.world.network.listen({ host: '', port: CLIENT_PORT }, (connection) => {
    connection.setHandler({ data: () => respond(connection), closed: () => {} });
  });
  await zoo.settle(listening);
}

test('another member’s reply is HTML-escaped and limited in size', async () => {
  const zoo = await start();
  const evil = '<img src=x onerror="alert(1)">';
  await replaceWithFake(zoo, 1, (connection) => {
    connection.write(Buffer.from(`Mode: ${evil}\nZxid: 0x${'f'.repeat(99)}\nNode count: ${evil}\n`));
    connection.end();
  });
  const members = await viewFrom(zoo, 3);
  expect(members[0]?.mode).toBe(evil);
  const page = renderEnsemblePage({ members, commandUrl: '/commands' });
  expect(page).not.toContain('<img');
  expect(page).toContain('&lt;img src=x onerror=&quot;alert(1)&quot;&gt;');

  let sentBytes = 0;
  await replaceWithFake(zoo, 2, (connection) => {
    for (let chunk = 0; chunk < 100; chunk++) connection.write(Buffer.alloc(0x1_8000, 'x'));
    sentBytes += 100 * 0x1_8000;
  });
  const [, endless] = await viewFrom(zoo, 3);
  expect(sentBytes).toBeGreaterThan(0);
  expect([endless?.mode, endless?.unavailableReason]).toEqual([null, 'response is larger than 8388608 bytes']);
});

describeWithPeers([peers.chromium], 'Chromium', () => {
  test('displays the page, refreshes it automatically, and does not interpret replies as HTML', async () => {
    const zoo = await start();
    const { log } = zoo.member(1).machine.world;
    let members = await viewFrom(zoo, 1);
    const server = new AdminServer({
      config: { adminCommandUrl: '/commands', adminIdleTimeoutMs: HANG_TIMEOUT_MS },
      log,
      target: { server: null },
      tls: null,
      commands: [],
      view: { members: async () => members },
    });
    const port = await freePort();
    await server.listen(port, '127.0.0.1');
    onTestFinished(() => server.close());

    const args = [...chromiumArgs];
    const browser = await chromium.launch({ executablePath: chromiumBinary, args });
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(HANG_TIMEOUT_MS);
    const browserErrors: string[] = [];
    page.on('console', (message) => message.type() === 'error' && browserErrors.push(message.text()));
    page.on('pageerror', (error) => browserErrors.push(String(error)));
    await page.goto(`http://127.0.0.1:${port}/`);
    const verdict = page.getByRole('status');
    expect(await verdict.textContent()).toBe('Server 3 is the leader, and all servers are in sync');

    const evil = '<img src=x onerror="document.title=1">';
    members = members.map((member, index) =>
      index === 1 ? { ...member, mode: null, unavailableReason: evil } : member,
    );
    await verdict.filter({ hasText: 'Server 3 is the leader, server 2 is not serving' }).waitFor();
    expect(await page.locator('section.unhealthy').innerText()).toContain(evil);
    expect(await page.locator('img').count()).toBe(0);
    expect(browserErrors).toEqual([]);
  });
});
