/** Checks the chapter, its facts and our model against the run of `npm run kafka`. Only one test changes the cluster. */
import { Buffer } from 'node:buffer';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  decodeReplicas,
  encodeBroker,
  encodeController,
  encodePartitionState,
  NO_LEADER,
  statePath,
  topicPath,
} from '#24-kafka-and-dubbo/kafka-layout.js';
import { nextPartitionState } from '#24-kafka-and-dubbo/partition-leader.js';
import { Deployment } from '#tests/case-studies/deployment.node.js';
import { agreedWatchCount, socketAddresses } from '#tests/case-studies/deployment-checks.node.js';
import { controllerName, launchBroker, startBroker } from '#tests/case-studies/kafka-cluster.node.js';
import { type KafkaRun, partitionStates, REPLICAS, runKafkaStory } from '#tests/case-studies/kafka-story.node.js';
import { Narrator } from '#tests/case-studies/narrator.js';
import type { Exchange } from '#tests/case-studies/wiretap.node.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { isLinux } from '#tests/harness/platform.node.js';
import { proves } from '#tests/harness/proves.js';
import { peers } from '#tests/peers/peers.node.js';

const TEXT = chapterText('24-kafka-and-dubbo');

let deployment: Deployment;
let run: KafkaRun;
let output = '';

const dataOf = (path: string): string => run.before.znodes.find((znode) => znode.path === path)?.data ?? 'null';
const touching = (exchanges: readonly Exchange[], part: string): Exchange[] =>
  exchanges.filter(({ steps }) => steps.some(({ path }) => path.includes(part)));
const isFenced = ({ steps: [first] }: Exchange): boolean =>
  first?.op === 'check' && first.path === '/controller_epoch' && first.version >= 0;

describeWithPeers([peers.kafka], 'Kafka on a Zoowalk ensemble', () => {
  beforeAll(async () => {
    deployment = await Deployment.start('kafka');
    run = await runKafkaStory(deployment, new Narrator((text) => (output += `${text}\n`)));
  });
  afterAll(() => deployment?.[Symbol.asyncDispose]());

  test('the chapter quotes the output, which fits 80 columns', () => {
    const quoted = TEXT.fenceAfter('the new controller sends these multis:');
    expect(output).toContain(`\n\n${quoted.map((line) => `  ${line}\n`).join('')}\n`);
    expect(TEXT.prose).toContain(`three brokers of Kafka ${peers.kafka.version?.()},`);
    expect(output).toContain('still owns /brokers/ids/1 and /controller.');
    expect(output).toContain('reads these messages: alice:10, bob:20, carol:30.');
    expect(output).not.toMatch(/.{81}/);
  });

  test("the znodes have the owners that the chapter lists, and our model's data", () => {
    proves('KD-01', 'KD-02', 'KD-03');
    const owners = run.before.znodes.flatMap(({ path, owner }) => (owner === null ? [] : `${path} ${owner}`));
    expect(owners).toEqual(['/brokers/ids/1 w1', '/brokers/ids/2 w2', '/brokers/ids/3 w3', '/controller w1']);
    const broker = JSON.parse(dataOf('/brokers/ids/1'));
    expect(`${broker.host}:${broker.port}`).toBe(run.brokers[0].address);
    expect(JSON.parse(encodeBroker(broker, Number(broker.timestamp)))).toEqual(broker);
    const topic = dataOf('/brokers/topics/payments');
    expect(decodeReplicas(Buffer.from(topic))).toEqual(new Map(REPLICAS.entries()));
    const otherFields = { version: 3, adding_replicas: {}, removing_replicas: {}, topic_id: expect.any(String) };
    expect(JSON.parse(topic)).toMatchObject(otherFields);
    const state = nextPartitionState(null, REPLICAS[0], new Set([1, 2, 3]), 1);
    expect(state && encodePartitionState(state)).toBe(dataOf(statePath('payments', 0)));
  });

  test('the election is one multi', () => {
    proves('KD-04');
    const [election] = run.failover.filter(({ isWrite }) => isWrite);
    expect(election?.steps).toMatchObject([
      { op: 'create', path: '/controller', isEphemeral: true },
      { op: 'setData', path: '/controller_epoch', data: '2', version: 1 },
    ]);
    const data = election?.steps[0]?.data ?? '';
    expect(encodeController(run.successor.id, Number(JSON.parse(data).timestamp))).toBe(data);
  });

  test("the controller fences its writes of a partition's state, but not all others", () => {
    proves('KD-05');
    const writes = [...run.brokers[0].jvm.tap.exchanges, ...run.failover].filter(({ isWrite }) => isWrite);
    const fencing = (part: string): boolean[] => [...new Set(touching(writes, part).map(isFenced))];
    expect(['/partitions/', '/feature', '/latest_producer_id_block'].map(fencing)).toEqual([[true], [false], [false]]);
  });

  test('a broker rejects a request from an earlier epoch', () => {
    proves('KD-06');
    expect(output).toMatch(/request from epoch 1, .* replies\sSTALE_CONTROLLER_EPOCH/);
  });

  test('only the controller watches the brokers and the topics', () => {
    const under = (root: string, watches: readonly string[] = []): string[] =>
      watches.filter((watch) => watch.includes(` ${root}`));
    for (const [{ watches }, controller, ids] of [
      [run.before, 'w1', [1, 2, 3]],
      [run.after, run.successor.jvm.name, [2, 3]],
    ] as const) {
      const lists = ['children /brokers/ids', 'children /brokers/topics'];
      const expected = [...lists, ...ids.map((id) => `data /brokers/ids/${id}`), 'data /brokers/topics/payments'];
      for (const name of ids.map((id) => `w${id}`)) {
        expect(under('/controller', watches.get(name))).toEqual(['data /controller']);
        expect(under('/brokers', watches.get(name))).toEqual(name === controller ? expected : []);
      }
    }
  });

  test('the failover ends with the leaders that our model chooses, at the cost that the chapter states', () => {
    proves('KD-11');
    const ours = partitionStates(run.before.znodes).map((state, partition) => ({
      ...nextPartitionState(state, REPLICAS[partition] ?? [], new Set([2, 3]), 2),
      // Kafka counts the step without a leader, too.
      leaderEpoch: partition === 0 ? 2 : 1,
    }));
    expect(partitionStates(run.after.znodes)).toEqual(ours);
    const requests = REPLICAS.map((_, partition) =>
      touching(run.failover, statePath('payments', partition)).map(({ isWrite }) => (isWrite ? 'write' : 'read')),
    );
    expect(requests.map(String)).toEqual(['read,read,write,read,write', 'read,read,write', 'read,read,write']);
    expect(TEXT.prose).toContain('Kafka takes two reads and a write, and one more of each if `w1` was the leader.');
  });

  test.runIf(isLinux)('every socket is on loopback', () => {
    expect(socketAddresses(deployment)).toEqual(['127.0.0.1']);
  });

  test('a duplicate ID, a forced election, a restart, and the loss of a whole ISR', async () => {
    proves('KD-10', 'KD-12', 'KD-13', 'KD-14');
    expect(await agreedWatchCount(deployment)).toBeGreaterThan(0);
    await startDuplicateBroker();
    await forceElection();
    await restartFirstBroker();
    await killWholeIsr();
  });
});

