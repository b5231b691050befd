import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Workspace } from '../project.node.js';
import { requirePackages } from './packages.node.js';

test('names the packages that are not installed, and the command that installs them', () => {
  const root = mkdtempSync(join(tmpdir(), 'zoowalk-packages-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const workspace = new Workspace(root);
  writeFileSync(workspace.path('package.json'), JSON.stringify({ devDependencies: { '@scope/old': '1', added: '1' } }));
  mkdirSync(workspace.path('node_modules', '@scope', 'old'), { recursive: true });
  expect(() => requirePackages(workspace)).toThrow(
    'Some packages are not installed (added).\nInstall them with: npm ci',
  );

  mkdirSync(workspace.path('node_modules', 'added'));
  expect(() => requirePackages(workspace)).not.toThrow();
});
