import { expect, test } from 'vitest';
import { changedLines, gradeLineGuess, originalLine, withoutComments, withoutUnusedImports } from './wrong-lines.js';

const REFERENCE = `/** A queue. */
export class Queue {
  private readonly items: number[] = [];

  take(): number | undefined {
    const first = this.items[0];
    if (
      first === undefined ||
      first < 0 ||
      first > 10 ||
      !Number.isInteger(first)
    ) {
      return undefined;
    }
    this.items.shift();
    return first;
  }

  get size(): number {
    return this.items.length;
  }
}
`;

test("withoutComments leaves only the header's first sentence", () => {
  const commented = `/**\n * A file. It must copy.\n */\nimport 'a';\n\n// ---\n
/**\n * It must copy.\n * @lab 11.2\n */\nfunction one() {\n  // Copy.\n  get('http://a'); // Copy.\n}\n`;
  expect(withoutComments(commented)).toBe(
    `/**\n * A file.\n */\nimport 'a';\n\nfunction one() {\n  get('http://a');\n}\n`,
  );
});

test('unused imports are removed, and their lines do not count as the bug', () => {
  const used =
    "import { one, type Two } from 'a';\nimport {\n  three,\n  four,\n} from 'b';\nimport { five } from 'c';\n";
  const text = `${used}one(three, {} as Two);\n`;
  expect(withoutUnusedImports(`${text}five(four);\n`)).toBe(`${text}five(four);\n`);
  const wrong = withoutUnusedImports(text);
  expect(wrong).toBe("import { one, type Two } from 'a';\nimport {\n  three,\n} from 'b';\none(three, {} as Two);\n");
  expect(gradeLineGuess(`${text}five(four);\n`, wrong, 1).kind).toBe('elsewhere');
});

test('any line of the faulty statement is accepted, as are two lines around the change', () => {
  const wrong = REFERENCE.replace('first > 10', 'first > 100');
  expect(changedLines(REFERENCE, wrong)).toEqual([[10, 10]]);
  const verdicts = wrong.split('\n').map((_, index) => gradeLineGuess(REFERENCE, wrong, index + 1));
  const right = verdicts.flatMap(({ kind }, index) => (kind === 'right' ? [index + 1] : []));
  expect(right).toEqual([7, 8, 9, 10, 11, 12]);
  expect(verdicts[14]).toEqual({ kind: 'same function', name: 'take', isBelow: false });
  expect(verdicts[19]).toEqual({ kind: 'elsewhere', name: 'size' });
});

test('a doc comment counts as part of its function', () => {
  const right = '/**\n * What it does.\n */\nfunction one() {\n  first();\n  second();\n  third();\n}\n';
  const verdict = gradeLineGuess(right, right.replace('third', 'fourth'), 2);
  expect(verdict).toEqual({ kind: 'same function', name: 'one', isBelow: true });
});

test('the lines around a missing statement are accepted', () => {
  const wrong = REFERENCE.replace('    this.items.shift();\n', '');
  expect(gradeLineGuess(REFERENCE, wrong, 14)).toEqual({ kind: 'right' });
  expect(gradeLineGuess(REFERENCE, wrong, 15)).toEqual({ kind: 'right' });
  expect(gradeLineGuess(REFERENCE, wrong, 6)).toEqual({ kind: 'same function', name: 'take', isBelow: true });
  expect(gradeLineGuess(REFERENCE, wrong, 2)).toEqual({ kind: 'elsewhere', name: null });
});

test('originalLine maps lines back after the learner has edited the file', () => {
  const lines = Array.from({ length: 9 }, (_, index) => `line ${index + 1}`);
  const before = lines.join('\n');
  expect(originalLine(before, before, 5)).toBe(5);
  const longer = lines.toSpliced(2, 0, 'console.log(1)', 'console.log(2)').join('\n');
  expect([2, 3, 4, 5, 9].map((line) => originalLine(before, longer, line))).toEqual([2, 3, 3, 3, 7]);
  const shorter = lines.toSpliced(2, 2).join('\n');
  expect([2, 3, 7].map((line) => originalLine(before, shorter, line))).toEqual([2, 5, 9]);
  const other = lines.with(4, 'other').join('\n');
  expect([4, 5, 6].map((line) => originalLine(before, other, line))).toEqual([4, 5, 6]);
});
