import { expect, expectTypeOf, test } from 'vitest';
import * as zoowalk from '#index.node.js';

test('the deprecated exports are aliases of their replacements', () => {
  expect(zoowalk.snowflakeText).toBe(zoowalk.formatSnowflake);
  expect(zoowalk.snowflakeParts).toBe(zoowalk.parseSnowflake);
  expectTypeOf<zoowalk.SessionHandover>().toEqualTypeOf<zoowalk.SessionCredentials>();
});
