/**
 * Runs the project's lint rules (biome.json, the .grit files, .dependency-cruiser.mjs) on a small project that violates
 * each of them. Without this, a rule that never fires would be indistinguishable from clean code.
 */

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { HANG_TIMEOUT_MS, runProgram } from '#tests/processes/child-process.node.js';
import { commandLine } from './programs.node.js';

const project = fileURLToPath(new URL('..', import.meta.url));
const scratch = mkdtempSync(join(tmpdir(), 'zoowalk-lint-'));

const RULES = ['biome.json', '.gitignore', '.dependency-cruiser.mjs', 'package.json', 'tsconfig.json', 'scripts'];

beforeAll(() => {
  for (const name of RULES) copyTree(join(project, name), join(scratch, name));
  symlinkSync(join(project, 'node_modules'), join(scratch, 'node_modules'), 'junction');
});
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

function write(path: string, text: string): void {
  mkdirSync(dirname(join(scratch, path)), { recursive: true });
  writeFileSync(join(scratch, path), text);
}

/** Runs a tool from node_modules in the scratch project. */
const run = (tool: string, ...args: string[]) => runProgram(...commandLine(tool, args), { cwd: scratch });

/** Imports and the rules that they violate; null for an allowed import. */
const IMPORTS: readonly [from: string, to: string, rule: string | null][] = [
  ['00-x/a.ts', '04-x/b.ts', 'layer-world'],
  ['05-x/a.ts', '06-x/b.ts', null],
  ['05-x/a.ts', '01-x/b.ts', 'layer-wire'],
  ['03-x/a.ts', '20-x/b.ts', 'layer-state'],
  ['32-x/a.ts', '09-x/b.ts', 'layer-storage'],
  ['11-x/a.ts', '12-x/b.ts', 'layer-sessions'],
  ['12-x/a.ts', '07-x/b.ts', 'layer-request-processors'],
  ['12-x/a.ts', '10-x/b.ts', 'layer-request-processors'],
  ['12-x/a.ts', '20-x/b.ts', null],
  ['07-x/a.ts', '14-x/b.ts', 'layer-standalone-server'],
  ['14-x/a.ts', '15-x/b.ts', 'layer-quorums'],
  ['15-x/a.ts', '29-x/b.ts', 'layer-leader-election'],
  ['29-x/a.ts', '31-x/b.ts', 'layer-zab'],
  ['31-x/a.ts', '16-x/b.ts', 'layer-pending-txns'],
  ['16-x/a.ts', '18-x/b.ts', 'layer-synchronization'],
  ['18-x/a.ts', '17-x/b.ts', 'layer-follower'],
  ['17-x/a.ts', '19-x/b.ts', 'layer-leader'],
  ['19-x/a.ts', '08-x/b.ts', 'layer-observer'],
  ['08-x/a.ts', '26-x/b.ts', 'layer-quorum-peer'],
  ['08-x/a.ts', '00-x/b.ts', null],
  ['26-x/a.ts', '13-x/b.ts', 'layer-monitoring'],
  ['10-x/a.ts', '13-x/b.ts', 'layer-client'],
  ['10-x/a.ts', '06-x/b.ts', null],
  ['13-x/a.ts', '01-x/b.ts', 'layer-curator'],
  ['24-x/a.ts', '13-x/b.ts', null],
  ['24-x/a.ts', '07-x/b.ts', 'layer-recipes'],
  ['30-x/a.ts', 'simulator/world/b.ts', 'chapters-stand-alone'],
  ['30-x/a.test.ts', 'simulator/world/b.ts', null],
  ['30-x/a.ts', '17-x/b.ts', 'layer-theory'],
  ['06-x/a.ts', '06-x/c.node.ts', 'node-files-from-roots-only'],
  ['06-x/c.node.ts', '00-x/c.node.ts', null],
  ['06-x/c.node.ts', '01-x/b.ts', 'layer-wire'],
  ['06-x/a.ts', 'tests/b.ts', 'tests-stay-out'],
  ['06-x/a.test.ts', 'tests/b.ts', null],
  ['06-x/a.test.ts', '07-x/b.ts', null],
  ['commands/main.node.ts', '08-x/b.ts', null],
  ['08-x/a.ts', 'commands/b.ts', 'layer-quorum-peer'],
  ['runtime/a.ts', '04-x/b.ts', 'layer-world'],
  ['security/tls/a.ts', 'security/sasl/b.ts', 'layer-world'],
  ['simulator/world/a.ts', 'simulator/cluster/b.ts', 'simulated-world'],
  ['simulator/world/a.ts', '04-x/b.ts', 'simulated-world'],
  ['simulator/world/a.ts', 'runtime/b.ts', null],
  ['simulator/cluster/a.ts', 'tests/b.ts', 'tests-stay-out'],
  ['simulator/cluster/a.ts', '17-x/b.ts', null],
  ['simulator/cluster/a.ts', '06-x/c.node.ts', 'node-files-from-roots-only'],
  ['10-x/a.ts', 'runtime/b.ts', null],
  ['index.node.ts', '10-x/b.ts', null],
];

