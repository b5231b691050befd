/**
 * Counts the facts that have a test, from the tests' source code, so that the site builds without a test run. It does not
 * show that the tests pass: `npm run facts` counts the facts that passing tests proved.
 */
import { globSync } from 'tinyglobby';
import ts from 'typescript';
import { readExcludedFacts, readFacts } from '../../tests/harness/facts.node';
import { coverageByChapter } from '../../tests/harness/facts-coverage';
import { chapters, chapterUrl, project } from '../book';
import { readProjectFile } from '../project-file';
import { parseSource } from './source-symbols';

export interface TestedFacts {
  readonly chapter: string;
  readonly href: string;
  readonly facts: number;
  readonly tested: number;
  /** Facts without a test for which facts.md gives a reason. */
  readonly excluded: number;
  readonly untested: number;
}

export function testedFactsByChapter(): TestedFacts[] {
  const facts = readFacts();
  const ids = [...facts.keys()];
  const citations = testFiles().flatMap((file) =>
    citedFacts(readProjectFile(file), ids).map((id) => ({
      id,
      server: null,
      file,
      test: '',
    })),
  );
  return coverageByChapter(facts.values(), readExcludedFacts(), citations).map((row) => {
    const chapter = chapters.find(({ folder }) => folder === row.chapter);
    return {
      chapter: chapter ? `${chapter.number} ${chapter.label}` : row.chapter,
      href: `${chapterUrl(row.chapter)}/facts`,
      facts: row.rows,
      tested: row.provedHere,
      excluded: row.leftOut,
      untested: row.unprovedIds.length,
    };
  });
}

/**
 * Returns the IDs that a test file passes to `proves`. Table-driven tests pass them in variables, so every ID in a string
 * literal counts. So does every ID that `startsWith('ER-')` selects, unless the test around that call proves nothing.
 */
export function citedFacts(text: string, ids: readonly string[]): string[] {
  if (!text.includes('proves(')) return [];
  const source = parseSource('test.ts', text);
  const literals = new Set<string>();
  const prefixes: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteral(node)) literals.add(node.text);
    if (ts.isCallExpression(node)) {
      const callee = node.expression.getText(source);
      if (/^(test|it)$/.test(callee) && !node.getText(source).includes('proves(')) return;
      const [argument] = node.arguments;
      if (/\bid\.startsWith$/.test(callee) && argument && ts.isStringLiteral(argument)) prefixes.push(argument.text);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return ids.filter((id) => literals.has(id) || prefixes.some((prefix) => id.startsWith(prefix)));
}

/** The harness's own tests call `proves` with arbitrary IDs. */
const testFiles = (): string[] =>
  globSync('{chapters,simulator,tests,traces}/**/*.test.ts', { cwd: project, ignore: 'tests/harness/**' });
