/** Tests `--vs REV` on a small repository of its own. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { buildRevision, hasReplication, resolveRevision } from './revision.node.js';

function createDirectory(): string {
  const root = createTempDirectory();
  onTestFinished(() => removeTempDirectory(root));
  return root;
}

/** Returns a repository whose only commit has this build script. */
function createRepository(buildScript: string): string {
  const root = createDirectory();
  writeFileSync(join(root, 'package.json'), JSON.stringify({ name: 'sample', scripts: { build: 'node build.cjs' } }));
  writeFileSync(join(root, 'package-lock.json'), JSON.stringify({ lockfileVersion: 3, packages: { '': {} } }));
  writeFileSync(join(root, 'build.cjs'), buildScript);
  for (const args of [['init'], ['add', '.'], ['commit', '-m', 'Sample']]) {
    execFileSync('git', args, { cwd: root, stdio: 'ignore' });
  }
  return root;
}

test('builds the committed sources, once', async () => {
  const root = createRepository(
    `const fs = require('fs'); fs.mkdirSync('dist'); fs.writeFileSync('dist/zoowalk.js', 'old');`,
  );
  writeFileSync(join(root, 'build.cjs'), 'throw new Error("not committed")');
  const commit = await resolveRevision('HEAD', root);
  const build = await buildRevision(commit, () => {}, root);
  expect(readFileSync(build.bundle, 'utf8')).toBe('old');
  expect(build.variant).toEqual({ name: commit.slice(0, 7), commit, node: null });
  expect(hasReplication(build)).toBe(false);
  writeFileSync(build.bundle, 'const NEWLEADER = 10;');
  expect(hasReplication(build)).toBe(true);

  const steps: string[] = [];
  expect(await buildRevision(commit, (step) => steps.push(step), root)).toEqual(build);
  expect(steps).toEqual([]);
});

test('a failed build reports its output and is not cached', async () => {
  const root = createRepository(`console.error('type error'); process.exit(1);`);
  const building = buildRevision(await resolveRevision('HEAD', root), () => {}, root);
  await expect(building).rejects.toThrow(/cannot build revision .*npm run build failed:.*type error/s);
  expect(existsSync(join(root, '.scratch'))).toBe(false);
});

test.each(['apach', '--all', 'HEAD~1'])('rejects the unknown revision %s', async (revision) => {
  await expect(resolveRevision(revision, createRepository(''))).rejects.toThrow(`unknown revision "${revision}"`);
});

test('says so if there is no git checkout', async () => {
  await expect(resolveRevision('HEAD', createDirectory())).rejects.toThrow('needs a git checkout');
});
