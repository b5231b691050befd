/** Tests the Playground's shells, its exercises and its limits, and that a link repeats a run. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { PictureStep } from '#simulator/player/story/story.js';
import { exercises, stepsTaken } from '#simulator/playground/exercises.js';
import { Playground } from '#simulator/playground/playground.js';
import {
  type Action,
  formatAction,
  MAX_RUN_MS,
  NEW_RUN,
  parseAction,
  readPlaygroundLink,
  writePlaygroundLink,
} from '#simulator/playground/playground-link.js';
import type { CommandCall } from '#simulator/playground/terminal.js';

/** @param steps actions, and times to let pass */
async function play(...steps: readonly (Action | string | number)[]): Promise<Playground> {
  const playground = await Playground.open(NEW_RUN);
  for (const step of steps) {
    if (typeof step === 'number') await playground.runUntil(playground.nowMs + step);
    else await playground.act(typeof step === 'string' ? parseAction(step) : step);
  }
  return playground;
}

/** What a shell has printed, without the events of its session. */
function printed(playground: Playground, shell: string): string[] {
  const { lines = [] } = playground.view().shells.find(({ name }) => name === shell) ?? {};
  return lines.filter(({ kind, text }) => kind !== 'command' && !text.includes('type:None')).map(({ text }) => text);
}

const containing = (...texts: string[]): unknown[] => texts.map((text) => expect.stringContaining(text));

describe('the exercises', () => {
  /** Takes each step, waits as a reader would, and then lets more than a session timeout pass. */
  async function exercise(name: string, readingMs: number, omitted = '', link = NEW_RUN): Promise<Playground> {
    const steps = exercises.get(name)?.steps.filter(({ action }) => formatAction(action) !== omitted) ?? [];
    const playground = await Playground.open(link);
    for (const { action } of steps) {
      await playground.act(action);
      await playground.runUntil(playground.nowMs + readingMs);
    }
    expect(stepsTaken(steps, playground.view().actions)).toBe(steps.length);
    await playground.runUntil(playground.nowMs + 20_000);
    return playground;
  }

  const lockOf = (run: Playground): string => {
    const { servers, shells } = run.view();
    return `w1 is on ${shells[0]?.server}, and the owner is ${servers[2]?.view?.znodes[0]?.owner}`;
  };
  const outputOf = (shell: string) => (run: Playground) => printed(run, shell).join('; ');
  /** Each exercise's deciding step, the reader's pace, and what the run shows with the step and without it. */
  const CONCLUSIONS: Record<string, [string, number, (run: Playground) => string, RegExp, RegExp]> = {
    watch: ['type w2 get -w /config', 3000, outputOf('w2'), /^batch=100; [^;]*NodeDataChanged[^;]*$/, /^$/],
    ephemeral: ['kill w1', 3000, outputOf('w2'), /^w1; .*NodeDeleted path:\/leader/, /^w1$/],
    failover: ['kill zoo1', 3000, lockOf, /on zoo[23], and the owner is w1$/, /on zoo1/],
    'stale-read': ['type w1 sync /config', 0, outputOf('w1'), /; old; Sync is OK; new$/, /; old; old$/],
    quorum: [
      'kill zoo3',
      3000,
      outputOf('w1'),
      /ConnectionLoss.*; batch=100$/,
      /^Created \/config; batch=100; batch=100$/,
    ],
  };

  test.each([...exercises.keys()])('the conclusion of %s depends on its deciding step', async (name) => {
    const [step, readingMs, observe, withStep, withoutStep] = CONCLUSIONS[name] ?? expect.unreachable();
    expect(observe(await exercise(name, readingMs))).toMatch(withStep);
    const control = observe(await exercise(name, readingMs, step));
    expect(control).toMatch(withoutStep);
    expect(control).not.toMatch(withStep);
  });

  test('a shell that knows only the killed server loses its lock', async () => {
    const actions = [{ ...parseAction('type w1 connect zoo1'), atMs: 0 }];
    const playground = await exercise('failover', 3000, '', { ...NEW_RUN, actions });
    expect(lockOf(playground)).toBe('w1 is on null, and the owner is undefined');
  });

  test('the lock also survives an election', async () => {
    const playground = await play('type w1 create -e /lock', 'kill zoo1', 3000, 'start zoo1', 'kill zoo3', 20_000);
    expect(playground.view().servers[0]?.view?.znodes).toMatchObject([{ path: '/lock', owner: 'w1' }]);
  });

  test('an ephemeral znode outlives its process until the session expires', async () => {
    const playground = await play('type w1 create -e /leader w1', 'type w2 get -w /leader', 'kill w1', 9000);
    expect(printed(playground, 'w2')).toEqual(['w1']);
    await playground.runUntil(playground.nowMs + 4000);
    expect(printed(playground, 'w2')).toEqual(containing('w1', 'NodeDeleted path:/leader'));
  });

  test('a slow reader loses the session with the quorum, but not the write', async () => {
    const output = printed(await exercise('quorum', 20_000), 'w1');
    expect(output).toEqual(containing('Created', 'Session expired', 'batch=100'));
  });
});

