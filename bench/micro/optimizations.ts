/**
 * Microbenchmarks that compare each optimization with its straightforward equivalent. An optimization that is not
 * clearly faster should be removed.
 */
import { Buffer } from 'node:buffer';
import type { DataNode } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { PathMap } from '#01-data-model/path-map.js';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { Stat } from '#05-jute/records/data.js';
import { CreateRequest } from '#05-jute/records/proto.js';
import { OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { readCreateRequest } from '#06-network-protocol/znode/create-request.js';
import { StatCache } from '#12-request-processors/replies/stat-cache.js';
import type { MicroBenchmark } from './serialization.js';

const NODES = 100_000;
const CREATE: CreateRequest = {
  path: '/locks/orders/lock-0000000042',
  data: Buffer.alloc(100),
  acl: [...OPEN_ACL_UNSAFE],
  flags: 3,
};

export const optimizations: readonly MicroBenchmark[] = [
  insertDeleteBenchmark('PathMap', new PathMap<object>()),
  insertDeleteBenchmark('Map', new Map<string, object>()),
  readBenchmark('readCreateRequest', readCreateRequest),
  readBenchmark('CreateRequest.read', CreateRequest.read),
  statBenchmark('StatCache', (tree) => {
    const cache = new StatCache(tree);
    return (reply, node) => cache.write(reply, node);
  }),
  statBenchmark('Stat.write', (tree) => (reply, node) => Stat.write(reply, tree.stat(node))),
];

/**
 * Repeatedly inserts and deletes one path, like a lock node. A `Map` keeps a tombstone per deletion and scans them all.
 */
function insertDeleteBenchmark(label: string, nodes: PathMap<object> | Map<string, object>): MicroBenchmark {
  const node = {};
  for (let number = 0; number < NODES; number++) nodes.set(`/services/orders/instance-${number}`, node);
  const path = '/locks/orders';
  const run = () => {
    if (!nodes.has(path)) nodes.set(path, node);
    return nodes.delete(path);
  };
  return { name: `insert/delete, ${NODES} nodes: ${label}`, run };
}

function readBenchmark(label: string, read: (archive: BinaryInputArchive) => unknown): MicroBenchmark {
  const written = new BinaryOutputArchive();
  CreateRequest.write(written, CREATE);
  const bytes = Buffer.from(written.bytes());
  const archive = new BinaryInputArchive(bytes);
  const run = () => {
    archive.reset(bytes, 0, bytes.length);
    return read(archive);
  };
  return { name: `decode create: ${label}`, run };
}

function statBenchmark(
  label: string,
  createWriter: (tree: DataTree) => (reply: BinaryOutputArchive, node: DataNode) => void,
): MicroBenchmark {
  const tree = DataTree.fresh({ extendedTypes: false });
  const node = tree.require('/zookeeper');
  const write = createWriter(tree);
  const reply = new BinaryOutputArchive();
  const run = () => {
    reply.reset();
    write(reply, node);
    return reply.position;
  };
  return { name: `encode a stat: ${label}`, run };
}
