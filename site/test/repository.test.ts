import { afterEach, expect, test, vi } from 'vitest';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.resetModules();
});

test('ZOOWALK_REPOSITORY_URL points source and edit links at a fork', async () => {
  vi.stubEnv('ZOOWALK_REPOSITORY_URL', 'https://example.org/fork');
  const fork = await import('../repository.js');
  expect(fork.sourceUrl('chapters/a.ts', 3, 5)).toBe('https://example.org/fork/blob/main/chapters/a.ts#L3-L5');
  expect(fork.editUrl('chapters/a.mdx')).toBe('https://example.org/fork/edit/main/chapters/a.mdx');
});
