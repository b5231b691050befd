import { createServer } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';

afterEach(() => vi.restoreAllMocks());

/** A fresh copy of the module simulates another process. Every copy starts its search at the same port. */
async function freePortOfNewProcess(offsets: readonly number[] = []): Promise<number> {
  vi.spyOn(Math, 'random').mockReturnValue(0.5);
  vi.resetModules();
  const { freePort } = await import('#runtime/node/free-port.node.js');
  return freePort(offsets);
}

test('two processes get different ports, even before either listens', async () => {
  expect(await freePortOfNewProcess()).not.toBe(await freePortOfNewProcess());
});

test('derived ports are reserved too', async () => {
  const first = await freePortOfNewProcess([1, 2]);
  expect([first, first + 1, first + 2]).not.toContain(await freePortOfNewProcess());
});

test('a server can listen on a reserved port', async () => {
  const port = await freePortOfNewProcess();
  const server = createServer();
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(port, '127.0.0.1', resolve));
  expect(server.address()).toMatchObject({ port });
  server.close();
});
