/** The run of `npm run kafka`: three brokers get a topic, and then the controller is killed. */
import { Buffer } from 'node:buffer';
import {
  BROKER_IDS_PATH,
  CONTROLLER_PATH,
  decodePartitionState,
  NO_LEADER,
  type PartitionState,
  partitionsPath,
  topicPath,
} from '#24-kafka-and-dubbo/kafka-layout.js';
import type { Deployment, Snapshot, Znode } from '#tests/case-studies/deployment.node.js';
import type { JavaProcess } from '#tests/case-studies/java-process.node.js';
import { controllerName, type KafkaBroker, startBroker } from '#tests/case-studies/kafka-cluster.node.js';
import { type Narrator, watchTable } from '#tests/case-studies/narrator.js';
import type { Exchange, Step } from '#tests/case-studies/wiretap.node.js';
import { peers } from '#tests/peers/peers.node.js';

export interface KafkaCluster {
  readonly brokers: readonly [KafkaBroker, KafkaBroker, KafkaBroker];
  /** Runs KafkaCommands.java. */
  readonly client: JavaProcess;
}

export interface KafkaRun extends KafkaCluster {
  readonly before: Snapshot;
  readonly after: Snapshot;
  /** The new controller. */
  readonly successor: KafkaBroker;
  /** Its requests from the kill until every partition has a leader. */
  readonly failover: readonly Exchange[];
}

export const TOPIC = 'payments';
export const REPLICAS = [
  [1, 2, 3],
  [2, 3, 1],
  [3, 1, 2],
] as const;
const MESSAGES = ['alice:10', 'bob:20', 'carol:30'];

/** The fields of Kafka's JSON that the chapter discusses. */
const SHOWN_FIELDS = ['brokerid', 'host', 'port', 'leader', 'isr'];

export async function runKafkaStory(deployment: Deployment, narrator: Narrator): Promise<KafkaRun> {
  narrator.heading(`1. Kafka ${peers.kafka.version?.()} on a Zoowalk ensemble`);
  const cluster = await startCluster(deployment);
  const before = await deployment.snapshot();
  narrator.paragraph(
    `Three brokers are running, and the topic ${TOPIC} has a message in each of its partitions.`,
    'A znode with an owner is ephemeral. Only the main znodes and fields are shown.',
  );
  narrator.table(znodeTable(before.znodes));
  narrator.paragraph('The controller watches the cluster. The other brokers watch for its departure.');
  narrator.table(watchTable(before.watches));
  await narrator.pause('Next, w1 is killed.');

  narrator.heading('2. The controller is killed');
  const { successor, failover } = await killController(deployment, narrator, cluster);
  narrator.paragraph(`${successor.jvm.name} won the election. Each line is one multi that it sent:`);
  const writes = failover.filter(({ isWrite, hasSucceeded }) => isWrite && hasSucceeded);
  narrator.table([['First step', 'Second step'], ...writes.map(({ steps }) => steps.map(describeStep))]);

  narrator.heading('3. After the failover');
  const { address, jvm } = cluster.brokers[1];
  const messages = await deployment.ask(cluster.client, `consume ${address} ${TOPIC} ${REPLICAS.length}`);
  const after = await deployment.snapshot();
  narrator.table(znodeTable(after.znodes));
  narrator.table(watchTable(after.watches));
  narrator.paragraph(`A consumer reads these messages: ${messages}.`);
  const error = await deployment.ask(cluster.client, `leader-and-isr ${address} 1 1`);
  narrator.paragraph(`We send ${jvm.name} a request from epoch 1, as a zombie controller would. It replies ${error}.`);
  await narrator.pause('You can also kill another broker, or delete /controller.');
  return { ...cluster, before, after, successor, failover };
}

/** Returns the state of each partition, in order. */
export function partitionStates(znodes: readonly Znode[], topic: string = TOPIC): PartitionState[] {
  const partitions = znodes.filter(({ path }) => path.startsWith(partitionsPath(topic)));
  return partitions.flatMap(({ data }) => decodePartitionState(Buffer.from(data)) ?? []);
}

