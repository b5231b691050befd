import { expect, test } from 'vitest';
import { applyAnswerPatch } from './answer-patch.js';

const FILE = `import { a } from 'a';

export class Queue {
  private head = 0;

  /** Takes one. */
  take(): number {
    this.head++;
    return this.head;
  }

  /** Skips two. */
  skip(): void {
    this.head++;
    this.head++;
  }
}
`;

const TAKE_TWO = '@@ in Queue.take\n-    this.head++;\n+    this.head += 2;\n     return this.head;\n';

test('changes only the declaration that the hunk names', () => {
  expect(applyAnswerPatch(FILE, `A header\n\n${TAKE_TWO}`)).toBe(FILE.replace('head++', 'head += 2'));
});

test.each([
  ['a doc comment', 'Takes one.', 'Takes\n   * the next.'],
  ['a comment between its lines', '    return', '\n    // Why.\n    return'],
  ['a comment after its line', 'return this.head;', 'return this.head; // Why.'],
  ['another function', 'skip(): void {', 'leap(): void {\n    return this.head;'],
])('still applies after a change to %s', (_, before, after) => {
  const changed = FILE.replace(before, after);
  expect(applyAnswerPatch(changed, TAKE_TWO)).toBe(changed.replace('head++', 'head += 2'));
});

test('defines, removes and imports', () => {
  const patch = `@@ import
+import { b } from 'b';
@@ define Queue.tail
+  private tail = 0;
@@ define Queue.take
+  take(): number {
+    return b;
+  }
@@ remove Queue.skip
@@ define Queue.clear
+  clear(): void {}
@@ define LIMIT
+const LIMIT = 1;
`;
  expect(applyAnswerPatch(FILE, patch)).toBe(`import { a } from 'a';
import { b } from 'b';

export class Queue {
  private head = 0;
  private tail = 0;

  /** Takes one. */
  take(): number {
    return b;
  }

  clear(): void {}
}

const LIMIT = 1;
`);
});

test.each([
  ['--- a/queue.ts', 'it has no hunk'],
  ['@@ -1,2 +1,2 @@', 'must begin with in, define, remove or import'],
  ['@@ in Queue.peek\n-x', 'does not declare Queue.peek'],
  ['@@ in Queue.skip\n-    return this.head;', 'does not have the lines\nreturn this.head;'],
  ['@@ in Queue.skip\n-    this.head++;', 'fits in 2 places'],
  ['@@ define Queue.skip\n-    this.head++;', 'cannot contain the line'],
])('rejects %j', (patch, message) => {
  expect(() => applyAnswerPatch(FILE, patch)).toThrow(message);
});
