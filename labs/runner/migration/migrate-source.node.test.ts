/** Files that differ from current ones in only a few places. */
import { expect, test } from 'vitest';
import { findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { editionsOf, migrateSource } from './migrate-source.node.js';
import { countErrors } from './project-compiler.node.js';
import { readReleasedAnswers } from './released-answers.node.js';

const labs = await loadLabs();
const released = (number: string): string =>
  readReleasedAnswers(findLab(labs, number)).find(({ release }) => release === '2a7d9085')?.text as string;

/** Also checks that a second migration changes nothing. */
async function migrate(number: string, text: string): Promise<string> {
  const lab = findLab(labs, number);
  const migrated = await migrateSource(lab, text);
  expect(await migrateSource(lab, migrated)).toBe(migrated);
  return migrated;
}

test('a file with a syntax error, CRLF and a byte order mark is migrated', async () => {
  const text = `\ufeff${released('29')}\nconst x = (;`.replaceAll('\n', '\r\n');
  const expected = text
    .replaceAll('lastLoggedZxid', 'lastAppendedZxid')
    .replace('/server-id.js', '/servers/server-id.js')
    .replace(/\/(packet-codec|quorum-channel)\.js/g, '/channel/$1.js');
  expect(await migrate('29', text)).toBe(expected);
});

test("a moved import is updated even if that reveals the learner's own errors", async () => {
  const text = (module: string): string =>
    `import { applyTransaction as apply } from '#32-storage/${module}.js';\napply(); apply();`;
  expect(await migrate('33', text('database'))).toBe(text('tree-and-sessions'));
});

test("the learner's own use of a new name does not hide an old file", async () => {
  const migrated = await migrate('18', `${released('18')}class LearnerRequestChain {}`);
  expect(migrated).toMatch(/export class LearnerRequestChain .*class LearnerRequestChain2 \{\}$/s);
  expect(countErrors(migrated)).toBe(0);
});

test("the learner's own use of an old name does not make a file old", async () => {
  const lab = findLab(labs, '18');
  const text = `${readText(projectWorkspace.referenceFile(lab))}class LearnerCommitProcessor {}`;
  expect(await migrateSource(lab, text)).toBe(text);
  const sync = findLab(labs, '16');
  expect(editionsOf(sync, `${readText(projectWorkspace.starterFile(sync))}const lastLoggedZxid = 0n;`)).toEqual([]);
});

test('a destructured member is renamed, and a field of the same name is not', async () => {
  const text = (pattern: string): string => `import type { Database } from '#32-storage/database.js';
    export class Mine {
      private readonly lastLoggedZxid: bigint;
      constructor({ ${pattern} }: Database, lastAppendedZxid: bigint) { this.lastLoggedZxid = lastLoggedZxid + lastAppendedZxid; }
    }`;
  expect(await migrate('16', text('lastLoggedZxid'))).toBe(text('lastAppendedZxid: lastLoggedZxid'));
});

test('the first answer to lab 2 gets the method that the server now calls', async () => {
  const first = readReleasedAnswers(findLab(labs, '2')).find(({ release }) => release === 'f1c6996');
  const migrated = await migrate('2', first?.text as string);
  expect(countErrors(`${migrated}new WatchManager().entries();`)).toBe(0);
});
