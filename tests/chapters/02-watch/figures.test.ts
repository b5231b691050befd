/** Checks the figures in this chapter's text against the runs that they describe. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { retry } from '#13-curator/retry.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import type { TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import { storyDisk } from '#simulator/player/story-disk.js';
import { watchAndReadAgain } from '#simulator/scenarios/02-watch/watch-and-read-again.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';

type Action = (client: ZooKeeper) => Promise<unknown>;

const TEXT = chapterText('02-watch');

const watch = (): void => {};

async function start(seed: number): Promise<SimulatedServer> {
  const zoo = new SimulatedServer({ seed, network: IDEAL_NETWORK });
  await zoo.settle(zoo.start());
  return zoo;
}

/** The packets between the server and one client (or all clients), starting at transcript index `from`. */
const packets = (zoo: SimulatedServer, from: number, name?: string): TranscriptEntry[] =>
  zoo.transcript.entries
    .slice(from)
    .filter((entry) => entry.kind === 'packet' && (name === undefined || [entry.from, entry.to].includes(name)));

/** The type and path of each event sent to a client. */
const eventsTo = (zoo: SimulatedServer, name: string, from: number): string[] =>
  packets(zoo, from, name).flatMap(({ text }) => /^event Node(.*)$/.exec(text)?.[1] ?? []);

test('the table of which change triggers which watch', async () => {
  const zoo = await start(1);
  const leader = '/payout/leader';
  const changes: Action[] = [
    (w1) => w1.create(leader),
    (w1) => w1.setData(leader, 'x'),
    (w1) => w1.setACL(leader, [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }]),
    (w1) => w1.create(`${leader}/x`),
    (w1) => w1.delete(`${leader}/x`),
    (w1) => w1.delete(leader),
  ];
  const oneShot: Record<string, Action> = {
    'exists `/payout/leader`': (client) => client.exists(leader, { watch }),
    'getChildren `/payout/leader`': (client) => client.getChildren(leader, { watch }),
    'getData `/payout`': (client) => client.getData('/payout', { watch }),
    'getChildren `/payout`': (client) => client.getChildren('/payout', { watch }),
  };
  const persistentWatches: Record<string, Action> = {
    'persistent `/payout/leader`': (client) => client.addWatch(leader, { watch }),
    'persistent `/payout`': (client) => client.addWatch('/payout', { watch }),
    'recursive `/payout`': (client) => client.addWatch('/payout', { watch, recursive: true }),
  };
  const w1 = await zoo.settle(zoo.connect('w1'));
  await zoo.settle(w1.create('/payout'));
  const rows = Object.keys({ ...oneShot, ...persistentWatches }).map((name) => [name]);
  const clients = new Map<string, ZooKeeper>();
  for (const [name = ''] of rows) clients.set(name, await zoo.settle(zoo.connect(name)));
  const set = (name: string, action: Action): Promise<unknown> => zoo.settle(action(clients.get(name) as ZooKeeper));
  for (const [name, action] of Object.entries(persistentWatches)) await set(name, action);
  for (const change of changes) {
    const notSet = new Set<string>();
    for (const [name, action] of Object.entries(oneShot)) await set(name, action).catch(() => notSet.add(name));
    const from = zoo.transcript.entries.length;
    await zoo.settle(change(w1));
    for (const row of rows) {
      const [name = ''] = row;
      // The table shows a path only if it differs from the row's own.
      const rowPath = name.startsWith('recursive') ? leader : name.split('`')[1];
      const events = eventsTo(zoo, name, from).map((event) => event.replace(new RegExp(` ${rowPath}$`), ''));
      row.push(notSet.has(name) ? "(can't be set)" : events.join().replace(` ${leader}/x`, ' `x`'));
    }
  }
  TEXT.hasTable('| Watch | create | setData | setACL | create a child `x` | delete `x` | delete |', rows);
});

/**
 * Runs the scenario and returns its outcome. Skips recording the figure's frames, which would take most of the time.
 */
