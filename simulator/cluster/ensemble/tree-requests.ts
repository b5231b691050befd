/** Random requests that reshape a small subtree with every kind of node. Many of them fail, and are meant to. */
import type { ACL } from '#05-jute/records/data.js';
import { OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { CreateNodeOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

/** Only a multi sets these, and it sets both. */
export const TWINS = ['/left', '/right'] as const;

const PATHS = ['/a', '/a/b', '/a/b/c', '/d', '/e'];
const MAX_TTL_MS = 300;
const ACL_COUNT = 20;

interface Target {
  readonly zooKeeper: ZooKeeper;
  readonly path: string;
  /** A value that no other request has. */
  readonly data: string;
  readonly random: SeededRandom;
}

type TreeRequest = (target: Target) => Promise<unknown>;

const MODES = [CreateMode.persistent, CreateMode.ephemeral, CreateMode.container, CreateMode.persistentWithTtl];

const randomAcl = (random: SeededRandom): ACL[] => [
  ...OPEN_ACL_UNSAFE,
  { perms: 1, id: { scheme: 'ip', id: `10.0.0.${random.integer(ACL_COUNT)}` } },
];

function createOptions(random: SeededRandom): CreateNodeOptions {
  const mode = random.pick(MODES);
  const ttlMs = 1 + random.integer(MAX_TTL_MS);
  return { mode, acl: randomAcl(random), ...(mode === CreateMode.persistentWithTtl && { ttlMs }) };
}

const create: TreeRequest = ({ zooKeeper, path, data, random }) => zooKeeper.create(path, data, createOptions(random));

const OTHER_REQUESTS: readonly TreeRequest[] = [
  ({ zooKeeper, path }) => zooKeeper.delete(path),
  ({ zooKeeper, path, data, random }) =>
    zooKeeper.multi([
      { op: 'delete', path },
      { op: 'create', path, data, ...createOptions(random) },
    ]),
  ({ zooKeeper, path, data }) => zooKeeper.setData(path, data),
  ({ zooKeeper, path, random }) => zooKeeper.setACL(path, randomAcl(random)),
  ({ zooKeeper, data }) => zooKeeper.multi(TWINS.map((path) => ({ op: 'setData', path, data }))),
  ({ zooKeeper, path }) => zooKeeper.getData(path, { watch: () => {} }),
  ({ zooKeeper, path, random }) => zooKeeper.getChildren(random.pick(['/', path]), { watch: () => {} }),
];

/** Each client keeps to a few kinds of request, so that two of one kind often meet on a node. */
export function createTreeRequests(random: SeededRandom): (zooKeeper: ZooKeeper, data: string) => Promise<unknown> {
  const requests = [create, ...OTHER_REQUESTS.filter(() => random.withProbability(1 / 2))];
  return (zooKeeper, data) => random.pick(requests)({ zooKeeper, path: random.pick(PATHS), data, random });
}
