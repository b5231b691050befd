/** Checks the chapter, its facts and our model against the run of `npm run dubbo`. Only one test changes the registry. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { categoryPath, urlDecode, urlEncode } from '#24-kafka-and-dubbo/dubbo/service-url.js';
import { Deployment, type Znode } from '#tests/case-studies/deployment.node.js';
import { agreedWatchCount, socketAddresses } from '#tests/case-studies/deployment-checks.node.js';
import { type DubboRun, PROVIDERS_PATH, runDubboStory, SERVICE_PATH } from '#tests/case-studies/dubbo-story.node.js';
import { Narrator } from '#tests/case-studies/narrator.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { isLinux } from '#tests/harness/platform.node.js';
import { proves } from '#tests/harness/proves.js';
import { peers } from '#tests/peers/peers.node.js';

const TEXT = chapterText('24-kafka-and-dubbo');
const LISTS = ['configurators', 'providers', 'routers'].map((category) => `${SERVICE_PATH}/${category}`);

let deployment: Deployment;
let run: DubboRun;
let output = '';

const ephemerals = (znodes: readonly Znode[]): Znode[] => znodes.filter(({ owner }) => owner !== null);
const maskPorts = (text: string): string => text.replace(/:\d{5}/g, ':PORT');

describeWithPeers([peers.dubbo], 'Dubbo on a Zoowalk ensemble', () => {
  beforeAll(async () => {
    deployment = await Deployment.start('dubbo');
    run = await runDubboStory(deployment, new Narrator((text) => (output += `${text}\n`)));
  });
  afterAll(() => deployment?.[Symbol.asyncDispose]());

  test('the chapter quotes the output, which fits 80 columns', () => {
    const quoted = TEXT.fenceAfter('as an instance of its application:');
    expect(maskPorts(output)).toContain(maskPorts(`\n\n${quoted.map((line) => `  ${line}\n`).join('')}\n`));
    expect(TEXT.prose).toContain(`a consumer with Dubbo ${peers.dubbo.version?.()}.`);
    expect(TEXT.prose).toContain(`takes about ${/has (\d+) bytes/.exec(output)?.[1]} bytes`);
    expect(output).not.toMatch(/.{81}/);
  });

  test('our model gives each URL the same znode', () => {
    proves('KD-07');
    const registered = ephemerals(run.before.znodes).filter(({ path }) => path.startsWith('/dubbo/'));
    expect(registered.map(({ owner }) => owner)).toEqual(['alice', 'w1', 'w2']);
    for (const { path, owner } of registered) {
      const url = urlDecode(path.slice(path.lastIndexOf('/') + 1)) ?? '';
      expect(`${categoryPath('/dubbo', url, owner === 'alice' ? 'consumers' : 'providers')}/${urlEncode(url)}`).toBe(
        path,
      );
    }
  });

  test('the consumer watches three lists, and creates the one that no provider has', () => {
    proves('KD-08');
    const watches = run.before.watches.get('alice')?.filter((watch) => watch.includes(` ${SERVICE_PATH}`));
    expect(watches).toEqual(LISTS.map((path) => `children ${path}`));
    const steps = run.consumer.tap.exchanges.flatMap(({ steps, hasSucceeded }) => (hasSucceeded ? steps : []));
    expect(steps).toContainEqual(expect.objectContaining({ op: 'create', path: `${SERVICE_PATH}/routers` }));
  });

  test('each provider also registers as an instance of its application', () => {
    proves('KD-15');
    const instances = ephemerals(run.before.znodes).filter(({ path }) => path.startsWith('/services/'));
    expect(instances.map(({ path }) => maskPorts(path))).toEqual([
      '/services/payout/w1:PORT',
      '/services/payout/w2:PORT',
    ]);
    expect(run.before.znodes).toContainEqual({ path: '/dubbo/mapping/shop.Payout', data: 'payout', owner: null });
    expect(run.after.watches.get('alice')).toContain('recursive /services/payout');
  });

  test('a killed provider stays listed until its sessions expire, and no call fails', () => {
    const prose = output.replace(/\s+/g, ' ');
    const calls = [...prose.matchAll(/alice makes 10 calls: (.*?)\./g)].map(([, outcomes]) => outcomes);
    expect(calls).toEqual(['5 answered by w1, 5 answered by w2', '10 answered by w2', '10 answered by w2']);
    expect(prose).toContain('w1 still has 2 znodes, and alice has received 0 notifications.');
    expect(ephemerals(run.after.znodes).map(({ owner }) => owner)).toEqual(['alice', 'w2', 'w2']);
    expect(TEXT.prose).toContain(`takes ${/expire in about (\d+) s/.exec(prose)?.[1]} seconds by default`);
  });

  test.runIf(isLinux)('every socket is on loopback', () => {
    expect(socketAddresses(deployment)).toEqual(['127.0.0.1']);
  });

  test("the consumer's watches, deleted registrations, and new sessions", async () => {
    proves('KD-09', 'KD-16');
    await countWatches();
    const url = await deleteRegistrations();
    await renewSessions(url);
  });
});

async function countWatches(): Promise<void> {
  const { tap } = run.consumer;
  const [, total = 0, rules] = /has (\d+) watches, of which (\d+) are/.exec(TEXT.prose)?.map(Number) ?? [];
  // Curator sets some of them in the background.
  await deployment.until(`alice has the ${total} watches that the chapter states`, () => tap.watches.length >= total);
  await agreedWatchCount(deployment);
  expect(tap.watches).toHaveLength(total);
  expect(tap.watches.filter((watch) => watch.includes(' /dubbo/config/')).length).toBe(rules);
}

/** @returns the path of the provider's URL */
async function deleteRegistrations(): Promise<string> {
  const { survivor, consumer } = run;
  const paths = run.after.znodes.flatMap(({ path, owner }) => (owner === survivor.name ? path : []));
  expect(survivor.tap.watches.filter((watch) => /\/providers|\/services/.test(watch))).toEqual([]);
  for (const path of paths) await deployment.client.delete(path);
  await deployment.until('alice forbids calls', async () => (await deployment.ask(consumer, '1')) === '1 forbidden');
  expect(ephemerals(await deployment.readTree()).map(({ owner }) => owner)).toEqual(['alice']);
  return paths.find((path) => path.startsWith(PROVIDERS_PATH)) ?? '';
}

