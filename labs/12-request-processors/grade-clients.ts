/**
 * Workloads for the simulated checks. Two clients send the same requests, each under its own node: `patient` waits for
 * each reply, and `hasty` pipelines. They must get the same replies, because it must not matter whether earlier
 * requests have been applied or are still outstanding.
 */
import { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { hex } from '#06-network-protocol/ids.js';
import { OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode, isSequential } from '#06-network-protocol/znode/create-mode.js';
import { MultiException } from '#10-client-cnxn/client-errors.js';
import type { Op } from '#10-client-cnxn/requests/multi-steps.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { toFileViews } from '#simulator/cluster/server/data-views.js';
import type { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { findDigestMismatch } from './grade-digests.js';

/** Generates a random request. */
export type RequestGenerator = (random: SeededRandom) => GeneratedRequest;

/** A request whose paths are relative to the client's base node. */
interface GeneratedRequest {
  readonly text: string;
  readonly send: (client: ZooKeeper, base: string) => Promise<unknown>;
}

const PATHS = ['/x', '/x', '/y', '/x/z'];
const VERSIONS = [-1, -1, 0, 1, 2];

const create: RequestGenerator = (random) => {
  const [path, mode] = [pick(random, PATHS), pick(random, [CreateMode.persistent, CreateMode.ephemeral])];
  const kind = mode === CreateMode.ephemeral ? ', ephemeral' : '';
  return { text: `create ${path}${kind}`, send: (client, base) => client.create(base + path, '', { mode }) };
};

const createSequential: RequestGenerator = (random) => {
  const mode = pick(random, [CreateMode.persistentSequential, CreateMode.ephemeralSequential]);
  return { text: 'create /n-, sequential', send: (client, base) => client.create(`${base}/n-`, '', { mode }) };
};

const remove: RequestGenerator = (random) => {
  const [path, version] = [pick(random, PATHS), pick(random, VERSIONS)];
  return { text: `delete ${path}, version ${version}`, send: (client, base) => client.delete(base + path, version) };
};

const setData: RequestGenerator = (random) => {
  const [path, version] = [pick(random, ['', ...PATHS]), pick(random, VERSIONS)];
  const text = `setData ${path || 'on the base node'}, version ${version}`;
  return { text, send: (client, base) => client.setData(base + path, 'x', version) };
};

const setAcl: RequestGenerator = (random) => {
  const [path, version] = [pick(random, PATHS), pick(random, VERSIONS)];
  const text = `setACL ${path}, aversion ${version}`;
  return { text, send: (client, base) => client.setACL(base + path, OPEN_ACL_UNSAFE, version) };
};

const exists: RequestGenerator = (random) => {
  const path = pick(random, ['', ...PATHS]);
  return { text: `exists ${path || 'on the base node'}`, send: (client, base) => client.exists(base + path) };
};

const multi: RequestGenerator = (random) => {
  const steps = Array.from({ length: 2 + random.integer(3) }, (): Op => {
    const [path, version] = [pick(random, PATHS), pick(random, VERSIONS)];
    const op = pick(random, ['create', 'create', 'delete', 'setData', 'check', 'sequential'] as const);
    if (op === 'create') return { op, path };
    if (op === 'sequential') return { op: 'create', path: '/n-', mode: CreateMode.persistentSequential };
    return op === 'setData' ? { op, path, data: 'x', version } : { op, path, version };
  });
  const texts = steps.map((step) => {
    if (step.op === 'create') return `create ${step.path}${isSequential(step.mode ?? 0) ? ', sequential' : ''}`;
    return `${step.op} ${step.path}, version ${'version' in step ? step.version : ''}`;
  });
  const below = (base: string): Op[] => steps.map((step) => ({ ...step, path: base + step.path }));
  return { text: `multi [${texts.join('; ')}]`, send: (client, base) => client.multi(below(base)) };
};

export const SIMPLE: readonly RequestGenerator[] = [create, create, remove, setData, setAcl, exists];
export const MULTIS: readonly RequestGenerator[] = [create, remove, setData, multi, multi, exists];
export const ANY: readonly RequestGenerator[] = [...SIMPLE, createSequential, multi, multi];

const REQUESTS = 60;
const LARGEST_BURST = 12;

/** Runs the same requests sequentially and then pipelined, and compares the results. */
export async function comparePipelined(
  attempt: SimulatedAttempt,
  generators: readonly RequestGenerator[],
): Promise<void> {
  const { zoo, patient, hasty } = await connectClientPair(attempt);
  const requests = generateRequests(attempt, generators);
  const expected = await sendSequentially(zoo, patient, '/patient', requests);
  const replies = await sendInBursts(attempt, hasty, '/hasty', requests);
  await compare(attempt, requests, expected, replies);
}

/** Runs the same comparison with a slow disk and a concurrent writer. */
export async function comparePipelinedUnderLoad(
  attempt: SimulatedAttempt,
  generators: readonly RequestGenerator[],
): Promise<void> {
  const { zoo, patient, hasty } = await connectClientPair(attempt);
  const requests = generateRequests(attempt, generators);
  const expected = await sendSequentially(zoo, patient, '/patient', requests);
  attempt.record('the disk becomes slow, and carol writes continuously');
  zoo.machine.disk.faults.syncMs = [2, 10];
  const carol = await zoo.settle(zoo.connect('carol'));
  await zoo.settle(carol.create('/carol'));
  let isStopped = false;
  const writing = (async (): Promise<void> => {
    while (!isStopped) await Promise.all(Array.from({ length: 3 }, () => carol.setData('/carol', 'x')));
  })();
  const replies = await sendInBursts(attempt, hasty, '/hasty', requests);
  isStopped = true;
  await zoo.settle(writing);
  await compare(attempt, requests, expected, replies);
}

/** Closes a session while its ephemeral nodes are being created, deleted, and re-created by another session. */
export async function checkSessionClose(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  const { random } = attempt;
  await zoo.settle(zoo.start());
  const [alice, bob] = await zoo.settle(Promise.all(['alice', 'bob'].map((name) => zoo.connect(name))));
  if (alice === undefined || bob === undefined) throw new Error('expected two clients');
  const ephemeral = { mode: CreateMode.ephemeral };
  await zoo.settle(alice.create('/payout'));
  await zoo.settle(alice.create('/payout/leader', 'alice', ephemeral));
  await zoo.settle(alice.create('/payout/w1', 'alice', ephemeral));
  zoo.machine.disk.faults.syncMs = [5, 20];
  attempt.record('alice sends a multi that fails: create /payout/w4, then check with a wrong version');
  const rejectedMulti = alice.multi([
    { op: 'create', path: '/payout/w4', mode: CreateMode.ephemeral },
    { op: 'check', path: '/payout', version: 9 },
  ]);
  const multiResult = formatReply(rejectedMulti);
  await zoo.simulation.runFor(2);
  attempt.record('bob creates the ephemeral node /payout/w4, then deletes /payout/leader and re-creates it as his own');
  const bobRequests = [
    bob.create('/payout/w4', 'bob', ephemeral),
    bob.delete('/payout/leader'),
    bob.create('/payout/leader', 'bob', ephemeral),
  ];
  const waitMs = random.integer(4);
  await zoo.simulation.runFor(waitMs);
  attempt.record(
    'alice deletes /payout/w1, creates /payout/w2 twice, creates /payout/w3, deletes /payout/w2, and closes her session',
  );
  const aliceRequests = [
    alice.delete('/payout/w1'),
    alice.create('/payout/w2', 'alice', ephemeral),
    alice.create('/payout/w2', 'alice', ephemeral),
    alice.create('/payout/w3', 'alice', ephemeral),
    alice.delete('/payout/w2'),
    ...(random.withProbability(0.5) ? [alice.create('/payout/w3/below', 'alice', ephemeral)] : []),
    ...(random.withProbability(0.5) ? [alice.create('/payout/w2', 'alice', ephemeral)] : []),
  ];
  const settled = Promise.allSettled(aliceRequests);
  const closed = alice.close();
  const replies = await zoo.settle(Promise.all(bobRequests.map(formatReply)));
  await zoo.settle(settled);
  attempt.equal(await zoo.settle(multiResult), '[OK, BadVersion]', "the result of alice's multi");
  await zoo.settle(closed);
  await zoo.simulation.runFor(200);
  const left = zoo.nodes().filter(({ path }) => path.startsWith('/payout/'));
  const owners = left.map(({ path, data }) => `${path} of ${Buffer.from(data ?? []).toString()}`);
  attempt.equal([replies[0], replies[2]], ['/payout/w4', '/payout/leader'], "the replies to bob's creates");
  const created = ['/payout/leader of bob', '/payout/w4 of bob'];
  const isLost = created.some((node) => !owners.includes(node));
  attempt
    .safety(isLost ? 'committed-writes-survive' : undefined)
    .equal(owners, created, "the nodes below /payout after alice's session has closed");
}

// ---------------------------------------------------------------------------------------------------- helpers

interface ClientPair {
  readonly zoo: SimulatedServer;
  readonly patient: ZooKeeper;
  readonly hasty: ZooKeeper;
}

async function connectClientPair(attempt: SimulatedAttempt): Promise<ClientPair> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const [patient, hasty] = [await zoo.settle(zoo.connect('patient')), await zoo.settle(zoo.connect('hasty'))];
  for (const path of ['/patient', '/hasty']) await zoo.settle(patient.create(path));
  return { zoo, patient, hasty };
}

const generateRequests = ({ random }: SimulatedAttempt, generators: readonly RequestGenerator[]): GeneratedRequest[] =>
  Array.from({ length: REQUESTS }, () => pick(random, generators)(random));

async function sendSequentially(
  zoo: SimulatedServer,
  client: ZooKeeper,
  base: string,
  requests: readonly GeneratedRequest[],
): Promise<string[]> {
  const replies: string[] = [];
  for (const { send } of requests) replies.push(await zoo.settle(formatReply(send(client, base))));
  return replies.map((reply) => reply.replaceAll(base, ''));
}

/** Sends the requests in bursts, without waiting for earlier replies. */
async function sendInBursts(
  attempt: SimulatedAttempt,
  client: ZooKeeper,
  base: string,
  requests: readonly GeneratedRequest[],
): Promise<string[]> {
  const { zoo, random } = attempt;
  attempt.record(`${base.slice(1)} sends the same requests without waiting for the replies`);
  const replies: Promise<string>[] = [];
  while (replies.length < requests.length) {
    const burst = requests.slice(replies.length, replies.length + 1 + random.integer(LARGEST_BURST));
    for (const { send } of burst) replies.push(formatReply(send(client, base)));
    await zoo.simulation.runFor(random.integer(3));
  }
  return (await zoo.settle(Promise.all(replies))).map((reply) => reply.replaceAll(base, ''));
}

async function compare(
  attempt: SimulatedAttempt,
  requests: readonly GeneratedRequest[],
  expected: readonly string[],
  replies: readonly string[],
): Promise<void> {
  const wrong = expected.findIndex((reply, index) => replies[index] !== reply);
  if (wrong >= 0) {
    attempt.record('the preceding requests, sent under both /patient and /hasty, and their replies:');
    for (let index = Math.max(0, wrong - CONTEXT_REQUESTS); index < wrong; index++) {
      attempt.record(`${index + 1}. ${requests[index]?.text}: ${expected[index]}`);
    }
    attempt
      .safety('consistent-order')
      .fail(
        `${expected[wrong]}, as for the sequential client`,
        `${replies[wrong]}`,
        `request ${wrong + 1} of hasty, ${requests[wrong]?.text}`,
      );
  }
  expectSameNodes(
    attempt,
    describeSubtree(attempt.zoo, '/patient'),
    describeSubtree(attempt.zoo, '/hasty'),
    "compared with patient's",
  );
  await restart(attempt);
}

/** Checks that replaying the transaction log reproduces the same tree and digests. */
async function restart(attempt: SimulatedAttempt): Promise<void> {
  const { zoo } = attempt;
  const before = describeSubtree(zoo, '/hasty');
  attempt.record('the server crashes, restarts and replays its transaction log');
  zoo.crash();
  await zoo.settle(zoo.restart());
  expectSameNodes(attempt, before, describeSubtree(zoo, '/hasty'), 'after the restart');
  const mismatch = zoo.server && findDigestMismatch(zoo.server);
  if (mismatch !== null) {
    const id = `0x${hex(mismatch)}`;
    const lines = toFileViews(zoo.machine.disk, '/data/version-2').flatMap((file) => file.lines);
    const line = lines.find((each) => each.includes(`  ${id}  `)) ?? '';
    attempt.record(`in the log: ${id}${/ {2}cxid \d+( {2}.*?) {2}digest/.exec(line)?.[1] ?? ''}`);
    attempt.fail(
      "the logged digest, which was computed from the transaction's change records",
      'a different digest: some records were not rolled back, or were wrong or missing',
      `the tree after transaction ${id}`,
    );
  }
}

function expectSameNodes(
  attempt: SimulatedAttempt,
  expected: readonly string[],
  actual: readonly string[],
  when: string,
): void {
  const missing = expected.filter((node) => !actual.includes(node));
  const others = actual.filter((node) => !expected.includes(node));
  if (missing.length + others.length === 0) return;
  const text = (nodes: readonly string[]): string => (nodes.length === 0 ? 'no other nodes' : nodes.join('; '));
  attempt.safety('consistent-order').fail(text(missing), text(others), `hasty's nodes that differ at the end, ${when}`);
}

/** The number of requests shown before the first wrong reply. */
const CONTEXT_REQUESTS = 8;

/** Describes a subtree, leaving out the fields that depend on time. */
function describeSubtree(zoo: SimulatedServer, base: string): string[] {
  return zoo
    .nodes()
    .filter(({ path }) => path === base || path.startsWith(`${base}/`))
    .map(({ path, stat }) => `${path.slice(base.length) || 'the base node'} with ${formatStat(stat)}`);
}

const formatStat = ({ version, cversion, aversion, numChildren }: Stat): string =>
  `version ${version}, cversion ${cversion}, aversion ${aversion}, numChildren ${numChildren}`;

/** Formats a reply as a path, a stat or an error. */
function formatReply(reply: Promise<unknown>): Promise<string> {
  return reply.then(formatResult, (error: unknown) => {
    if (error instanceof MultiException) {
      return `[${error.results.map(({ code }) => errorCodeName(code)).join(', ')}]`;
    }
    if (error instanceof KeeperException) return errorCodeName(error.code);
    throw error;
  });
}

function formatResult(result: unknown): string {
  if (typeof result === 'string') return result;
  if (Array.isArray(result)) return `[${result.map(formatResult).join(', ')}]`;
  if (result === null) return 'no node';
  if (typeof result !== 'object') return 'ok';
  if ('path' in result) return String(result.path);
  if ('stat' in result) return formatResult(result.stat);
  return 'cversion' in result ? formatStat(result as Stat) : 'ok';
}

const pick = <T>(random: SeededRandom, items: readonly T[]): T => items[random.integer(items.length)] as T;