async function startDuplicateBroker(): Promise<void> {
  const { jvm } = await launchBroker(deployment, 2, 'clone');
  jvm.mayExit = true;
  await deployment.until('the clone has exited', () => !jvm.isRunning);
  expect(jvm.log).toContain('/brokers/ids/2, node already exists');
}

async function forceElection(): Promise<void> {
  await deployment.client.delete('/controller');
  await deployment.until('there is a new controller', async () => (await controllerName(deployment)) !== null);
  expect(await deployment.readTree('/controller_epoch')).toMatchObject([{ data: '3' }]);
}

async function restartFirstBroker(): Promise<void> {
  const [, ...survivors] = run.brokers;
  const counts = survivors.map(({ jvm }) => jvm.tap.exchanges.length);
  const stateWriters = (): string[] =>
    survivors.flatMap(({ jvm }, index) =>
      touching(jvm.tap.exchanges.slice(counts[index]), '/state').flatMap(({ isWrite }) => (isWrite ? jvm.name : [])),
    );
  await startBroker(deployment, 1);
  await deployment.until('w1 is in every ISR again', async () => {
    const states = partitionStates(await deployment.readTree(topicPath('payments')));
    return states.every(({ inSync }) => inSync.includes(1)) && stateWriters().length >= states.length;
  });
  // Both survivors lead a partition.
  expect([...new Set(stateWriters())]).toEqual([await controllerName(deployment)]);
}

async function killWholeIsr(): Promise<void> {
  const [, ...victims] = run.brokers;
  const state = async () => partitionStates(await deployment.readTree(topicPath('refunds')), 'refunds')[0];
  await deployment.ask(run.client, `create ${victims[0].address} refunds 2,3`);
  await deployment.until('the topic has a leader', async () => (await state()) !== undefined);
  expect(await state()).toMatchObject({ inSync: [2, 3] });
  const controller = await controllerName(deployment);
  await Promise.all(victims.map(({ jvm }) => jvm.kill()));
  // The controller's session ends last, so that its successor finds both brokers gone.
  if (victims[0].jvm.name === controller) victims.reverse();
  for (const { jvm } of victims) await deployment.expireSessions(jvm);
  await deployment.until('the partition has no leader', async () => (await state())?.leader === NO_LEADER);
  expect((await state())?.inSync).toHaveLength(1);
}
