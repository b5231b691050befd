/**
 * The table of workloads. Each defines the znodes it needs, the requests that each session sends, and its cleanup.
 *
 * To add a workload, add an entry to the table. `#` characters in a path are replaced with digits of the request's
 * sequence number, which makes paths distinct. Sessions are numbered from 0.
 */
import { Buffer } from 'node:buffer';
import type { ACL } from '#05-jute/records/data.js';
import {
  CreateRequest,
  DeleteRequest,
  ExistsRequest,
  GetChildrenRequest,
  GetDataRequest,
  SetDataRequest,
  SyncRequest,
} from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { headerOnlyTemplate, multiTemplate, type RequestTemplate, requestTemplate } from './load/request-ring.js';

export interface Workload {
  readonly name: string;
  readonly summary: string;
  /** Create requests for the znodes that the workload needs, parents first. Existing znodes are left unchanged. */
  nodes(): RequestTemplate[];
  /** The requests that one session repeats, in order. */
  requests(session: number): RequestTemplate[];
  /**
   * Requests that revert those with the same sequence number. They run afterward and are not measured. Without them,
   * each round would start with a larger tree than the previous one.
   */
  undo?(session: number): RequestTemplate[];
  /**
   * Requests that create what those with the same sequence number consume. They run beforehand and are not measured. A
   * seeded workload runs for a fixed number of requests instead of a fixed duration.
   */
  seed?(session: number): RequestTemplate[];
  /** Session churn: each client repeatedly opens a session and closes it. */
  readonly isChurn?: true;
  /** Its values are larger than the ceiling server's canned replies. */
  readonly isLarge?: true;
}

const DATA_NODES = 100;
const PARENTS = 100;
export const CHILDREN = 10;
export const MULTI_STEPS = 10;
/** The znode of the watch fan-out benchmark. */
export const WATCHED_PATH = '/bench-watched';
export const DATA: Buffer = Buffer.alloc(100, 'zoowalk ');
const LARGE_DATA = Buffer.alloc(100_000, 'zoowalk ');
const LARGE_PATHS = Array.from({ length: 10 }, (_, node) => `/bench/large/${node}`);
const OPEN_ACL: ACL[] = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];
const ANY_VERSION = -1;

const list: readonly Workload[] = [
  {
    name: 'ping',
    summary: 'ping, the cheapest request',
    nodes: () => [],
    requests: () => [headerOnlyTemplate(OpCode.ping, Xid.ping)],
  },
  {
    name: 'exists',
    summary: 'exists, round-robin over 100 nodes',
    nodes: dataNodes,
    requests: (session) =>
      dataPaths(session).map((path) => requestTemplate(OpCode.exists, ExistsRequest, { path, watch: false })),
  },
  {
    name: 'get',
    summary: 'getData, round-robin over 100 nodes of 100 B',
    nodes: dataNodes,
    requests: (session) => dataPaths(session).map(getData),
  },
  {
    name: 'latest',
    summary: 'sync and getData in alternation, so that no read is stale',
    nodes: dataNodes,
    requests: (session) => dataPaths(session).flatMap((path) => [sync(path), getData(path)]),
  },
  {
    name: 'children',
    summary: 'getChildren on a node with 10 children',
    nodes: () => [
      create('/bench'),
      create('/bench/parent'),
      ...paddedNumbers(CHILDREN).map((child) => create(`/bench/parent/${child}`)),
    ],
    requests: () => [requestTemplate(OpCode.getChildren, GetChildrenRequest, { path: '/bench/parent', watch: false })],
  },
  {
    name: 'set',
    summary: 'unconditional setData of 100 B, round-robin over 100 nodes',
    nodes: dataNodes,
    requests: (session) => dataPaths(session).map((path) => setData(path)),
  },
  {
    name: 'create',
    summary: 'create persistent nodes of 100 B under 100 parents',
    nodes: createParents,
    requests: (session) => [create(newNodePath(session), DATA)],
    undo: (session) => [remove(newNodePath(session))],
  },
  {
    name: 'delete',
    summary: 'delete pre-created persistent nodes of 100 B under 100 parents',
    nodes: createParents,
    seed: (session) => [create(newNodePath(session), DATA)],
    requests: (session) => [remove(newNodePath(session))],
  },
  {
    name: 'multi',
    summary: `multi with ${MULTI_STEPS} creates of nodes of 100 B under 100 parents`,
    nodes: createParents,
    requests: (session) => [
      multiTemplate(multiPaths(session).map((path) => ({ type: OpCode.create, record: createRecord(path, DATA) }))),
    ],
    undo: (session) => [
      multiTemplate(
        multiPaths(session).map((path) => ({ type: OpCode.delete, record: { path, version: ANY_VERSION } })),
      ),
    ],
  },
  {
    name: 'mixed',
    summary: '90% getData and 10% setData, round-robin over 100 nodes of 100 B',
    nodes: dataNodes,
    requests: (session) => dataPaths(session).map((path, i) => (i % 10 === 9 ? setData(path) : getData(path))),
  },
  {
    name: 'get-large',
    summary: 'getData, round-robin over 10 nodes of 100 KB',
    nodes: largeNodes,
    requests: () => LARGE_PATHS.map(getData),
    isLarge: true,
  },
  {
    name: 'set-large',
    summary: 'unconditional setData of 100 KB, round-robin over 10 nodes',
    nodes: largeNodes,
    requests: () => LARGE_PATHS.map((path) => setData(path, LARGE_DATA)),
    isLarge: true,
  },
  {
    name: 'churn',
    summary: 'repeatedly connect, open a session and close it',
    nodes: () => [],
    requests: () => [],
    isChurn: true,
  },
];

