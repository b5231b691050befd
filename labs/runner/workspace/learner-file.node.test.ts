import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { isWindows } from '#tests/harness/platform.node.js';
import { type Lab, readText, Workspace } from '../project.node.js';
import { ensureLearnerFile, hasNewStarter, isStarter, reset, update } from './learner-file.node.js';
import { isCurrentFilePassing, saveProgress } from './progress.node.js';

const lab: Lab = {
  number: '11',
  folder: '11-x',
  manifest: { title: 'X', goal: '', file: 'x.ts', effortMinutes: [1, 2], after: [], gaps: [], points: 1 },
  condition: 'lab-11',
  specifier: '#11-x/x.js',
};
const STARTER = 'one\ntwo\nthree\nfour\nfive\nsix\nseven\n';

let workspace: Workspace;
const readLearnerFile = (): string => readFileSync(workspace.learnerFile(lab), 'utf8');
const write = (text: string | Buffer): void => writeFileSync(workspace.learnerFile(lab), text);
const setStarter = (text: string): void => {
  mkdirSync(dirname(workspace.starterFile(lab)), { recursive: true });
  writeFileSync(workspace.starterFile(lab), text);
};

beforeEach(() => {
  workspace = new Workspace(mkdtempSync(join(tmpdir(), 'zoowalk-learner-')));
  setStarter(STARTER);
});
afterEach(() => rmSync(workspace.root, { recursive: true, force: true }));

test("the starter is installed once and never overwrites the learner's file", () => {
  expect(ensureLearnerFile(workspace, lab)).toBe(true);
  expect(readLearnerFile()).toBe(STARTER);
  write('mine');
  expect(ensureLearnerFile(workspace, lab)).toBe(false);
  expect(readLearnerFile()).toBe('mine');
});

test('a file that came from git gets the configuration for editors', () => {
  write('mine');
  ensureLearnerFile(workspace, lab);
  expect(readText(workspace.labFile(lab, 'tsconfig.json'))).toContain('"lab-11"');
});

test('a misnamed file is reported', () => {
  writeFileSync(workspace.labFile(lab, 'lab.ts'), '');
  writeFileSync(workspace.labFile(lab, 'X.ts'), 'mine');
  expect(() => ensureLearnerFile(workspace, lab)).toThrow('Found labs/11-x/X.ts, but this lab reads labs/11-x/x.ts');
  expect(existsSync(workspace.learnerFile(lab))).toBe(false);
});

test.each(['._lab.ts', '.x.ts.swp', '#x.ts#', 'x.ts~', '.DS_Store', 'flycheck_x.ts', 'grade.test.js'])(
  '%s is not taken for a misnamed file',
  (name) => {
    writeFileSync(workspace.labFile(lab, name), '');
    expect(ensureLearnerFile(workspace, lab)).toBe(true);
  },
);

test.skipIf(isWindows).each(['answer.ts', 'missing.ts'])('a link to %s is named as the cause', (name) => {
  writeFileSync(workspace.path('answer.ts'), 'mine');
  symlinkSync(workspace.path(name), workspace.learnerFile(lab));
  expect(() => ensureLearnerFile(workspace, lab)).toThrow('labs/11-x/x.ts is reached through a symbolic link');
});

test.each([
  ['x.ts.txt', 'mine', 'Found labs/11-x/x.ts.txt'],
  ['x.ts', Buffer.from('mine', 'utf16le'), 'is encoded as UTF-16'],
  ['x.ts/x.ts', 'mine', 'is not a file'],
])('%s is explained', (name, contents, message) => {
  mkdirSync(dirname(workspace.labFile(lab, name)), { recursive: true });
  writeFileSync(workspace.labFile(lab, name), contents);
  expect(() => ensureLearnerFile(workspace, lab)).toThrow(message);
});

test('a package.json in the folder is named as the cause', () => {
  write('mine');
  writeFileSync(workspace.labFile(lab, 'package.json'), '{}');
  expect(() => ensureLearnerFile(workspace, lab)).toThrow('The package.json beside labs/11-x/x.ts');
});

