/**
 * Measures how much of their own code two answers share, as MOSS does. Code is reduced to overlapping runs of tokens.
 * Comments, layout, names that the student chose, and everything that is in the starter make no difference.
 */
import ts from 'typescript';

/** Shorter runs occur in any two programs. */
const RUN_TOKENS = 12;
/** With fewer runs of its own, an answer is too short to compare. */
const MIN_RUNS = 30;

export type Fingerprint = ReadonlySet<string>;

export function fingerprintAnswer(text: string, starter: string): Fingerprint {
  const starterTokens = tokensOf(starter);
  // Members that the starter names mean the same in every answer. All other names can be changed freely.
  const givenNames = new Set(starterTokens.flatMap(({ text: name, isLocal }) => (isLocal ? [] : [name])));
  const runsOf = (tokens: readonly Token[]): string[] => {
    const words = tokens.map(({ text: word, isName, isLocal }) =>
      isLocal || (isName && !givenNames.has(word)) ? '_' : word,
    );
    return words.slice(RUN_TOKENS - 1).map((_, index) => words.slice(index, index + RUN_TOKENS).join(' '));
  };
  const given = new Set(runsOf(starterTokens));
  return new Set(runsOf(tokensOf(text)).filter((run) => !given.has(run)));
}

/** @returns the percentage of the shorter answer that also occurs in the longer; null if one is too short */
export function similarityOf(one: Fingerprint, other: Fingerprint): number | null {
  const [shorter, longer] = one.size <= other.size ? [one, other] : [other, one];
  if (shorter.size < MIN_RUNS) return null;
  return Math.round((100 * [...shorter].filter((run) => longer.has(run)).length) / shorter.size);
}

export interface Similarity {
  /** Percentages. Null if there is nothing to compare. */
  readonly referenceSimilarity: number | null;
  readonly closestStudent: string | null;
  readonly closestSimilarity: number | null;
}

export const NO_SIMILARITY: Similarity = { referenceSimilarity: null, closestStudent: null, closestSimilarity: null };

/** @param classmates the other answers to the same lab */
export function compareAnswer(
  answer: Fingerprint,
  reference: Fingerprint,
  classmates: readonly { readonly student: string; readonly fingerprint: Fingerprint }[],
): Similarity {
  let result = { ...NO_SIMILARITY, referenceSimilarity: similarityOf(answer, reference) };
  for (const { student, fingerprint } of classmates) {
    const similarity = similarityOf(answer, fingerprint);
    if (similarity !== null && similarity > (result.closestSimilarity ?? -1))
      result = { ...result, closestStudent: student, closestSimilarity: similarity };
  }
  return result;
}

interface Token {
  readonly text: string;
  readonly isName: boolean;
  /** Whether it is a name other than that of a member, so that it can be renamed freely. */
  readonly isLocal: boolean;
}

/** A formatter adds and removes these. */
const IGNORED_TOKENS = new Set([';', ',', '{', '}', '']);

function tokensOf(text: string): Token[] {
  const tokens: Token[] = [];
  const source = ts.createSourceFile('answer.ts', text, ts.ScriptTarget.Latest);
  const stack: [node: ts.Node, parent: ts.Node][] = [[source, source]];
  for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
    const [node, parent] = top;
    if (ts.isJSDoc(node)) continue;
    const children = node.getChildren(source);
    for (const child of children.toReversed()) stack.push([child, node]);
    if (children.length > 0) continue;
    const word = ts.isStringLiteralLike(node) ? "''" : node.getText(source);
    const isName = ts.isIdentifier(node) || ts.isPrivateIdentifier(node);
    const isMember = (ts.isPropertyAccessExpression(parent) || ts.isClassElement(parent)) && parent.name === node;
    if (!IGNORED_TOKENS.has(word)) tokens.push({ text: word, isName, isLocal: isName && !isMember });
  }
  return tokens;
}