export const workloads: ReadonlyMap<string, Workload> = new Map(list.map((workload) => [workload.name, workload]));

function dataNodes(): RequestTemplate[] {
  return [
    create('/bench'),
    create('/bench/data'),
    ...paddedNumbers(DATA_NODES).map((node) => create(`/bench/data/${node}`, DATA)),
  ];
}

function largeNodes(): RequestTemplate[] {
  return [create('/bench'), create('/bench/large'), ...LARGE_PATHS.map((path) => create(path, LARGE_DATA))];
}

function createParents(): RequestTemplate[] {
  return [
    create('/bench'),
    create('/bench/create'),
    ...paddedNumbers(PARENTS).map((parent) => create(`/bench/create/${parent}`)),
  ];
}

/** Each session starts at a different node. */
function dataPaths(session: number): string[] {
  return paddedNumbers(DATA_NODES).map((_, i, all) => `/bench/data/${all[(i + 7 * session) % DATA_NODES]}`);
}

/** The parent's name is the last two digits of the child's sequence number, so parents are used round-robin. */
function newNodePath(session: number): string {
  return `/bench/create/##/${session}-########`;
}

/** The suffix keeps these paths distinct from those of the `create` workload. */
function multiPaths(session: number): string[] {
  return Array.from({ length: MULTI_STEPS }, (_, step) => `/bench/create/##/${session}-########-${step}`);
}

export function create(path: string, data: Buffer = Buffer.alloc(0)): RequestTemplate {
  return requestTemplate(OpCode.create, CreateRequest, createRecord(path, data));
}

const createRecord = (path: string, data: Buffer): CreateRequest => ({
  path,
  data,
  acl: OPEN_ACL,
  flags: CreateMode.persistent,
});

function remove(path: string): RequestTemplate {
  return requestTemplate(OpCode.delete, DeleteRequest, { path, version: ANY_VERSION });
}

function getData(path: string): RequestTemplate {
  return requestTemplate(OpCode.getData, GetDataRequest, { path, watch: false });
}

function sync(path: string): RequestTemplate {
  return requestTemplate(OpCode.sync, SyncRequest, { path });
}

export function setData(path: string, data: Buffer = DATA): RequestTemplate {
  return requestTemplate(OpCode.setData, SetDataRequest, { path, data, version: ANY_VERSION });
}

/** Returns `00`, `01`, and so on. */
function paddedNumbers(count: number): string[] {
  return Array.from({ length: count }, (_, i) => String(i).padStart(2, '0'));
}
