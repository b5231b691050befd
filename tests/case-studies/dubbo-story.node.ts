/** The run of `npm run dubbo`: a consumer calls two providers, and then one of them is killed. */
import { urlDecode } from '#24-kafka-and-dubbo/dubbo/service-url.js';
import type { Deployment, Snapshot, Znode } from '#tests/case-studies/deployment.node.js';
import { startConsumer, startProvider } from '#tests/case-studies/dubbo-cluster.node.js';
import type { JavaProcess } from '#tests/case-studies/java-process.node.js';
import { type Narrator, watchTable } from '#tests/case-studies/narrator.js';
import { peers } from '#tests/peers/peers.node.js';

export interface DubboRun {
  readonly survivor: JavaProcess;
  readonly consumer: JavaProcess;
  readonly before: Snapshot;
  readonly after: Snapshot;
}

export const SERVICE_PATH = '/dubbo/shop.Payout';
export const PROVIDERS_PATH = `${SERVICE_PATH}/providers`;
const INSTANCES_PATH = '/services/payout';
const CONFIG_PATH = '/dubbo/config/';
const CALL_COUNT = 10;

export async function runDubboStory(deployment: Deployment, narrator: Narrator): Promise<DubboRun> {
  narrator.heading(`1. Dubbo ${peers.dubbo.version?.()} on a Zoowalk ensemble`);
  const [victim, survivor] = await startProviders(deployment);
  const consumer = await startConsumer(deployment, 'alice');
  const call = async (): Promise<string> =>
    `alice makes ${CALL_COUNT} calls: ${await deployment.ask(consumer, String(CALL_COUNT))}.`;
  narrator.paragraph('The providers w1 and w2 offer shop.Payout, and the consumer alice calls it.', await call());
  const before = await deployment.snapshot();
  describeRegistry(narrator, before);
  await narrator.pause('Next, w1 is killed.');

  narrator.heading('2. A provider is killed');
  const eventCount = consumer.tap.events.length;
  await victim.kill();
  const calls = await call();
  const owned = (await deployment.readTree()).filter(({ owner }) => owner === victim.name);
  narrator.paragraph(
    `After kill -9, w1 still has ${owned.length} znodes, and alice has received`,
    `${consumer.tap.events.length - eventCount} notifications. Dubbo notices the closed connection by itself.`,
    calls,
  );
  narrator.paragraph(
    `The sessions of w1 would expire in about ${Math.max(...victim.tap.sessionTimeoutsMs.values()) / 1000} s.`,
    'To save you the wait, we have the ensemble expire them now.',
  );
  await deployment.expireSessions(victim);
  await deployment.until(
    'alice has read the new list',
    () =>
      consumer.tap.events.length >= eventCount + owned.length &&
      consumer.tap.watches.includes(`children ${PROVIDERS_PATH}`),
  );
  const events = consumer.tap.events.slice(eventCount).sort();
  narrator.table([['Notification to alice', 'Znode'], ...events.map((event) => event.split(' '))]);

  narrator.heading('3. After the expiry');
  const after = await deployment.snapshot();
  narrator.table(znodeTable(after.znodes));
  narrator.table(watchTable(groupConfigWatches(after.watches)));
  narrator.paragraph(await call());
  await narrator.pause('You can also kill w2, and watch its sessions expire.');
  return { survivor, consumer, before, after };
}

async function startProviders(deployment: Deployment): Promise<[JavaProcess, JavaProcess]> {
  await deployment.compile('DubboProcess.java', 'shop/Payout.java');
  const providers = await Promise.all([startProvider(deployment, 'w1'), startProvider(deployment, 'w2')]);
  await deployment.until('both providers have registered', async () => {
    const owners = (await deployment.readTree(INSTANCES_PATH)).map(({ owner }) => owner);
    return providers.every(({ name }) => owners.includes(name));
  });
  return providers;
}

function describeRegistry(narrator: Narrator, { znodes, watches }: Snapshot): void {
  narrator.paragraph(
    'These are the ephemeral znodes, with their names decoded and shortened.',
    'Each provider registers twice: under its service, and as an instance of its application.',
  );
  narrator.table(znodeTable(znodes));
  const path = znodes.find(({ path }) => path.startsWith(`${PROVIDERS_PATH}/`))?.path ?? '';
  const name = path.slice(PROVIDERS_PATH.length + 1);
  narrator.paragraph(`The full name of the first provider's znode has ${name.length} bytes:`);
  narrator.table((name.match(/.{1,76}/g) ?? []).map((line) => [line]));
  narrator.paragraph(`Most watches are for rules that an operator could put under /dubbo/config.`);
  narrator.table(watchTable(groupConfigWatches(watches)));
}

function znodeTable(znodes: readonly Znode[]): string[][] {
  const shorten = (path: string): string => (urlDecode(path) ?? path).replace(/\?.*/, '?…');
  const rows = znodes.flatMap(({ path, owner }) => (owner === null ? [] : [[shorten(path), owner]]));
  return [['Ephemeral znode', 'Owner'], ...rows];
}

/** Replaces each process's watches under /dubbo/config by their number. */
function groupConfigWatches(watches: Snapshot['watches']): Map<string, string[]> {
  const group = (all: readonly string[]): string[] => {
    const others = all.filter((watch) => !watch.startsWith(`data ${CONFIG_PATH}`));
    return [...others, `data ${CONFIG_PATH}… (${all.length - others.length} znodes)`];
  };
  return new Map([...watches].map(([name, all]) => [name, group(all)]));
}
