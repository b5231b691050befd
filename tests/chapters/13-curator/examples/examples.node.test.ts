/** Runs the chapter's Curator programs against Apache and Zoowalk servers, and checks what they print. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { chapterText } from '#tests/harness/chapter-text.node.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { chaptersDirectory } from '#tests/harness/facts.node.js';
import { type CuratorPrograms, compileCuratorPrograms } from '#tests/peers/curator.node.js';
import { peers } from '#tests/peers/peers.node.js';

const EXPECTED_OUTPUT: Readonly<Record<string, readonly string[]>> = {
  FluentClient: [
    'connection state: CONNECTED',
    '/orders/_c_<uuid>-order-0000000000',
    'new at v0',
    'approved at v1',
    'committed DELETE',
    'committed SET_DATA',
  ],
  SettingsCache: [
    'initialized: currency is EUR',
    'changed /payout/settings/currency: currency is CHF',
    'deleted /payout/settings/currency: currency is not set',
  ],
  PayoutLeader: ['w1 pays', 'w2 waits for w1', 'w2 pays', 'w3 waits for w2', 'w3 pays'],
  PaymentCounter: ['w1 counted 10 payments', 'w2 counted 10 payments', 'w3 counted 10 payments', 'total: 30'],
};

/** The book shows each file whole, and a longer line would need scrolling. */
const MAX_COLUMNS = 76;

const examples = join(chaptersDirectory, '13-curator/examples');
const sourceNames = readdirSync(examples).filter((name) => name.endsWith('.java'));
const sourceFiles = sourceNames.map((name) => join(examples, name));

test('every example has an expected output and fits the page', () => {
  expect(
    Object.keys(EXPECTED_OUTPUT)
      .map((name) => `${name}.java`)
      .sort(),
  ).toEqual([...sourceNames].sort());
  const lines = sourceFiles.flatMap((file) => readFileSync(file, 'utf8').split(/\r?\n/));
  expect(lines.filter((line) => line.length > MAX_COLUMNS)).toEqual([]);
});

test('the chapter shows the expected output of PayoutLeader', () => {
  const text = chapterText('13-curator');
  expect(text.fenceAfter('file=examples/PayoutLeader.java')).toEqual(EXPECTED_OUTPUT.PayoutLeader);
});

describeWithPeers([peers.curator], 'the Curator examples', () => {
  let programs: CuratorPrograms;
  beforeAll(async () => {
    programs = await compileCuratorPrograms(sourceFiles);
  });
  afterAll(() => programs?.[Symbol.dispose]());

  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test.for(Object.entries(EXPECTED_OUTPUT))('%s prints its expected output', async ([name, lines]) => {
      const { exitCode, stdout, stderr } = await programs.run(name, `${running.host}:${running.port}`);
      expect(exitCode, stderr).toBe(0);
      expect(stdout.trimEnd().split('\n')).toEqual(lines);
    });
  });
});