describe('the picture', () => {
  async function stepOf(...actions: string[]): Promise<PictureStep | null> {
    const playground = await play();
    for (const action of actions) {
      playground.picture.takeStep();
      await playground.act(parseAction(action));
    }
    await playground.runUntil(playground.nowMs + 500);
    return playground.picture.takeStep();
  }

  test('has every stage of an election', async () => {
    const step = await stepOf('kill zoo3');
    const statuses = step?.replay?.snapshots.map(({ scene }) => scene.cards[1]?.status);
    expect([...new Set(statuses)]).toEqual(['follows zoo3', 'has no leader', 'elected', 'leader, epoch 2']);
    expect(step?.arrows).toContainEqual(expect.objectContaining({ from: 'zoo1', to: 'zoo2', label: 'vote: zoo2' }));
  });

  test('shows that a partition keeps a write from a log', async () => {
    const step = await stepOf('partition zoo1', 'type w2 create /a');
    const lastRows = step?.scene.cards.slice(0, 3).map(({ rows }) => rows.at(-1)?.text);
    expect(lastRows).toEqual(['createSession', 'create a', 'create a']);
    expect(step?.arrows).toMatchObject([{ from: 'zoo3', to: 'zoo1', isLost: true }]);
  });

  test('has no step for pings, which would hold up the clock', async () => {
    const playground = await play();
    playground.picture.takeStep();
    await playground.runUntil(20_000);
    expect(playground.picture.takeStep()).toBeNull();
  });
});

describe('a shell', () => {
  test.each([
    ['export / file', 'export'],
    ['import file', 'import'],
    ['reconfig -file file', 'reconfig'],
    ['connect zoo2,elsewhere', 'elsewhere:2181'],
    ['connect zoo2:2888', 'zoo2:2888'],
  ])('says that %s is not available, also to redo, and keeps its session', async (line, subject) => {
    const playground = await play('type w1 create -e /a', `type w1 ${line}`, 'type w1 redo 1', 'type w1 ls /');
    const refusal = `${subject} is not available in the page`;
    expect(printed(playground, 'w1')).toEqual(containing('Created', refusal, refusal, '[a, zookeeper]'));
  });

  test('queues lines behind a running command, and Ctrl-C discards them', async () => {
    const playground = await play('type w1 watch /', 'type w1 create /b', 'type w2 create /a x', 'interrupt w1');
    await playground.act(parseAction('type w1 ls /'));
    expect(printed(playground, 'w1')).toEqual(containing('Watching /', 'NodeCreated /a x', '[a, zookeeper]'));
  });

  test('does nothing while it is paused, and loses its session', async () => {
    const playground = await play('type w1 create -e /a', 'pause w1', 'type w1 version', 13_000, 'type w2 ls /');
    expect([printed(playground, 'w1'), printed(playground, 'w2')]).toEqual([['Created /a'], ['[zookeeper]']]);
  });

  test('starts again on its last server when a line is typed after quit', async () => {
    const playground = await play('type w1 connect zoo3', 'type w1 quit', 'type w1 ls /');
    expect(playground.view().shells[0]?.prompt).toBe('[zk: zoo3(CONNECTED) 1] ');
  });

  test('prints a connection event once, also with a watch set', async () => {
    const { lines = [] } = (await play('type w1 ls -w /', 'kill zoo1', 3000)).view().shells[0] ?? {};
    const states = lines.flatMap(({ text }) => /state:(\w+)/.exec(text)?.[1] ?? []);
    expect(states).toEqual(['SyncConnected', 'Disconnected', 'SyncConnected']);
  });

  test('completes paths', async () => {
    const playground = await play('type w1 create /payout');
    expect(await playground.act(parseAction('complete w2 get /p'))).toEqual([['/payout'], '/p']);
  });

  test("has the packets of each command, and not its neighbors'", async () => {
    const playground = await play('type w2 stat -w /a', 'type w1 create /a', 'type w1 ls /');
    const call = playground.view().shells[0]?.lines.find(({ text }) => text === 'create /a')?.call as CommandCall;
    const names = playground.packetsOf(call).map(({ text }) => text.split(' ')[0]);
    expect(names.sort().join(' ')).toBe('ACK ACK COMMIT COMMIT PROPOSAL PROPOSAL REQUEST create event reply');
  });
});

