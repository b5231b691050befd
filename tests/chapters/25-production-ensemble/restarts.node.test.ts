/** Restarts of real servers from the files that deployments and upgrades leave them with. */
import {
  chmodSync,
  copyFileSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { readMetric } from '#tests/clients/four-letter-word.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { golden } from '#tests/harness/project-files.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';
import { startZoowalkProcess, type ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const IDS = [1, 2, 3];

function track(server: ZoowalkProcess): ZoowalkProcess {
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

const untilServing = (zoo: EnsembleUnderTest, servers: readonly ZoowalkProcess[], ids = IDS): Promise<void> =>
  eventually(
    `servers ${ids} are serving`,
    async () => !(await Promise.all(ids.map((id) => zoo.modeOf(id)))).includes(null),
    () => servers.map((server) => server.logText()).join('\n'),
  );

test.skipIf(isWindows)('a reconfig survives restarts, and leaves a linked or read-only zoo.cfg alone', async () => {
  await using zoo = await EnsembleUnderTest.plan(
    [...IDS, 4],
    [],
    { ...GENEROUS_LIMITS, reconfigEnabled: 'true', skipACL: 'yes' },
    [4],
  );
  const zooCfgOf = (id: number): string => join(zoo.member(id).dataDir, 'conf', 'zoo.cfg');
  const texts = IDS.map((id) => {
    const { dataDir, clientPort } = zoo.member(id);
    const conf = join(dataDir, 'conf');
    mkdirSync(join(conf, '..data'), { recursive: true });
    const entries = Object.entries(zoo.configOf(id));
    const settings = Object.fromEntries(entries.filter(([key]) => id !== 3 || !key.startsWith('server.')));
    if (id === 3) {
      settings.dynamicConfigFile = join(conf, '..data', 'servers');
      writeFileSync(
        settings.dynamicConfigFile,
        formatProperties(Object.fromEntries(entries.filter(([key]) => !(key in settings)))),
      );
    }
    const text = formatProperties({ ...settings, dataDir, clientPort: String(clientPort) });
    writeFileSync(id === 2 ? zooCfgOf(id) : join(conf, '..data', 'zoo.cfg'), text);
    if (id === 2) chmodSync(zooCfgOf(id), 0o444);
    else symlinkSync('..data/zoo.cfg', zooCfgOf(id));
    return text;
  });
  const startAll = async (): Promise<ZoowalkProcess[]> => {
    const servers = await Promise.all(
      IDS.map(async (id) =>
        track(await startZoowalkProcess({ myId: id, dataDir: zoo.member(id).dataDir, configFile: zooCfgOf(id) })),
      ),
    );
    await untilServing(zoo, servers);
    return servers;
  };
  const first = await startAll();
  {
    await using admin = await connect(zoo.connectString);
    await admin.reconfigure({ joining: [zoo.serverSpecOf(4, 'observer')] });
  }
  // Once for the version that the first leader assigns, and once for the change.
  await Promise.all(first.map((server) => server.waitForLog(/saved the membership in/, 2)));
  await Promise.all(first.map((server) => server.kill()));
  const second = await startAll();
  expect(IDS.map((id) => readFileSync(zooCfgOf(id), 'latin1'))).toEqual(texts);
  expect(IDS.map((id) => lstatSync(zooCfgOf(id)).isSymbolicLink())).toEqual([true, false, true]);
  for (const server of second) expect(server.logText()).toMatch(/server \d of 4,/);
  await Promise.all(second.map((server) => server.kill()));
});

test.each([
  ['matches the saved membership', 2],
  ['differs from it', 3],
])('without reconfig, a server list that is edited and %s can be changed back', async (_, observer) => {
  await using zoo = await EnsembleUnderTest.plan(IDS, [], GENEROUS_LIMITS);
  const { dataDir, clientPort } = zoo.member(1);
  const [original, saved, edited] = [[], [2], [observer]].map((observers) => [
    zoo.serverSpecOf(1, 'participant'),
    ...observers.map((id) => zoo.serverSpecOf(id, 'observer')),
  ]) as [string[], string[], string[]];
  mkdirSync(dataDir, { recursive: true });
  const file = { committed: [...saved, 'version=100000002'], proposed: null, replaces: [original] };
  writeFileSync(join(dataDir, 'membership.json'), JSON.stringify(file));
  const configFile = join(dataDir, 'zoo.cfg');
  const settings = formatProperties({
    ...GENEROUS_LIMITS,
    dataDir,
    standaloneEnabled: 'false',
    'admin.enableServer': 'false',
  });
  const sizes: string[] = [];
  for (const lines of [original, edited, original]) {
    writeFileSync(configFile, `${settings}${lines.join('\n')}\n`);
    await using server = await startZoowalkProcess({ myId: 1, dataDir, port: clientPort, configFile });
    sizes.push(/server 1 of (\d)/.exec(server.logText())?.[1] ?? '');
  }
  expect(sizes).toEqual(['2', '2', '1']);
  expect(readdirSync(dataDir)).toContain('membership.json.bak');
});

test('one run with snapshot.trust.empty is enough, for members and for a standalone server', async () => {
  await using zoo = await EnsembleUnderTest.plan(IDS, [4], GENEROUS_LIMITS, [4]);
  const log = golden('log.1');
  for (const { dataDir } of zoo.members.values()) {
    mkdirSync(join(dataDir, 'version-2'), { recursive: true });
    copyFileSync(log, join(dataDir, 'version-2', 'log.1'));
  }
  for (const isTrusted of [true, false]) {
    const servers = await Promise.all(
      [...zoo.members.values()].map(async ({ id, dataDir, clientPort: port }) => {
        const config = {
          ...(id !== 4 && zoo.configOf(id)),
          extendedTypesEnabled: 'true',
          'snapshot.trust.empty': String(isTrusted),
        };
        return track(await startZoowalkProcess({ myId: id, dataDir, port, config }));
      }),
    );
    await untilServing(zoo, servers, [...IDS, 4]);
    await Promise.all(servers.map((server) => server.kill()));
    for (const { dataDir } of servers) expect(readdirSync(join(dataDir, 'version-2'))).toContain('snapshot.1b');
  }
});

/** How many elections each server has entered. Fails if one is not serving. */
function electionCounts(zoo: EnsembleUnderTest): Promise<number[]> {
  return Promise.all(
    IDS.map(async (id) => {
      const count = await readMetric(zoo.member(id).clientPort, 'zk_looking_count');
      expect(count).toBeGreaterThan(0);
      return count;
    }),
  );
}

test('a second server with the same myid is reported, and does not displace the real one', async () => {
  await using zoo = await EnsembleUnderTest.plan(IDS, [], GENEROUS_LIMITS);
  const [, leader] = await Promise.all([zoo.startZoowalk(1), zoo.startZoowalk(2)]);
  expect(await zoo.waitUntilServing()).toBe(2);
  await zoo.startZoowalk(3);
  await zoo.waitUntilServing();
  const elections = await electionCounts(zoo);
  for (const id of [1, 3]) {
    const config = { ...zoo.configOf(id), [`server.${id}`]: `127.0.0.1:${await freePort()}:${await freePort()}` };
    await using clone = await startZoowalkProcess({ myId: id, config });
    await clone.waitForLog(/no leader yet|following: round/, 3);
    expect(await electionCounts(zoo)).toEqual(elections);
    await leader.waitForLog(new RegExp(`claims to be server ${id}.*two servers may have the same myid`));
  }
});
