import { expect, test } from 'vitest';
import { runVitestOn } from '#tests/harness/nested-vitest.node.js';

const sample = `
  import { expect, test } from 'vitest';
  import { describeServers, describeWithPeers } from '#tests/harness/describe-servers.js';
  import { proves } from '#tests/harness/proves.js';
  const nobody = { title: 'Nobody', debianPackage: 'no-such-package', isInstalled: () => false };
  describeWithPeers([nobody], 'beside nobody', () => test('runs', () => {}));
  describeServers('a server', (server) => test('has a name', () => { expect(server.name).toBe('apache'); proves('FR-01'); }));
`;

const stateOf = (tests: readonly { fullName: string; status: string }[], part: string) =>
  tests.filter(({ fullName }) => fullName.includes(part)).map(({ fullName, status }) => `${status}: ${fullName}`);

test('skips tests whose peer is missing, with the reason in their name', async () => {
  const { tests } = await runVitestOn(sample, { ZOOWALK_REQUIRE_PEERS: '' });
  expect(stateOf(tests, 'nobody')).toEqual([
    'skipped: beside nobody: Nobody not installed, install with: npm run setup:peers runs',
  ]);
});

test('fails on a missing peer when peers are required', async () => {
  const { tests } = await runVitestOn(sample, { ZOOWALK_REQUIRE_PEERS: '1' });
  expect(stateOf(tests, 'nobody')).toEqual(['failed: beside nobody needs Nobody']);
});

test('skips peer tests with ZOOWALK_SKIP_PEERS=1, with the reason in their name', async () => {
  const { tests } = await runVitestOn(sample, { ZOOWALK_SKIP_PEERS: '1' });
  expect(tests.map(({ fullName, status }) => `${status}: ${fullName}`)).toEqual([
    'skipped: beside nobody: excluded by ZOOWALK_SKIP_PEERS=1 runs',
    'failed: a server [zoowalk] has a name',
    'skipped: a server [apache]: excluded by ZOOWALK_SKIP_PEERS=1 has a name',
  ]);
});

test('runs the tests once per server, and attributes proofs to that server', async () => {
  const { tests, facts } = await runVitestOn(sample, { ZOOWALK_SERVERS: 'zoowalk,apache' });
  const [zoowalk, apache] = stateOf(tests, 'a server');
  expect(zoowalk).toBe('failed: a server [zoowalk] has a name');
  expect(apache).toMatch(
    /^(passed: a server \[apache\]|skipped: a server \[apache\]: Apache ZooKeeper not installed.*) has a name$/,
  );
  expect(facts.proofs.filter(({ server }) => server !== 'apache')).toEqual([]);
});

test('selects one server with ZOOWALK_SERVERS', async () => {
  const { tests } = await runVitestOn(sample, { ZOOWALK_SERVERS: 'apache' });
  expect(stateOf(tests, 'a server')).toEqual([expect.stringContaining('[apache]')]);
});
