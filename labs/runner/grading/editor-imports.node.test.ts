/** TypeScript's language service plays the editor. It takes seconds per lab, so only the exhaustive run tries them all. */
import { writeFileSync } from 'node:fs';
import ts from 'typescript';
import { afterAll, expect, test } from 'vitest';
import { isExhaustive } from '#tests/harness/test-seed.node.js';
import { copyWorkspace, type Lab, loadLabs, readText } from '../project.node.js';
import { ensureLearnerFile } from '../workspace/learner-file.node.js';
import { checkTypes } from './types-layer.node.js';

const labs = await loadLabs();
const workspace = copyWorkspace(labs);
afterAll(() => workspace[Symbol.dispose]());
const registry = ts.createDocumentRegistry();
const FORMAT = ts.getDefaultFormatCodeSettings();
const IMPORTS = /^import [^;]*;\n/gm;

function openEditor(lab: Lab): ts.LanguageService {
  const json = JSON.parse(readText(workspace.labFile(lab, 'tsconfig.json')));
  const { fileNames, options } = ts.parseJsonConfigFileContent(json, ts.sys, workspace.labFile(lab, '.'));
  const host: ts.LanguageServiceHost = {
    ...ts.sys,
    useCaseSensitiveFileNames: () => ts.sys.useCaseSensitiveFileNames,
    getCurrentDirectory: () => workspace.root,
    getScriptFileNames: () => fileNames,
    getCompilationSettings: () => options,
    getScriptVersion: (path) => (path.endsWith(`/labs/${lab.folder}/${lab.manifest.file}`) ? readText(path) : ''),
    getScriptSnapshot: (path) => ts.ScriptSnapshot.fromString(ts.sys.readFile(path) ?? ''),
    getDefaultLibFileName: ts.getDefaultLibFilePath,
  };
  return ts.createLanguageService(host, registry);
}

function apply(changes: readonly ts.FileTextChanges[]): void {
  for (const { fileName, textChanges } of changes) {
    let text = readText(fileName);
    for (const { span, newText } of textChanges.toReversed()) {
      text = text.slice(0, span.start) + newText + text.slice(ts.textSpanEnd(span));
    }
    writeFileSync(fileName, text);
  }
}

test.for(isExhaustive ? labs : labs.slice(0, 1))(
  'in lab $number, "organize imports" and the first quick fixes give a file that is accepted',
  { timeout: 300_000 },
  (lab) => {
    ensureLearnerFile(workspace, lab);
    const file = workspace.learnerFile(lab);
    const editor = openEditor(lab);
    apply(editor.organizeImports({ type: 'file', fileName: file }, FORMAT, {}));
    const kept = readText(file).match(IMPORTS) ?? [];
    writeFileSync(file, kept.join('') + readText(workspace.referenceFile(lab)).replaceAll(IMPORTS, ''));
    for (;;) {
      const fix = editor
        .getSemanticDiagnostics(file)
        .flatMap(({ start = 0, length = 0, code }) =>
          editor.getCodeFixesAtPosition(file, start, start + length, [code], FORMAT, {}),
        )
        .find(({ fixName }) => fixName === 'import');
      if (fix === undefined) break;
      apply(fix.changes);
    }
    expect(checkTypes(workspace, lab, [])?.summary).toBeUndefined();
  },
);
