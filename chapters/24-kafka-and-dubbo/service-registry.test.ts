import { expect, test } from 'vitest';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { type Category, urlDecode, urlEncode } from '#24-kafka-and-dubbo/dubbo/service-url.js';
import { ServiceRegistry } from '#24-kafka-and-dubbo/service-registry.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { proves } from '#tests/harness/proves.js';

const SESSION_TIMEOUT_MS = 4000;

const providerAt = (machine: string): string =>
  `dubbo://${machine}:20880/shop.Payout?application=payout&methods=pay,undo`;

class Shop {
  readonly zoo = new SimulatedServer({ seed: 7, config: { tickTimeMs: 1000 } });

  static async start(): Promise<Shop> {
    const shop = new Shop();
    await shop.zoo.settle(shop.zoo.start());
    return shop;
  }

  open(machine: string): Promise<ServiceRegistry> {
    return this.zoo.settle(
      ServiceRegistry.open(() => this.zoo.connect(machine, { sessionTimeoutMs: SESSION_TIMEOUT_MS })),
    );
  }

  async provide(machine: string): Promise<ServiceRegistry> {
    const registry = await this.open(machine);
    await this.zoo.settle(registry.provide(providerAt(machine)));
    return registry;
  }

  /** @returns a live map of the consumer's latest list in each category */
  async consume(machine = 'alice'): Promise<Map<Category, readonly string[]>> {
    const lists = new Map<Category, readonly string[]>();
    const registry = await this.open(machine);
    const url = `consumer://${machine}/shop.Payout?application=shop`;
    await this.zoo.settle(registry.consume(url, (category, urls) => lists.set(category, [...urls].sort())));
    return lists;
  }
}

test('a consumer finds the providers and is notified when they join or leave', async () => {
  const shop = await Shop.start();
  await shop.provide('w1');
  const lists = await shop.consume();
  expect(Object.fromEntries(lists)).toEqual({ providers: [providerAt('w1')], configurators: [], routers: [] });
  const w2 = await shop.provide('w2');
  await shop.zoo.simulation.runFor(100);
  expect(lists.get('providers')).toEqual([providerAt('w1'), providerAt('w2')]);
  await shop.zoo.settle(w2.close());
  await shop.zoo.simulation.runFor(100);
  expect(lists.get('providers')).toEqual([providerAt('w1')]);
});

test("the znode layout matches Dubbo's", async () => {
  const shop = await Shop.start();
  await shop.provide('w1');
  await shop.consume();
  const paths = shop.zoo
    .nodes()
    .map(({ path }) => path)
    .filter((path) => path.startsWith('/dubbo/'));
  expect(paths.sort()).toEqual([
    '/dubbo/shop.Payout',
    '/dubbo/shop.Payout/configurators',
    '/dubbo/shop.Payout/consumers',
    '/dubbo/shop.Payout/consumers/consumer%3A%2F%2Falice%2Fshop.Payout%3Fapplication%3Dshop',
    '/dubbo/shop.Payout/providers',
    '/dubbo/shop.Payout/providers/dubbo%3A%2F%2Fw1%3A20880%2Fshop.Payout%3Fapplication%3Dpayout%26methods%3Dpay%2Cundo',
    '/dubbo/shop.Payout/routers',
  ]);
});

test('a crashed provider leaves the list, and a paused one returns', async () => {
  const shop = await Shop.start();
  const { simulation } = shop.zoo;
  for (const name of ['w1', 'w2', 'w3']) await shop.provide(name);
  const lists = await shop.consume();
  simulation.machine('w1').crash();
  simulation.machine('w2').freeze(3 * SESSION_TIMEOUT_MS);
  await simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(lists.get('providers')).toEqual([providerAt('w3')]);
  await simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(lists.get('providers')).toEqual([providerAt('w2'), providerAt('w3')]);
});

test('a consumer that loses its session keeps its list and then resubscribes', async () => {
  const shop = await Shop.start();
  const { simulation } = shop.zoo;
  await shop.provide('w1');
  const lists = await shop.consume();
  simulation.machine('alice').freeze(3 * SESSION_TIMEOUT_MS);
  await shop.provide('w2');
  await simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(lists.get('providers')).toEqual([providerAt('w1')]);
  await simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(lists.get('providers')).toEqual([providerAt('w1'), providerAt('w2')]);
});

test("node names use Java's URL encoding, and undecodable names are ignored", async () => {
  proves('KD-07');
  const text = "empty://a b/shop.Payout?note=(it's!)~*-_.é+%";
  expect(urlEncode(text)).toBe('empty%3A%2F%2Fa+b%2Fshop.Payout%3Fnote%3D%28it%27s%21%29%7E*-_.%C3%A9%2B%25');
  expect(urlDecode(urlEncode(text))).toBe(text);
  const shop = await Shop.start();
  await shop.provide('w1');
  const admin = await shop.zoo.settle(shop.zoo.connect('admin'));
  await shop.zoo.settle(admin.create('/dubbo/shop.Payout/providers/100%'));
  expect((await shop.consume()).get('providers')).toEqual([providerAt('w1')]);
});

test('an invalid service URL is rejected', async () => {
  const registry = await (await Shop.start()).open('w1');
  await expect(registry.provide('w1:20880')).rejects.toThrow(InvalidArgumentError);
  await expect(registry.provide('dubbo://w1:20880')).rejects.toThrow('such as dubbo://host:20880/shop.Payout');
});