function outcome(seed: number, kind: string): Promise<string> {
  const zoo = new SimulatedServer({ seed, network: { ...IDEAL_NETWORK, ...watchAndReadAgain.network } });
  let isFsyncTimed = false;
  zoo.wrapDisk = (disk) => storyDisk(disk, () => isFsyncTimed);
  const run = watchAndReadAgain.run({
    zoo,
    choice: () => kind,
    connect: (name) => zoo.connect(name),
    wait: (durationMs) => new Promise((resolve) => void zoo.simulation.schedule(durationMs, resolve)),
    timeFsyncs() {
      isFsyncTimed = true;
    },
    narrate() {},
  });
  return zoo.settle(run);
}

/** The event count and the values read, for each of the seeds 0 to 99. */
async function hundredRuns(kind: string): Promise<{ events: number; read: string[] }[]> {
  const runs = [];
  for (let seed = 0; seed < 100; seed++) {
    const [events = '', read = ''] = (await outcome(seed, kind)).split(' events; w2 read ');
    runs.push({ events: Number(events), read: read.split(', ') });
  }
  return runs;
}

test('rereading after each event with a one-shot watch', async () => {
  const runs = await hundredRuns('one-shot');
  expect(new Set(runs.map(({ read }) => read.at(-1)))).toEqual(new Set(['500']));
  expect(runs.every(({ events, read }) => events <= read.length)).toBe(true);
});

test('rereading after each event with a persistent watch', async () => {
  const runs = await hundredRuns('persistent');
  const { events = 0, read = [] } = runs[7] ?? {};
  expect(runs.every((run) => run.events === events)).toBe(true);
  expect(TEXT.answerTo('w2 has a persistent watch')).toBe(`${events} events, but it may skip values`);
  expect(read).not.toContain('100');
  TEXT.says`a persistent watch lets \`w2\` read ${read.join(', ')}.`;
});

type Subscribe = (client: ZooKeeper, apply: (value: string) => void) => Promise<void>;

test('the printed subscriber converges on the latest value, also after a reconnect', async () => {
  const source = TEXT.fenceAfter('This is a complete subscriber', 'js').join('\n');
  const subscribe: Subscribe = new Function('retry', `return ${source}`)(retry);
  const zoo = await start(1);
  const { network } = zoo.simulation;
  const [w1, w2] = [await zoo.settle(zoo.connect('w1')), await zoo.settle(zoo.connect('w2'))];
  await zoo.settle(w1.create('/payout'));
  await zoo.settle(w1.create('/payout/config', 'batch=0'));
  const applied: string[] = [];
  // The subscriber throws when its client is closed.
  const ended = Promise.allSettled([subscribe(w2, (value) => applied.push(value))]);
  const expectLatest = async (value: string): Promise<void> => {
    await zoo.simulation.runFor(5000);
    expect(applied.at(-1)).toBe(value);
  };
  await expectLatest('batch=0');
  await zoo.settle(Promise.all(['batch=100', 'batch=200'].map((data) => w1.setData('/payout/config', data))));
  await expectLatest('batch=200');
  network.breakConnections('w2', 'server');
  network.partition('w2', 'server');
  await zoo.settle(w1.setData('/payout/config', 'batch=300'));
  network.heal('w2', 'server');
  await expectLatest('batch=300');
  await zoo.settle(w2.close());
  await zoo.settle(ended);
});

test('deleting a node with a data and a child watch sends one event and removes both watches', async () => {
  const zoo = await start(1);
  const [w1, w2] = [await zoo.settle(zoo.connect('w1')), await zoo.settle(zoo.connect('w2'))];
  for (const path of ['/payout', '/payout/leader']) await zoo.settle(w1.create(path));
  await zoo.settle(w2.getData('/payout/leader', { watch }));
  for (const path of ['/payout/leader', '/payout']) await zoo.settle(w2.getChildren(path, { watch }));
  const from = zoo.transcript.entries.length;
  await zoo.settle(w1.delete('/payout/leader'));
  const events = eventsTo(zoo, 'w2', from);
  expect(events).toEqual(['Deleted /payout/leader', 'ChildrenChanged /payout']);
  await zoo.settle(w1.create('/payout/leader'));
  await zoo.settle(w1.delete('/payout/leader'));
  expect(eventsTo(zoo, 'w2', from)).toEqual(events);
});

