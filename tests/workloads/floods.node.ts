/** For every operation, its largest request and a flood of requests, as a client without special rights can send them. */
import { Buffer } from 'node:buffer';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { ACL } from '#05-jute/records/data.js';
import { RequestHeader } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { type OperationName, operations, type RequestOf } from '#tests/clients/operations.js';
import { framed } from '#tests/clients/raw-connection.node.js';
import type { RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, OPEN_ACL, setDataRequest } from '#tests/clients/requests.js';

/** The default `jute.maxbuffer`, less room for the header and the fields of a fixed size. */
export const LARGEST_BYTES = 0xf_ffff - 200;
export const SMALL_BYTES = 40;

export interface Flood<N extends OperationName> {
  /** Builds a request whose variable parts take `bytes`. */
  request(bytes: number, random: SeededRandom): RequestOf<N>;
  /** The error code in the reply to the largest request. Default: OK. */
  readonly error?: ErrorCode;
  /** Gives a session the state that makes its requests expensive. */
  prepare?(session: RawSession, random: SeededRandom): Promise<void>;
  /** How many requests of a megabyte a flood needs to exceed a heap of `HEAP_MIB`, if the server keeps something of each. */
  readonly largeCount?: number;
  /** Whether small requests are so expensive that a few megabytes of them are minutes of work. */
  readonly isSlow?: boolean;
}

export const HEAP_MIB = 96;

/** Creates the znodes that the requests refer to. */
export async function createFloodedNodes(session: RawSession): Promise<void> {
  await createNode(session, '/data', { data: Buffer.alloc(LARGEST_BYTES) });
  await createNode(session, '/acl', { acl: aclOf(LARGEST_BYTES / 20) });
  for (const path of ['/e', '/m', '/w', '/set-acl', '/set-data', '/wide']) await createNode(session, path);
  await createChildren(session, '/wide/', 3000, CreateMode.persistent);
  // The longest list that replies copy instead of sharing it.
  await createChildren(session, '/w/'.padEnd(36, 'w'), 100, CreateMode.persistent);
}

/** Encodes a request with its header and length prefix. */
export function frameOf<N extends OperationName>(name: N, request: RequestOf<N>): Buffer {
  const archive = new BinaryOutputArchive();
  RequestHeader.write(archive, { xid: 1, type: operations[name].code });
  operations[name].request?.write(archive, request as never);
  return framed(archive.bytes());
}

async function createChildren(session: RawSession, prefix: string, count: number, flags: number): Promise<void> {
  const step = (i: number): MultiStep => ({ type: OpCode.create, record: createRequest(prefix + i, { flags }) });
  const results = await session.ok(
    'multi',
    Array.from({ length: count }, (_, i) => step(i)),
  );
  if (results.some(({ type }) => type === OpCode.error)) throw new Error(`cannot create ${prefix}*`);
}

/** Almost fills the limits on a connection's identities. */
async function addIdentities(session: RawSession): Promise<void> {
  const names = Array.from({ length: 60 }, (_, i) => String(i).padEnd(1000, 'u'));
  for (const name of names) session.send('auth', { type: 0, scheme: 'digest', auth: Buffer.from(`${name}:password`) });
  for (const _ of names) await session.reply();
}

const nameOf = (random: SeededRandom): string =>
  random
    .integer(36 ** 6)
    .toString(36)
    .padStart(6, '0');

/** A path that does not exist: either one long name, or as many levels as fit. */
const pathOf = (bytes: number, random: SeededRandom): string =>
  `/${nameOf(random)}${Buffer.alloc(bytes - 8, random.pick(['x', '/x'])).toString('latin1')}x`;

const listOf = <T>(bytes: number, itemBytes: number, item: (index: number) => T): T[] =>
  Array.from({ length: Math.max(1, Math.floor(bytes / itemBytes)) }, (_, index) => item(index));

const aclOf = (bytes: number): ACL[] => [
  ...OPEN_ACL,
  ...listOf(bytes, 58, (i) => ({ perms: 1, id: { scheme: 'digest', id: `${i}:`.padEnd(40, 'x') } })),
];

const pathsOf = (bytes: number, random: SeededRandom): string[] => listOf(bytes, 11, () => `/${nameOf(random)}`);

