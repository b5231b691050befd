/**
 * Tests determinism: a run with crashes and faults gives a byte-identical transcript in this process, in other
 * processes, and in a browser.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { chromium } from 'playwright-core';
import { beforeAll, describe, expect, test } from 'vitest';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, type EnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { bundleScript } from '#tests/harness/bundle-script.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { chromiumBinary, peers } from '#tests/peers/peers.node.js';

const KINDS = ['crash', 'kill', 'fsync error', 'full disk', 'freeze', 'lost connections'] as const;
const script = KINDS.map((kind, index) => ({ kind, server: 1, atMs: 3000 * (index + 1), forMs: 1500 }));
const PLAN: EnsemblePlan = {
  ...createEnsemblePlan(7, { participants: 1, observers: 0, clients: 3, script }),
  network: 'faulty',
  files: 'many',
  features: ['standalone', 'two disks', 'every kind of node', 'backups'],
};

const transcriptOf = async (plan: EnsemblePlan): Promise<string> => (await runEnsemblePlan(plan)).transcript.text();

const ENTRY = `import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
globalThis.transcript = runEnsemblePlan(${JSON.stringify(PLAN)}).then(({ transcript }) => transcript.text());`;

async function transcriptOfProcess(environment: Record<string, string>): Promise<string> {
  const program = `${await bundleScript(ENTRY, 'node')}\ntranscript.then((text) => process.stdout.write(text));`;
  const options = { maxBuffer: 1 << 26, env: { ...process.env, ...environment } };
  const running = promisify(execFile)(process.execPath, ['-'], options);
  running.child.stdin?.end(program);
  return (await running).stdout;
}

/** Runs as it does on the site: without Node.js, and with `Buffer` from an npm package. */
async function transcriptOfBrowser(): Promise<string> {
  const program = await bundleScript(ENTRY, 'browser');
  const browser = await chromium.launch({ executablePath: chromiumBinary, args: ['--no-sandbox'] });
  try {
    const page = await browser.newPage();
    await page.addScriptTag({ content: program });
    return await page.evaluate<string>('globalThis.transcript');
  } finally {
    await browser.close();
  }
}

let expected: string;

beforeAll(async () => {
  expected = await transcriptOf(PLAN);
});

/** Compares lines first, which gives a more useful diff. */
function expectSame(transcript: string): void {
  expect(transcript.split('\n')).toEqual(expected.split('\n'));
  expect(transcript).toBe(expected);
}

describe('the same seed gives the same transcript', () => {
  test('which includes clients, crashes, restarts and faults', () => {
    for (const fragment of ['crash:', 'restart', 'killed', 'disk fault', 'the connection breaks', 'refused', 'pauses'])
      expect(expected).toContain(fragment);
    for (const name of ['client1', 'client2', 'client3']) expect(expected).toContain(`zoo1 -> ${name}`);
    expect(expected.split('\n').length).toBeGreaterThan(500);
  });

  test('in a second run', async () => {
    expectSame(await transcriptOf(PLAN));
  });

  test('in two other processes with different time zones and locales', async () => {
    expectSame(await transcriptOfProcess({ TZ: 'UTC', LC_ALL: 'C' }));
    expectSame(await transcriptOfProcess({ TZ: 'Asia/Tokyo', LC_ALL: 'de_DE.UTF-8' }));
  });

  test('and a different seed gives a different one', async () => {
    expect(await transcriptOf({ ...PLAN, seed: 3 })).not.toBe(expected);
  });
});

describeWithPeers([peers.chromium], 'the same seed gives the same transcript', () => {
  test('in a browser', async () => {
    expectSame(await transcriptOfBrowser());
  });
});