test("a new shell does not own its predecessor's ephemeral znode", async () => {
  const { servers, sessions } = (await play('type w1 create -e /a', 'kill w1', 'type w1 create -e /b')).view();
  expect(servers[0]?.view?.znodes.map(({ owner }) => owner)).toEqual(["w1's old session", 'w1']);
  expect(sessions.map(({ client }) => client).sort()).toEqual(['w1', "w1's old session", 'w2']);
});

test('healing a server leaves a shell partitioned', async () => {
  const { shells } = (await play('partition w1', 'partition zoo1', 'heal zoo1')).view();
  expect(shells[0]?.isPartitioned).toBe(true);
});

test('a link repeats any run, however its time was divided', async () => {
  const lines = ['create -es /n', 'ls -w /', 'tree /', 'watch /', 'quit', 'close', 'connect', 'addauth no x', 'redo 0'];
  const shellAction = fc.constantFrom(...lines.map((line) => `type $ ${line}`), 'complete $ ls /', 'interrupt $');
  const fault = fc.constantFrom('kill $', 'start $', 'pause $', 'partition $', 'heal $');
  const action = fc
    .oneof(fc.tuple(shellAction, fc.constantFrom('w1', 'w2')), fc.tuple(fault, fc.constantFrom('w1', 'zoo1')))
    .map(([template, machine]) => parseAction(template.replace('$', machine)));
  const steps = fc.array(fc.oneof(action, action, fc.nat(6000)), { minLength: 15, maxLength: 25 });
  await fc.assert(
    fc.property(fc.constantFrom(1, 3), steps, async (servers, taken) => {
      const live = await Playground.open({ ...NEW_RUN, servers });
      for (const step of taken) {
        live.picture.takeStep();
        await (typeof step === 'number' ? live.runUntil(live.nowMs + step) : live.act(step));
      }
      const { actions, atMs } = live.view();
      const link = readPlaygroundLink(writePlaygroundLink({ ...NEW_RUN, servers, actions, atMs }));
      expect((await Playground.open(link)).view()).toEqual(live.view());
    }),
    { numRuns: 12 },
  );
});

test('a run ends at its limit of actions, with a bounded transcript', async () => {
  const actions = Array(1100).fill({ ...parseAction('type w1 version'), atMs: 0 });
  const view = (await Playground.open({ ...NEW_RUN, servers: 1, actions, atMs: MAX_RUN_MS })).view();
  expect([view.isOver, view.actions.length, view.shells[0]?.lines.length]).toEqual([true, 1000, 300]);
  expect(view.atMs).toBeLessThan(MAX_RUN_MS);
});