test('the events that a client receives when it reconnects', async () => {
  const zoo = await start(7);
  const { network } = zoo.simulation;
  const options = { sessionTimeoutMs: 10_000 };
  const w1 = await zoo.settle(zoo.connect('w1', options));
  const w2 = await zoo.settle(zoo.connect('w2', options));
  for (const name of ['', '/config', '/leader', '/done']) await zoo.settle(w1.create(`/payout${name}`));
  for (const name of ['config', 'done']) await zoo.settle(w2.getData(`/payout/${name}`, { watch }));
  for (const name of ['leader', 'lock', 'stop']) await zoo.settle(w2.exists(`/payout/${name}`, { watch }));
  await zoo.settle(w2.getChildren('/payout', { watch }));
  await zoo.settle(w2.addWatch('/payout', { watch, recursive: true }));
  network.breakConnections('w2', 'server');
  network.partition('w2', 'server');
  for (const data of ['a', 'b']) await zoo.settle(w1.setData('/payout/config', data));
  await zoo.settle(w1.delete('/payout/leader'));
  for (const name of ['leader', 'lock']) await zoo.settle(w1.create(`/payout/${name}`));
  await zoo.settle(w1.delete('/payout/lock'));
  await zoo.settle(w1.create('/payout/stop'));
  const from = zoo.transcript.entries.length;
  network.heal('w2', 'server');
  await zoo.simulation.runUntil(() => packets(zoo, from, 'w2').some(({ text }) => text.includes('setWatches2 ok')));

  const lines = packets(zoo, from, 'w2').map(({ text }) => text);
  const seen = Number(/^setWatches2 zxid (\w+)/.exec(lines[2] ?? '')?.[1]);
  TEXT.says`and that \`w2\` last saw zxid ${seen}.`;
  expect(eventsTo(zoo, 'w2', from)).toEqual([
    'DataChanged /payout/config',
    'DataChanged /payout/leader',
    'Created /payout/stop',
    'ChildrenChanged /payout',
  ]);
  expect(TEXT.answerTo('While w2 is disconnected')).toBe('NodeDataChanged for leader, nothing for lock');
  const figure = readFileSync(new URL('../../../chapters/02-watch/figures/reconnect.svg', import.meta.url), 'utf8');
  for (const name of ['config', 'leader']) {
    const stat = await zoo.settle(w1.exists(`/payout/${name}`));
    expect(figure).toContain(`>${stat?.mzxid} &gt; ${seen}<`);
  }
});

/** Counts the packets of each kind when `count` clients wait for the same node to be deleted. */
async function herd(count: number): Promise<Record<'all' | 'event' | 'create' | 'exists', number>> {
  const zoo = await start(1);
  const leader = '/payout/leader';
  const ephemeral = { mode: CreateMode.ephemeral };
  const first = await zoo.settle(zoo.connect('first'));
  await zoo.settle(first.create('/payout'));
  await zoo.settle(first.create(leader, '', ephemeral));
  for (let i = 0; i < count; i++) {
    const client = await zoo.settle(zoo.connect(`w${i}`));
    const takeOver = (): void => {
      void client.create(leader, '', ephemeral).catch(() => client.exists(leader, { watch }));
    };
    await zoo.settle(client.exists(leader, { watch: takeOver }));
  }
  const from = zoo.transcript.entries.length;
  await zoo.settle(first.delete(leader));
  await zoo.simulation.runFor(100);
  const passed = packets(zoo, from);
  const sum = (kind: string): number => passed.filter(({ text }) => text.startsWith(`${kind} `)).length;
  return { all: passed.length, event: sum('event'), create: sum('create'), exists: sum('exists') };
}

test('the herd effect when many clients watch the same node', async () => {
  const { all, event, create, exists } = await herd(100);
  TEXT.says`One takeover then costs ${all} packets in the simulator: the delete and its reply, ${event} events,
    ${create} creates and their replies, and an \`exists\` and its reply for each of the ${exists} clients that lost.`;
});