async function renewSessions(urlPath: string): Promise<void> {
  const { survivor, consumer } = run;
  // This znode stands for one that the provider's previous session still owns.
  await deployment.client.create(urlPath, '', { mode: CreateMode.ephemeral });
  const [providerCount, consumerCount] = [survivor.tap.exchanges.length, consumer.tap.exchanges.length];
  await Promise.all([deployment.expireSessions(survivor), deployment.expireSessions(consumer)]);
  const urlRequests = (): string[] =>
    survivor.tap.exchanges
      .slice(providerCount)
      .flatMap(({ steps: [step], isWrite, hasSucceeded }) =>
        isWrite && step?.path === urlPath ? `${step.op} ${hasSucceeded ? 'succeeds' : 'fails'}` : [],
      );
  await deployment.until('both have registered again', async () => {
    const owners = ephemerals(await deployment.readTree()).map(({ owner }) => owner);
    return String(owners) === 'alice,w2,w2' && urlRequests().includes('create succeeds');
  });
  expect(urlRequests().slice(0, 3)).toEqual(['create fails', 'delete succeeds', 'create succeeds']);
  await deployment.until('alice has read all lists again', () =>
    LISTS.every((path) => consumer.tap.watches.includes(`children ${path}`)),
  );
  // Our consumer needs 15.
  expect(consumer.tap.exchanges.length - consumerCount).toBeGreaterThan(15);
  await deployment.until('w2 gets calls', async () => (await deployment.ask(consumer, '1')) === '1 answered by w2');
}
