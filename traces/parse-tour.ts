/** Reads a tour's YAML, and checks it against the fields of tour.ts. */
import { safeParse } from 'valibot';
import { type Document, isMap, isNode, LineCounter, parseDocument, visit } from 'yaml';
import { TOUR, type Tour } from './tour.js';

const SYNTAX_ADVICE = 'Check the indentation, and put text in quotes if it starts with punctuation or contains ": "';

/** @throws {Error} with a line for each mistake, which says where it is and how to correct it */
export function parseTour(file: string, text: string): Tour {
  const lineCounter = new LineCounter();
  const document = parseDocument(text, { lineCounter, prettyErrors: false, stringKeys: true });
  const at = (offset: number, problem: string): string => `${file}:${lineCounter.linePos(offset).line}: ${problem}.`;
  // Later errors usually follow from the first. An unquoted `!isReady` is only a warning, about an unknown tag.
  const [error] = [...document.errors, ...document.warnings];
  if (error) throw new Error(at(error.pos[0], `${error.message}. ${SYNTAX_ADVICE}`));
  visit(document, {
    Alias(_, alias): void {
      if (!alias.resolve(document)) throw new Error(at(alias.range?.[0] ?? 0, `Unknown alias. ${SYNTAX_ADVICE}`));
    },
    Scalar(_, { type, comment, range }): void {
      const [start = 0, end = 0] = range ?? [];
      if (type === 'PLAIN' && comment && /^ +#/.test(text.slice(end)))
        throw new Error(at(start, '" #" cuts this text short; put it in quotes, or give the comment its own line'));
    },
  });
  const result = safeParse(TOUR, document.toJS());
  if (result.success) return result.output;
  const problems = result.issues.map(({ path, message }) => {
    const keys = path?.map(({ key }) => key) ?? [];
    const field = keys.findLast((key) => typeof key === 'string');
    const subject = field === undefined ? 'the file' : `${field === keys.at(-1) ? '' : 'an item of '}"${field}"`;
    return at(offsetOf(document, keys), `${subject} ${message}`);
  });
  throw new Error(problems.join('\n'));
}

/** @returns where a field or an item starts. For a missing one, that is where its parent starts. */
function offsetOf(document: Document, keys: readonly unknown[]): number {
  if (keys.length === 0) return 0;
  const parent = document.getIn(keys.slice(0, -1), true);
  const node = isMap(parent)
    ? parent.items.find(({ key }) => String(key) === keys.at(-1))?.key
    : document.getIn(keys, true);
  return isNode(node) && node.range ? node.range[0] : offsetOf(document, keys.slice(0, -1));
}
