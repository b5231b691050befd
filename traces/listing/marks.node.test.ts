/** Checks the tours' marks against Apache's source, as the site's build does. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { createTempDirectory } from '#runtime/node/temp-directory.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { peers } from '#tests/peers/peers.node.js';
import { scenarioNames } from '../catalog.node.js';
import { pinnedSources } from '../java-sources.node.js';
import { checkJavaMarks, loadTourTrace } from '../site-data.node.js';
import { lineOf, lineOfText } from '../zoowalk/instrument.node.js';
import { excerptOf } from './excerpt.js';

const LEADER = 'org/apache/zookeeper/server/quorum/Leader.java';

function createCheckout(project: string, version: string, file: string): string {
  const directory = createTempDirectory();
  mkdirSync(dirname(join(directory, file)), { recursive: true });
  writeFileSync(join(directory, file), 'class A {\r\n}');
  writeFileSync(join(directory, 'pom.xml'), `</parent>org.apache.${project}<version>${version}</version>`);
  return directory;
}

test("the reader's checkouts take the place of Maven, if they hold the right releases", () => {
  const file = `zookeeper-server/src/main/java/${LEADER}`;
  const checkouts = [createCheckout('zookeeper', '3.9.5', file), createCheckout('curator', '5.9.0', 'README')];
  expect(pinnedSources(expect.unreachable, checkouts.join(delimiter))).toEqual({
    files: new Map([[LEADER, 'class A {\n}']]),
    missing: [],
  });
  expect(() => pinnedSources(expect.unreachable, createCheckout('zookeeper', '3.8.0', file))).toThrow('version 3.8.0');
});

test('a mark whose line is not there is reported with its file and step', () => {
  expect(checkJavaMarks('write', new Map([[LEADER, 'class A {}']]))).toContainEqual(
    expect.stringMatching(
      /^chapters\/17-leader\/tours\/write\.yaml, step \d+, Leader\.processAck: line \d+ has no "synchronized"/,
    ),
  );
});

test("a text in Zoowalk's code must be on exactly one line, of the function or else of the file", () => {
  const probe = { file: '17-leader/proposals.ts', at: 'Proposals.processAck' };
  expect(lineOfText(probe, 'recordAck')).toBe(lineOf(probe));
  expect(lineOfText(probe, 'ackedZxids.set')).toBe(lineOf({ ...probe, at: 'Proposals.recordAck' }));
  expect(lineOf({ ...probe, before: 'this.commit(' })).toBe(lineOf({ ...probe, calls: 'commit' }));
  expect(() => lineOfText(probe, 'releasePendingSyncs')).toThrow('is on several lines of Proposals.processAck');
  expect(() => lineOfText(probe, 'no such text')).toThrow('proposals.ts has no "no such text"');
});

// These peers come from Maven, so it can download the sources too.
describeWithPeers([peers.apacheServer, peers.curator], "Apache's source", () => {
  test('has the lines of every mark', () => {
    const { files, missing } = pinnedSources(() => {});
    expect(missing, 'run npm run setup:peers').toEqual([]);
    expect(scenarioNames().flatMap((name) => checkJavaMarks(name, files))).toEqual([]);
  });

  test.each([
    ['election', '9', ['clear', 'updateProposal', 'sendNotifications', 'put']],
    ['lock', '6', ['NoNodeException']],
    ['recovery', '2', ['trustEmptySnapshot']],
  ])('%s, step %s, shows the branches that its lesson discusses, however small the screen', (name, number, words) => {
    const listing = loadTourTrace(name).steps.find((step) => step.number === number)?.apacheListing;
    if (!listing) return expect.unreachable();
    const text = pinnedSources(() => {}).files.get(listing.path) ?? '';
    const { lines, rows } = excerptOf(text, listing, { columns: 44, rows: 0 });
    const shown = rows.flatMap((row) => ('line' in row ? lines[row.line - 1]?.split(/\W+/) : []));
    expect(words.filter((word) => !shown.includes(word))).toEqual([]);
  });
});
