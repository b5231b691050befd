/**
 * Tests the memory alarms on real servers with a small heap. Long paths fill it quickly: unlike node data, they are on
 * the heap.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode } from '#tests/clients/requests.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { programArguments, startZoowalkProcess, type ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const folder = suiteDirectory();

const HEAP_WARNING = /the heap is at \d+% \(\d+ of 48 MiB\).*NODE_OPTIONS=--max-old-space-size=96/;
/** V8 runs a full collection after each MiB of allocation, so the server sees its heap fill however busy the machine is. */
const MEASURE_EVERY_MEBIBYTE = [
  '--max-semi-space-size=1',
  '--gc-global',
  '--no-detect-ineffective-gcs-near-heap-limit',
];
const pathOf = (i: number): string => `/${i}`.padEnd(4000, 'ñ€');

const start = (heapMebibytes: number, name: string, ...flags: string[]): Promise<ZoowalkProcess> =>
  startZoowalkProcess({
    dataDir: join(folder, name),
    config: { forceSync: 'no' },
    program: [`--max-old-space-size=${heapMebibytes}`, ...flags, ...programArguments()],
  });

const connect = (server: ZoowalkProcess): Promise<RawSession> => openSession(server.port, { timeoutMs: 40_000 });

test('a filling heap causes a warning, and a restart with too small a heap exits with advice', async () => {
  await using server = await start(48, 'full');
  using session = await connect(server);
  // If there is no warning, the loop ends when the server aborts and the request fails.
  for (let i = 0; !HEAP_WARNING.test(server.logText()); i++) await createNode(session, pathOf(i));
  const mntr = await sendFourLetterWord(server.port, 'mntr');
  expect(mntr).toContain(`zk_heap_limit_bytes\t${48 * 0x10_0000}\n`);
  expect(Number(/zk_heap_used_bytes\t(\d+)/.exec(mntr)?.[1])).toBeGreaterThan(24 * 0x10_0000);
  await server.kill();

  // The default young generation can overflow this heap between two measurements, so V8 may abort after the advice.
  await expect(start(32, 'full')).rejects.toThrow(/the process exited[\s\S]*NODE_OPTIONS=--max-old-space-size=64/);
});

test('a server whose data does not fit gives up before V8 does', async () => {
  await using server = await start(512, 'large');
  using session = await connect(server);
  for (let i = 0; i < 9000; i++) await createNode(session, pathOf(i));
  await server.kill();

  // V8 loses about 3 MiB to fragmentation, so it could abort a much smaller heap before that is 92% full.
  const loading = start(64, 'large', ...MEASURE_EVERY_MEBIBYTE);
  await expect(loading).rejects.toThrow(/the data does not fit in memory.*NODE_OPTIONS=--max-old-space-size=128/);
  // Node.js may collect garbage inside `process.exit`, and V8 then aborts because the heap is still full.
  await expect(loading).rejects.toThrow(/the process exited with (?:1\n|SIGABRT\n[\s\S]*node::Environment::Exit)/);
});

test('the live heap does not include garbage, even while the event loop is blocked', () => {
  const script = `
    import { LiveHeap, oldGenerationUsedBytes } from '#26-monitoring/memory/live-heap.node.js';
    const heap = new LiveHeap(100 * 2 ** 20);
    const block = () => new Array(2 ** 14).fill(0.5);
    const kept = Array.from({ length: 400 }, block);
    let used = 0;
    let live = 0;
    for (let i = 0; i < 3000; i++) {
      kept[i % kept.length] = block();
      used = Math.max(used, oldGenerationUsedBytes());
      live = Math.max(live, heap.poll() ?? 0);
    }
    console.log(JSON.stringify([used / 2 ** 20, live / 2 ** 20]));`;
  const flags = ['--max-old-space-size=100', '--max-semi-space-size=1', '--import=tsx', '--input-type=module'];
  const printed = execFileSync(process.execPath, [...flags, '--eval', script], { cwd: import.meta.dirname });
  const [usedMebibytes, liveMebibytes] = JSON.parse(printed.toString()) as [number, number];
  expect(usedMebibytes).toBeGreaterThan(70);
  expect(liveMebibytes).toBeGreaterThan(50);
  expect(liveMebibytes).toBeLessThan(70);
});
