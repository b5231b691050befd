import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { commandLine } from './programs.node.js';

test.each(['npm', 'tsc', 'biome', 'depcruise', 'vitest', 'tsx'])('Node runs %s without a shell', (name) => {
  const [command, args] = commandLine(name, ['--version']);
  expect(command).toBe(process.execPath);
  expect(execFileSync(command, args, { encoding: 'utf8' })).toMatch(/\d+\.\d+\.\d+/);
});

test("a package in the given directory takes precedence over the project's", () => {
  const from = mkdtempSync(join(tmpdir(), 'zoowalk-programs-'));
  onTestFinished(() => rmSync(from, { recursive: true }));
  const home = join(from, 'node_modules', 'typescript-native');
  mkdirSync(home, { recursive: true });
  writeFileSync(join(home, 'package.json'), JSON.stringify({ bin: { tsc: 'own.js' } }));

  expect(commandLine('tsc', ['-p'], from)[1]).toEqual([join(home, 'own.js'), '-p']);
  expect(commandLine('vitest', [], from)).toEqual(commandLine('vitest', []));
});

test('a missing package is reported with the command that installs it', () => {
  expect(() => commandLine('docusaurus', [])).toThrow('docusaurus is not installed. Run npm ci.');
});
