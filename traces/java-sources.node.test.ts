import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { zipSync } from 'fflate';
import { afterAll, expect, test, vi } from 'vitest';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { PEERS_DIRECTORY } from '#tests/peers/jars.node.js';
import { runMaven } from '#tests/peers/maven.node.js';
import { sourcesJarReader } from './java-sources.node.js';

vi.mock('#tests/peers/maven.node.js', () => ({ DOWNLOAD_OPTIONS: '', runMaven: vi.fn() }));
vi.mock('#tests/peers/jars.node.js', async () => {
  const [{ mkdtempSync }, { tmpdir }] = await Promise.all([import('node:fs'), import('node:os')]);
  return { PEERS_DIRECTORY: mkdtempSync(`${tmpdir()}/zoowalk-peers-`) };
});
afterAll(() => removeTree(PEERS_DIRECTORY));

const JAR = join(PEERS_DIRECTORY, 'sources', 'zookeeper-1.0-sources.jar');
const LOGIN_PAGE = Buffer.from('<html>Please log in</html>');

function readAfterDamage(download: Uint8Array) {
  mkdirSync(join(JAR, '..'), { recursive: true });
  writeFileSync(JAR, LOGIN_PAGE);
  vi.mocked(runMaven).mockImplementation(() => {
    writeFileSync(JAR, download, { flag: 'wx' });
    return true;
  });
  const messages: string[] = [];
  const read = sourcesJarReader({ ZooKeeper: '1.0' }, (message) => messages.push(message));
  return { lines: read({ className: 'org.apache.zookeeper.A', method: 'a', line: 1 }), messages };
}

test('a damaged jar is downloaded again', () => {
  const jar = zipSync({ 'org/apache/zookeeper/A.java': Buffer.from('class A {}') });
  expect(readAfterDamage(jar).lines).toEqual(['class A {}']);
});

test('a download that is damaged too is named, and not kept', () => {
  const { lines, messages } = readAfterDamage(LOGIN_PAGE);
  expect([lines, existsSync(JAR)]).toEqual([null, false]);
  expect(messages.join()).toContain('zookeeper-1.0-sources.jar is damaged');
});
