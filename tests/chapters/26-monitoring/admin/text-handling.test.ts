/** Property tests for the text that the admin server reads and writes. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatJson } from '#26-monitoring/admin/format-json.js';
import { parseRequestTarget } from '#26-monitoring/admin/request-target.js';

const text = fc.string({ unit: fc.constantFrom(...'a/%;?#"\\\n\x1b\x9b\u202eü😀', '\\uabcd', 'http://') });

test('JSON preserves any text, and has no control characters except its own line breaks', async () => {
  await fc.assert(
    fc.property(text, (path) => {
      const json = [...formatJson(new Map([[path, [path]]]))].join('');
      expect(JSON.parse(json)).toEqual({ [path]: [path] });
      expect(json).toMatch(/^\{\n[^\p{Cc}\p{Bidi_Control}]+\n\}$/u);
    }),
  );
});

test('a request target is decoded exactly once, and a malformed one does not throw', async () => {
  await fc.assert(
    fc.property(text, (name) => {
      expect(parseRequestTarget(`/${encodeURIComponent(name)}?a=b`)?.path).toBe(`/${name}`);
      expect(() => parseRequestTarget(name)).not.toThrow();
    }),
  );
});
