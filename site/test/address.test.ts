/** Tests how the site's address is read from the environment. */
import { afterEach, expect, test, vi } from 'vitest';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.resetModules();
});

test.each([
  [undefined, '/'],
  ['', '/'],
  ['/', '/'],
  ['book', '/book/'],
  ['/book', '/book/'],
  ['book/', '/book/'],
  ['/courses/book/', '/courses/book/'],
])('ZOOWALK_SITE_BASE_URL=%j puts the routes under %s', async (variable, expected) => {
  vi.stubEnv('ZOOWALK_SITE_BASE_URL', variable);
  const { baseUrl, routePath } = await import('../../scripts/site/address.node.js');
  expect([baseUrl, routePath('/'), routePath('/glossary')]).toEqual([expected, expected, `${expected}glossary`]);
});

test('an empty ZOOWALK_SITE_URL selects the local address', async () => {
  vi.stubEnv('ZOOWALK_SITE_URL', '');
  expect((await import('../../scripts/site/address.node.js')).siteUrl).toBe('http://localhost:3000');
});
