/** Runs the server with Windows path rules: `node:path` is `path.win32`, and drive C: is a temporary directory. */
import { afterAll, beforeEach, expect, test, vi } from 'vitest';
import { startServer } from '#commands/server/start-server.node.js';

const { fs, drives } = vi.hoisted(() => {
  const fs = process.getBuiltinModule('node:fs');
  const { tmpdir } = process.getBuiltinModule('node:os');
  return { fs, drives: fs.mkdtempSync(`${tmpdir()}/zoowalk-drives-`) };
});

vi.mock('node:path', () => {
  const { win32 } = process.getBuiltinModule('node:path');
  return { ...win32, default: win32 };
});
vi.mock('node:os', async (original) => ({ ...(await original<object>()), tmpdir: () => 'C:\\Temp' }));
vi.mock('node:fs', () => {
  const { win32 } = process.getBuiltinModule('node:path');
  const toHost = (path: unknown): unknown =>
    typeof path === 'string' ? `${drives}/${win32.resolve('C:\\', path).replace(':', '').replaceAll('\\', '/')}` : path;
  const mapped: Record<string, unknown> = { ...fs };
  for (const [name, real] of Object.entries(fs)) {
    if (typeof real !== 'function' || !/^[a-z]/.test(name)) continue;
    mapped[name] = (...args: unknown[]): unknown => {
      const paths = name.startsWith('rename') ? 2 : 1;
      const result = (real as (...args: unknown[]) => unknown)(...args.map((a, i) => (i < paths ? toHost(a) : a)));
      // The unique suffix of a temporary directory has six characters.
      return name === 'mkdtempSync' ? `${args[0]}${(result as string).slice(-6)}` : result;
    };
  }
  // A drive cannot be created.
  mapped.mkdirSync = (path: string): void =>
    fs.mkdirSync(`${toHost(path)}${/^.:[\\/]?$/.test(path) ? '/no/drive' : ''}`);
  return { ...mapped, default: mapped };
});

beforeEach(() => {
  fs.rmSync(`${drives}/C`, { recursive: true, force: true });
  fs.mkdirSync(`${drives}/C/Temp`, { recursive: true });
});
afterAll(() => fs.rmSync(drives, { recursive: true }));

const namesIn = (directory: string): string[] => fs.readdirSync(`${drives}/${directory}`).sort();

test('a first start creates the data directory and nothing else', async () => {
  const server = await startServer({ dataDir: 'C:\\Jürgen 测试\\zoowalk-data' });
  await server.restart();
  await server.close();

  expect(namesIn('C')).toEqual(['Jürgen 测试', 'Temp']);
  expect(namesIn('C/Jürgen 测试')).toEqual(['zoowalk-data']);
  expect(namesIn('C/Jürgen 测试/zoowalk-data')).toEqual(['session-secret', 'version-2']);
});

test('closing a server removes its temporary data directory', async () => {
  const server = await startServer();
  expect(namesIn('C/Temp')).toHaveLength(1);
  await server.close();
  expect(namesIn('C/Temp')).toEqual([]);
});

test('a data directory on a missing drive is an error that names the drive', async () => {
  await expect(startServer({ dataDir: 'Z:\\zoo' })).rejects.toThrow('cannot make directory Z:/');
  expect(namesIn('C')).toEqual(['Temp']);
});
