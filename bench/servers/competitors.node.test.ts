import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isOurBuildStale, onOtherNode, programOf } from './competitors.node.js';

test('another Node.js is named after its major version', () => {
  const name = `node${process.versions.node.split('.')[0]}`;
  expect(onOtherNode(process.execPath).variant).toEqual({ name, commit: null, node: process.version });
});

test('a current build runs away from its sources, as a revision does', () => {
  expect(existsSync(join(programOf('ours').bundle, '../../chapters'))).toBe(isOurBuildStale());
});

test('a path that is not an executable is rejected with a hint', () => {
  expect(() => onOtherNode(import.meta.dirname)).toThrow('Give --node an executable');
});