const creation = (flags: number) => (bytes: number, random: SeededRandom) =>
  createRequest(`/e/${nameOf(random)}`, { data: Buffer.alloc(bytes), flags });

/** The largest request has the longest path, and the small ones ask for the largest reply. */
const read = (path: string) => ({
  request: (bytes: number, random: SeededRandom) => ({
    path: bytes === SMALL_BYTES ? path : pathOf(bytes, random),
    watch: true,
  }),
  error: ErrorCode.NoNode,
});

const versioned = (bytes: number, random: SeededRandom) => ({ path: pathOf(bytes, random), version: -1 });
const watchOf = (bytes: number, random: SeededRandom) => ({ path: pathOf(bytes, random), type: 3 });
const NO_WATCHES = { relativeZxid: NO_ZXID, dataWatches: [], existWatches: [], childWatches: [] };

export const floods: { readonly [N in OperationName]: Flood<N> } = {
  create: { request: creation(CreateMode.ephemeral) },
  create2: { request: creation(CreateMode.ephemeralSequential) },
  createContainer: { request: creation(CreateMode.container) },
  createTTL: { request: (bytes, random) => ({ ...creation(CreateMode.persistentWithTtl)(bytes, random), ttl: 1 }) },
  delete: { request: versioned, error: ErrorCode.NoNode },
  check: { request: versioned, error: ErrorCode.Unimplemented },
  setData: { request: (bytes) => setDataRequest('/set-data', 'x'.repeat(bytes)) },
  setACL: { request: (bytes) => ({ path: '/set-acl', acl: aclOf(bytes), version: -1 }) },
  // Every step causes an audit record that names all identities.
  multi: {
    request: (bytes) =>
      listOf(bytes, 103, () => ({ type: OpCode.setData, record: setDataRequest('/m', 'x'.repeat(80)) })),
    prepare: addIdentities,
  },
  reconfig: {
    request: (bytes) => ({
      joiningServers: null,
      leavingServers: '9'.padEnd(bytes - 1, ',9'),
      newMembers: null,
      curConfigId: -1n,
    }),
    error: ErrorCode.ReconfigDisabled,
  },
  exists: read('/data'),
  getData: read('/data'),
  getACL: read('/acl'),
  getChildren: read('/wide'),
  getChildren2: read('/wide'),
  getAllChildrenNumber: read('/'),
  getEphemerals: {
    request: (bytes, random) => ({ prefixPath: bytes === SMALL_BYTES ? '/x' : pathOf(bytes, random) }),
    prepare: (session, random) => createChildren(session, `/e/${nameOf(random)}`, 10_000, CreateMode.ephemeral),
    isSlow: true,
  },
  multiRead: {
    request: (bytes) => listOf(bytes, 16, () => ({ type: OpCode.getChildren, record: { path: '/w', watch: false } })),
    error: ErrorCode.MarshallingError,
  },
  sync: { request: (bytes, random) => ({ path: pathOf(bytes, random) }) },
  addWatch: {
    request: (bytes, random) => ({ path: pathOf(bytes, random), mode: random.integer(2) }),
    largeCount: HEAP_MIB + 8,
  },
  checkWatches: { request: watchOf, error: ErrorCode.NoWatcher },
  removeWatches: { request: watchOf, error: ErrorCode.NoWatcher },
  setWatches: { request: (bytes, random) => ({ ...NO_WATCHES, existWatches: pathsOf(bytes, random) }) },
  setWatches2: {
    request: (bytes, random) => ({
      ...NO_WATCHES,
      persistentWatches: pathsOf(bytes / 2, random),
      persistentRecursiveWatches: pathsOf(bytes / 2, random),
    }),
  },
  auth: {
    request: (bytes, random) => ({
      type: 0,
      scheme: 'digest',
      auth: Buffer.from(`${nameOf(random)}:`.padEnd(bytes, 'x')),
    }),
  },
  sasl: { request: (bytes) => ({ token: Buffer.alloc(bytes, 'x') }) },
  whoAmI: { request: () => null, prepare: addIdentities },
  ping: { request: () => null },
  closeSession: {
    request: () => null,
    prepare: (session, random) => createChildren(session, `/e/${nameOf(random)}`, 500, CreateMode.ephemeral),
  },
};