interface Violation {
  readonly from: string;
  readonly to: string;
  readonly rule: { readonly name: string };
}

test('dependency-cruiser enforces the import layers', { timeout: HANG_TIMEOUT_MS }, async () => {
  const sources = new Map<string, string>();
  const add = (path: string, line: string) => sources.set(path, (sources.get(path) ?? 'export {};\n') + line);
  for (const [from, to] of IMPORTS) {
    add(from, `import '#${to.replace('.ts', '.js')}';\n`);
    add(to, '');
  }
  add('02-x/circle.ts', "import type { B } from '#03-x/circle.js';\nexport type A = B;\n");
  add('03-x/circle.ts', "import type { A } from '#02-x/circle.js';\nexport type B = A | 0;\n");
  add('site/src/a.tsx', "import '@site/src/b';\nimport 'not-installed';\n");
  add('site/src/b.ts', "import './a';\n");
  add('labs/01-x/grade-a.ts', "import './grade-b.js';\n");
  add('labs/01-x/grade-b.ts', "import './grade-a.js';\n");
  add('labs/01-x/learners-file.ts', "import './nowhere.js';\n");
  add('02-x/lost.ts', "import '#02-x/nowhere.js';\n");
  add('02-x/outside.ts', "import '../../scripts/build.node.js';\n");
  // That script imports it.
  add('runtime/node/file-tree.node.ts', '');
  add('simulator/outside.node.ts', "import '../scripts/long-tests.js';\n");
  for (const [path, text] of sources)
    write(/^(labs|simulator|site|tests)\//.test(path) ? path : `chapters/${path}`, text);

  const { stdout } = await run(
    'depcruise',
    '--config',
    '.dependency-cruiser.mjs',
    '--output-type',
    'json',
    'chapters',
    'simulator',
    'labs',
    'site/src',
  );
  const { summary } = JSON.parse(stdout) as { summary: { violations: Violation[] } };
  const short = (path: string) => path.replace('chapters/', '');
  const found = summary.violations.map(({ from, to, rule }) => `${rule.name}: ${short(from)} -> ${short(to)}`);
  const forbidden = IMPORTS.filter(([, , rule]) => rule !== null);
  expect(found.sort()).toEqual(
    [
      ...forbidden.map(([from, to, rule]) => `${rule}: ${from} -> ${to}`),
      'chapters-stand-alone: 02-x/outside.ts -> scripts/build.node.ts',
      'simulator-needs-chapters-only: simulator/outside.node.ts -> scripts/long-tests.ts',
      'imports-resolve: 02-x/lost.ts -> #02-x/nowhere.js',
      'no-cycles: site/src/a.tsx -> site/src/b.ts',
      'no-cycles: labs/01-x/grade-a.ts -> labs/01-x/grade-b.ts',
      'no-cycles: 02-x/circle.ts -> 03-x/circle.ts',
      'node-files-from-roots-only: 02-x/outside.ts -> scripts/build.node.ts',
    ].sort(),
  );
});

/**
 * Source lines and part of the advice that each should trigger; null for an allowed line. `everywhere` marks a line
 * that is forbidden in *.node.ts files too, and `fakeable` one that must use the real clock there.
 */
const LINES: readonly [line: string, advice: string | null, inNodeFiles?: 'everywhere' | 'fakeable'][] = [
  ["import fs from 'node:fs';", 'Use the World'],
  ["import { Buffer as Bytes } from 'node:buffer';", null],
  ["import os from 'os';", 'node: protocol', 'everywhere'],
  ["import { a } from './a.js';", "import from '#NN-name/file.js'", 'everywhere'],
  ["import type { b } from '../00-x/b.js';", "import from '#NN-name/file.js'", 'everywhere'],
  ["export * from './a.js';", "import from '#NN-name/file.js'", 'everywhere'],
  ["export * from '#00-x/c.js';", null],
  ['use(Date.now());', 'world.clock.wallMs()', 'fakeable'],
  ['use(Date.now);', 'world.clock.wallMs()', 'fakeable'],
  ['use(new Date());', 'world.clock.wallMs()'],
  ['use(Date());', 'world.clock.wallMs()'],
  ['use(new Date(5));', null],
  ['use(Math.random());', 'world.random.integer(below)'],
  ['use(Math.floor(1.5));', null],
  ['use(performance.now());', 'world.clock.monotonicMs()', 'fakeable'],
  ['setTimeout(use, 1);', 'world.clock.schedule', 'fakeable'],
  ['setInterval(use, 1);', 'world.clock.schedule', 'fakeable'],
  ['setImmediate(use);', 'world.clock.atEndOfTurn', 'fakeable'],
  ['queueMicrotask(use);', null, 'fakeable'],
  ['use(AbortSignal.timeout(1));', null, 'fakeable'],
  ["import { setTimeout } from 'node:timers/promises';", 'Use the World', 'fakeable'],
  ['use(crypto.randomUUID());', 'world.random'],
  ['use(process.pid);', 'Pass it as a parameter'],
  ['console.log(use);', 'world.log'],
  ['use(Buffer.alloc(1));', "from 'node:buffer'"],
  ['switch (a) { case OpCode.create: use(a); }', 'Make this switch exhaustive', 'everywhere'],
  ['switch (a) { case PacketType.ack: use(a satisfies A); break; default: use(a); }', 'exhaustive', 'everywhere'],
  ['switch (a) { case OpCode.create: break; default: use(a satisfies number); }', 'exhaustive', 'everywhere'],
  ['switch (a) { case OpCode.create: break; default: use(a satisfies never); }', null],
  ['switch (a) { case PacketType.ack: break; default: throw unexpectedPacket(a); }', 'exhaustive', 'everywhere'],
  ['switch (a) { case PacketType.ack: break; default: throw unexpectedPacket(a, PacketType.ack); }', null],
  ['switch (a) { case Other.create: use(a); }', null],
  ['use({ ...{ use }, a: 1 });', 'Write these properties directly', 'everywhere'],
  ['use({ ...(use ? { use } : {}) });', null],
  ['cpSync(a, b);', 'Use copyTree', 'everywhere'],
  ['fc.assert(a);', 'Await fc.assert', 'everywhere'],
  ['use(async () => await fc.assert(a));', null],
  ["use(new URL('a', import.meta.url).pathname);", 'Use fileURLToPath', 'everywhere'],
  ["globSync(join(a, '*.ts'));", 'as cwd', 'everywhere'],
  ["globSync('*.ts', { cwd: join(a, b) });", null],
  ['use(0 as any);', 'Unexpected any', 'everywhere'],
];

test('Biome forbids incomplete switches, and nondeterministic and Node.js APIs outside *.node.ts files', {
  timeout: HANG_TIMEOUT_MS,
}, async () => {
  // One file per line, so each diagnostic can be attributed.
  LINES.forEach(([line], index) => {
    const text = /^(?:import|export)/.test(line)
      ? line
      : `export function test(use: (value: unknown) => void) {\n  ${line}\n}`;
    write(`chapters/06-lines/${index}.ts`, `${text}\n`);
    write(`chapters/06-lines/${index}.node.ts`, `${text}\n`);
  });
  const { stderr } = await run(
    'biome',
    'lint',
    '--colors=off',
    '--max-diagnostics=none',
    '--skip=correctness',
    'chapters/06-lines',
  );
  // Each finding begins with the file's path.
  const findings = stderr.split(/\n(?=chapters\/)/);
  const diagnosticsFor = (path: string) => findings.filter((finding) => finding.startsWith(`${path}:`)).join('\n');
  LINES.forEach(([line, advice, inNodeFiles], index) => {
    const expected = (forbidden: boolean) => (forbidden && advice !== null ? expect.stringContaining(advice) : '');
    expect.soft(diagnosticsFor(`chapters/06-lines/${index}.ts`), line).toEqual(expected(true));
    expect
      .soft(diagnosticsFor(`chapters/06-lines/${index}.node.ts`), line)
      .toEqual(
        inNodeFiles === 'fakeable' ? expect.stringContaining('can fake') : expected(inNodeFiles === 'everywhere'),
      );
  });
});

test("Biome forbids Node.js's globals in a lab's checks, which also run in a browser", {
  timeout: HANG_TIMEOUT_MS,
}, async () => {
  write('labs/20-x/grade.test.ts', 'export const bytes = Buffer.alloc(1);\n');
  const { stderr } = await run('biome', 'lint', '--colors=off', 'labs/20-x');
  expect(stderr).toContain('A browser has no global one');
});