async function startCluster(deployment: Deployment): Promise<KafkaCluster> {
  await deployment.compile('KafkaCommands.java');
  // The first broker starts alone, so that it becomes the controller.
  const first = await startBroker(deployment, 1);
  await deployment.until('w1 is the controller', async () => (await controllerName(deployment)) === 'w1');
  const others = await Promise.all([startBroker(deployment, 2), startBroker(deployment, 3)]);
  const client = await deployment.launch('client', () => ({ args: ['KafkaCommands'] }));
  await deployment.until('the controller has seen all brokers', () =>
    others.every(({ id }) => first.jvm.tap.watches.includes(`data ${BROKER_IDS_PATH}/${id}`)),
  );
  await deployment.ask(client, `create ${first.address} ${TOPIC} ${REPLICAS.join(' ')}`);
  await deployment.ask(client, `produce ${first.address} ${TOPIC} ${MESSAGES.join(' ')}`);
  return { brokers: [first, ...others], client };
}

async function killController(
  deployment: Deployment,
  narrator: Narrator,
  { brokers }: KafkaCluster,
): Promise<Pick<KafkaRun, 'successor' | 'failover'>> {
  // During a pause, the reader may have forced an election.
  const [victim, ...survivors] = brokers;
  if ((await controllerName(deployment)) !== victim.jvm.name) {
    throw new Error(`${victim.jvm.name} is no longer the controller. Change the cluster only at the last pause.`);
  }
  const exchangeCounts = survivors.map(({ jvm }) => jvm.tap.exchanges.length);
  await victim.jvm.kill();
  const owned = (await deployment.readTree()).filter(({ owner }) => owner === victim.jvm.name);
  const timeoutMs = Math.max(...victim.jvm.tap.sessionTimeoutsMs.values());
  narrator.paragraph(
    `After kill -9, the session of ${victim.jvm.name} still owns ${owned.map(({ path }) => path).join(' and ')}.`,
    `It would expire in about ${timeoutMs / 1000} s. To save you the wait, we have the ensemble expire it now.`,
  );
  await deployment.expireSessions(victim.jvm);
  const hasRecovered = ({ leader, inSync }: PartitionState): boolean =>
    leader !== NO_LEADER && !inSync.includes(victim.id);
  await deployment.until('every partition has a live leader', async () =>
    partitionStates(await deployment.readTree(topicPath(TOPIC))).every(hasRecovered),
  );
  // The controller sets this watch again after its last write.
  await deployment.until(`both brokers watch ${CONTROLLER_PATH} again`, () =>
    survivors.every(({ jvm }) => jvm.tap.watches.includes(`data ${CONTROLLER_PATH}`)),
  );
  const name = await controllerName(deployment);
  const index = survivors.findIndex(({ jvm }) => jvm.name === name);
  const successor = survivors[index] as KafkaBroker;
  return { successor, failover: successor.jvm.tap.exchanges.slice(exchangeCounts[index]) };
}

function znodeTable(znodes: readonly Znode[]): string[][] {
  const shown = znodes.filter(({ path, data }) => data !== '' && /^\/(?:controller|brokers)/.test(path));
  const rows = shown.map(({ path, owner, data }) => [shorten(path), owner ?? '', summarize(data)]);
  return [['Znode', 'Owner', 'Data'], ...rows];
}

function describeStep({ op, path, data, version }: Step): string {
  if (op === 'check') return `check ${path} version ${version}`;
  return `${op} ${shorten(path)} ${path === CONTROLLER_PATH ? '' : summarize(data)}`.trimEnd();
}

const shorten = (path: string): string => path.replace(partitionsPath(TOPIC), '…');

function summarize(json: string): string {
  const value = JSON.parse(json);
  if (typeof value !== 'object') return json;
  if ('partitions' in value) return JSON.stringify(value.partitions);
  return SHOWN_FIELDS.flatMap((field) => (field in value ? `${field}=${JSON.stringify(value[field])}` : [])).join(' ');
}