test('every reset keeps a separate backup', () => {
  expect(reset(workspace, lab)).toBeNull();
  write('first');
  expect(reset(workspace, lab)).toBe('labs/11-x/x.ts.before-1');
  write('second');
  expect(reset(workspace, lab)).toBe('labs/11-x/x.ts.before-2');
  expect(readLearnerFile()).toBe(STARTER);
  expect(readFileSync(join(workspace.root, 'labs/11-x/x.ts.before-2'), 'utf8')).toBe('second');
});

test('a new starter is merged with what the learner wrote', () => {
  ensureLearnerFile(workspace, lab);
  expect([hasNewStarter(workspace, lab), update(workspace, lab).kind]).toEqual([false, 'nothing new']);
  write(STARTER.replace('two', 'TWO'));
  setStarter(STARTER.replace('six', 'SIX'));
  expect(hasNewStarter(workspace, lab)).toBe(true);
  expect(update(workspace, lab)).toEqual({ kind: 'merged', conflicts: 0, backup: 'labs/11-x/x.ts.before-1' });
  expect(readLearnerFile()).toBe(STARTER.replace('two', 'TWO').replace('six', 'SIX'));
  expect(update(workspace, lab).kind).toBe('nothing new');
});

test('CRLF line endings are ignored when comparing and preserved when merging', () => {
  ensureLearnerFile(workspace, lab);
  const withCrlf = (text: string): string => text.replaceAll('\n', '\r\n');
  write(withCrlf(STARTER));
  expect(isStarter(workspace, lab)).toBe(true);
  write(withCrlf(STARTER.replace('two', 'TWO')));
  expect(isStarter(workspace, lab)).toBe(false);
  setStarter(STARTER.replace('six', 'SIX'));
  expect(update(workspace, lab)).toMatchObject({ kind: 'merged', conflicts: 0 });
  expect(readLearnerFile()).toBe(withCrlf(STARTER.replace('two', 'TWO').replace('six', 'SIX')));
});

test('overlapping changes produce conflict markers', () => {
  ensureLearnerFile(workspace, lab);
  write(STARTER.replace('two', 'mine'));
  setStarter(STARTER.replace('two', 'theirs'));
  expect(update(workspace, lab)).toMatchObject({ kind: 'merged', conflicts: 1 });
  expect(readLearnerFile()).toContain('<<<<<<< yours\nmine\n=======\ntheirs\n>>>>>>> the new starter\n');
});

const fromWindows = (text: string, encoding: BufferEncoding): Buffer =>
  Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, encoding);

test.each([
  ['UTF-8', fromWindows(STARTER, 'utf8')],
  ['UTF-16LE', fromWindows(STARTER, 'utf16le')],
  ['UTF-16BE', fromWindows(STARTER, 'utf16le').swap16()],
])(
  'the starter saved as %s with a BOM and CRLF is still the starter, and its backup has the same bytes',
  (_, bytes) => {
    write(bytes);
    expect(readText(workspace.learnerFile(lab))).toBe(STARTER);
    expect(isStarter(workspace, lab)).toBe(true);
    expect(readFileSync(workspace.path(reset(workspace, lab) as string))).toEqual(bytes);
  },
);

test('a BOM does not conflict with an update to the first line', () => {
  ensureLearnerFile(workspace, lab);
  write(fromWindows(STARTER.replace('six', 'mine'), 'utf8'));
  setStarter(STARTER.replace('one', 'new'));
  expect(update(workspace, lab)).toMatchObject({ conflicts: 0 });
  expect(readLearnerFile()).toBe('new\r\ntwo\r\nthree\r\nfour\r\nfive\r\nmine\r\nseven\r\n');
});

test('a UTF-16 file is refused with the fix', () => {
  write(fromWindows(STARTER, 'utf16le'));
  expect(() => ensureLearnerFile(workspace, lab)).toThrow('labs/11-x/x.ts is encoded as UTF-16. Save it as UTF-8');
});

test('a stored pass of a file with CRLF and a byte order mark still counts', () => {
  write('\uFEFFmine\r\n');
  saveProgress(workspace, lab, { passedFile: '9d168130670a8c3fda470b6a05099a85876aca24d6d7c6d3f89a58e6cfebd36b' });
  expect(isCurrentFilePassing(workspace, lab)).toBe(true);
});
