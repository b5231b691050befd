/** Tests the editor's language service without a browser: its verdict must be that of `npm run lab`. */
import { writeFileSync } from 'node:fs';
import ts from 'typescript';
import { afterAll, describe, expect, test } from 'vitest';
import { LAB_LIBRARY } from '../../labs/runner/grading/import-rule.js';
import { checkTypes } from '../../labs/runner/grading/types-layer.node.js';
import { copyWorkspace, findLab, type Lab, loadLabs, readText } from '../../labs/runner/project.node.js';
import { isExhaustive } from '../../tests/harness/test-seed.node.js';
import { collectSourceFiles } from '../generate/lab-compiler.js';
import { LabLanguageService } from '../src/lab/types/language-service.js';

const labs = await loadLabs();
const workspace = copyWorkspace(labs);
afterAll(() => workspace[Symbol.dispose]());

const files = collectSourceFiles();
const registry = ts.createDocumentRegistry(true, '/');
const starterOf = (lab: Lab): string => readText(workspace.starterFile(lab));
const referenceOf = (lab: Lab): string => readText(workspace.referenceFile(lab));
const serviceOf = (lab: Lab): LabLanguageService =>
  new LabLanguageService(files, { ...lab, starter: starterOf(lab) }, registry);

/** `labs:verify` checks the types of every lab. */
const SAMPLE = ['04', '15', '33'].map((number) => findLab(labs, number));

test.each(isExhaustive ? labs : SAMPLE)('the starter of lab $number has no errors, and its reference passes', (lab) => {
  const service = serviceOf(lab);
  expect(service.diagnose(starterOf(lab))).toEqual([]);
  expect(service.check(referenceOf(lab))).toBeNull();
});

describe('the verdict is that of the command line', () => {
  const append = (code: string) => (text: string) => `${text}\n${code}\n`;
  const rename = (from: string, to: string) => (text: string) => text.replace(from, to);

  test.each([
    ['a wrong type', '11', append('const x: number = "text";'), 'not assignable'],
    ['a syntax error', '11', append('const x = (;'), 'Expression expected'],
    ['an unchecked index', '11', append('const x: number = [1][0];'), 'undefined'],
    ['an enum', '11', append('enum E { A }'), 'erasableSyntaxOnly'],
    ['a global of browsers', '11', append('postMessage(1);'), 'Cannot find name'],
    ['an import without its extension', '11', append("import '#runtime/fifo';"), 'forbidden import'],
    ['an unused import of Node.js', '11', append("import type { Stats } from 'node:fs';"), 'forbidden import'],
    ['a use of process', '11', append('process.exit();'), 'reaches outside the lab: process'],
    ['a missing name', '11', append("import { x } from '#runtime/fifo.js';"), 'no exported member'],
    ['an empty file', '11', () => '', 'is missing exports'],
    ['an export that a chapter needs', '11', rename('export class', 'class'), 'is missing exports'],
    [
      'a method that a chapter needs',
      '11',
      (text: string) => text.replaceAll('waitMs(', 'waitFor('),
      'do not match how they are used',
    ],
    ['an export that the checks need', '14', rename('export function hasGroupQ', 'function hasGroupQ'), 'is missing'],
    ['an unused name', '11', append('const unused = 1;'), null],
    ["Node's Buffer", '11', append('const x: Buffer<ArrayBuffer> = Buffer.alloc(8); x.readBigInt64BE();'), null],
    ['the whole lab library', '11', append(LAB_LIBRARY.map((name) => `import {} from '${name}';`).join('\n')), null],
  ])('%s', (_, number, edit, expected) => {
    const lab = findLab(labs, number);
    const text = edit(referenceOf(lab));
    writeFileSync(workspace.learnerFile(lab), text);
    const summary = serviceOf(lab).check(text)?.summary;
    expect(summary).toBe(checkTypes(workspace, lab, [])?.summary);
    expect(summary).toEqual(expected === null ? undefined : expect.stringContaining(expected));
  });
});

describe('the editor of lab 11', () => {
  const lab = findLab(labs, '11');
  const service = serviceOf(lab);
  /** The text without its `|`, and the position of that. */
  const at = (text: string): [string, number] => [text.replace('|', ''), text.indexOf('|')];

  test.each([
    ['// One\nconst x: number = "text";', 'x'],
    ["// One\nimport { y } from 'node:fs';", "'node:fs'"],
  ])('underlines the error in %j', (text, underlined) => {
    const spans = service.diagnose(text).flatMap(({ span }) => span ?? []);
    expect(spans.map(({ line, start, length }) => [line, text.slice(start, start + length)])).toEqual([
      [2, underlined],
    ]);
  });

  test('describes a name by its type and its comment, with paragraphs on one line', () => {
    const comment = '/**\n * One\n * two.\n * - Three\n *   four.\n * - Five.\n * @lab 11.1\n * @returns six\n */';
    expect(service.hover(...at(`${comment}\nexport const f|n = (a: string) => 1;`))).toMatchObject({
      signature: 'const fn: (a: string) => number',
      documentation: 'One two.\n- Three four.\n- Five.\n@returns six',
    });
  });

  test('completes the members of an imported class, except private ones', () => {
    const source = at("import { Fifo } from '#runtime/fifo.js';\nnew Fifo<string>().|");
    const names = service.complete(...source).map(({ name }) => name);
    expect(names).toContain('push');
    expect(names).not.toContain('items');
    expect(service.describe(...source, 'push')?.signature).toMatch(/Fifo<string>\.push\(\w+: string\)/);
  });

  test.each([lab.specifier, `../../chapters/${lab.folder}/expiry-queue.js`])(
    'shows nothing of the reference through %s',
    (specifier) => {
      const source = at(`import * as answer from '${specifier}';\nanswer.|`);
      expect(service.complete(...source).map(({ name }) => name)).not.toContain('ExpiryQueue');
    },
  );
});
