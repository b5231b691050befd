/** Bundles Zoowalk with a call of `probe` at each step of a scenario. The sources are not changed. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import ts from 'typescript';
import { findFunction } from '#tests/harness/call-tracer.node.js';
import type { Step, ZoowalkProbe } from '../tour.js';

const CHAPTERS = fileURLToPath(new URL('../../chapters', import.meta.url));
const PROBE_MODULE = fileURLToPath(new URL('./probe.node.ts', import.meta.url));

export const ZOOWALK_ENTRY_POINT: string = join(CHAPTERS, 'zoowalk.node.ts');

export async function bundleWithProbes(entryPoint: string, steps: readonly Step[], outfile: string): Promise<void> {
  const files = new Set(steps.flatMap(({ ours }) => ours?.file ?? []));
  const sources = new Map([...files].map((file) => [join(CHAPTERS, file), withProbes(file, steps)]));
  const insertProbes: Plugin = {
    name: 'probes',
    setup: ({ onLoad }) =>
      onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = sources.get(path);
        return contents === undefined ? null : { contents, loader: 'ts' };
      }),
  };
  await build({
    entryPoints: [entryPoint],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    keepNames: true,
    logLevel: 'silent',
    external: ['tsx/esm/api'],
    define: { EXECUTABLE_VERSION: '"traced"' },
    // For the bundled CommonJS packages.
    banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);" },
    plugins: [insertProbes],
  });
}

/** @returns the one-based line of the probe in its file */
export function lineOf(probe: ZoowalkProbe): number {
  const source = parse(probe.file);
  return source.getLineAndCharacterOfPosition(statementOf(source, probe).getStart()).line + 1;
}

/**
 * @returns the one-based line that has the text: in the probe's function, or else in its file
 * @throws {Error} unless there is exactly one
 */
export function lineOfText(probe: ZoowalkProbe, text: string): number {
  const source = parse(probe.file);
  return source.getLineAndCharacterOfPosition(offsetOfText(source, probe, text)).line + 1;
}

function offsetOfText(source: ts.SourceFile, { file, at }: ZoowalkProbe, text: string): number {
  const scope = [findFunction(source, at), source].find((node) => node?.getText().includes(text));
  if (scope === undefined) throw new Error(`chapters/${file} has no "${text}"`);
  const code = scope.getText();
  if (code.slice(code.indexOf(text), code.lastIndexOf(text)).includes('\n'))
    throw new Error(`"${text}" is on several lines of ${scope === source ? `chapters/${file}` : at}`);
  return scope.getStart() + code.indexOf(text);
}

function withProbes(file: string, steps: readonly Step[]): string {
  const source = parse(file);
  const insertions = steps.flatMap(({ ours }, index) => {
    if (ours?.file !== file) return [];
    const expressions = Object.values(ours.show ?? {}).map((expression) => `() => (${expression})`);
    return { offset: statementOf(source, ours).getStart(), code: `zoowalkProbe(${index}, [${expressions}]);` };
  });
  let { text } = source;
  for (const { offset, code } of insertions.toSorted((a, b) => a.offset - b.offset).reverse())
    text = text.slice(0, offset) + code + text.slice(offset);
  return `import { probe as zoowalkProbe } from ${JSON.stringify(PROBE_MODULE)};${text}`;
}

/** The scenarios have hundreds of probes in far fewer files. */
const parsedFiles = new Map<string, ts.SourceFile>();

function parse(file: string): ts.SourceFile {
  const source =
    parsedFiles.get(file) ??
    ts.createSourceFile(file, readFileSync(join(CHAPTERS, file), 'utf8'), ts.ScriptTarget.Latest, true);
  parsedFiles.set(file, source);
  return source;
}

/** The probe goes before this statement. */
function statementOf(source: ts.SourceFile, probe: ZoowalkProbe): ts.Node {
  const { file, at, calls, before } = probe;
  const body = findFunction(source, at)?.body;
  if (body?.statements[0] === undefined) throw new Error(`chapters/${file} has no function ${at} with a statement`);
  if (calls === undefined && before === undefined) return body.statements[0];
  const statement = ts.findAncestor(
    before === undefined ? findCall(body, calls ?? '') : nodeAt(body, offsetOfText(source, probe, before)),
    ({ parent }) => ts.isBlock(parent) || ts.isCaseOrDefaultClause(parent),
  );
  if (statement === undefined) throw new Error(`${at} in chapters/${file} has no statement with ${before ?? calls}`);
  return statement;
}

/** The innermost descendant that contains the offset. */
function nodeAt(node: ts.Node, offset: number): ts.Node | undefined {
  const child = ts.forEachChild(node, (each) => (each.pos <= offset && offset < each.end ? each : undefined));
  return child && (nodeAt(child, offset) ?? child);
}

function findCall(node: ts.Node, name: string): ts.Node | undefined {
  const isCall = ts.isCallExpression(node) || ts.isNewExpression(node);
  if (isCall && `.${node.expression.getText()}`.endsWith(`.${name}`)) return node;
  return ts.forEachChild(node, (child) => findCall(child, name));
}
