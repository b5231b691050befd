/**
 * The etcd side of the successor benchmark. `h2load` generates the load, because etcd's gRPC protocol runs over HTTP/2.
 * All other requests go through etcd's JSON gateway.
 */
import { Buffer } from 'node:buffer';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EtcdUnderTest } from '#tests/peers/etcd.node.js';
import { h2loadBinary } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS, runProgram } from '#tests/processes/child-process.node.js';
import type { Load } from '../load/load-plan.js';
import { createScratchDir } from '../scratch-dir.node.js';
import type { LeaderFault } from '../servers/failover.node.js';

const KEY = '/bench/data';
/** 100 bytes, as in the ZooKeeper workloads. */
export const VALUE = 'zoowalk '.repeat(13).slice(0, 100);

/** etcd's default limit on operations per transaction. */
const MAX_KEYS_PER_TXN = 128;
/** The interval between write attempts. It does not wait for earlier attempts, because some never get a reply. */
const RETRY_MS = 10;

const textField = (number: number, text: string): Buffer =>
  Buffer.concat([Buffer.from([(number << 3) | 2, text.length]), Buffer.from(text)]);

/** The gRPC method and protobuf-encoded request that correspond to each ZooKeeper workload. */
const calls = {
  set: { method: 'Put', request: Buffer.concat([textField(1, KEY), textField(2, VALUE)]) },
  // Sets `serializable`, so the server answers from its local state.
  get: { method: 'Range', request: Buffer.concat([textField(1, KEY), Buffer.from([7 << 3, 1])]) },
  latest: { method: 'Range', request: textField(1, KEY) },
} as const;

export type EtcdWorkload = keyof typeof calls;

/** Keeps the data on the same disk as ZooKeeper's. */
export const startEtcd = (count?: number): Promise<EtcdUnderTest> =>
  EtcdUnderTest.start(count, createScratchDir('etcd'));

/**
 * Runs a load against etcd, with the clients spread over its members.
 * @returns operations per second
 * @throws {Error} (as a rejection) if a request fails
 */
export async function loadEtcd(
  { members }: EtcdUnderTest,
  workload: EtcdWorkload,
  { sessions, outstanding }: Load,
  warmUpMs: number,
  measuredMs: number,
): Promise<number> {
  const { method, request } = calls[workload];
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(request.length, 1);
  const file = join(createScratchDir('etcd'), workload);
  writeFileSync(file, Buffer.concat([prefix, request]));
  const targets = members.slice(0, sessions);
  const clients = String(Math.round(sessions / targets.length));
  const time = [`--duration=${measuredMs}ms`, `--warm-up-time=${warmUpMs}ms`];
  const headers = ['-H', 'content-type: application/grpc', '-H', 'te: trailers'];
  const throughputs = targets.map(async ({ clientPort }) => {
    const url = `http://127.0.0.1:${clientPort}/etcdserverpb.KV/${method}`;
    const args = ['-c', clients, '-m', String(outstanding), ...time, '-d', file, ...headers, url];
    const failedBefore = await countFailedCalls(clientPort);
    const { stdout, stderr } = await runProgram(h2loadBinary, args, {
      timeoutMs: warmUpMs + measuredMs + HANG_TIMEOUT_MS,
    });
    const [, perSecond] = /^finished in .*, ([\d.]+) req\/s/m.exec(stdout) ?? [];
    if (!perSecond || !stdout.includes(' 0 failed, 0 errored, 0 timeout')) throw new Error(`${stdout}\n${stderr}`);
    const failed = (await countFailedCalls(clientPort)) - failedBefore;
    // The calls in flight fail when h2load disconnects, and those of the previous load may be counted late.
    if (failed > 2 * Number(clients) * outstanding) throw new Error(`etcd failed ${failed} ${method} requests`);
    return Number(perSecond);
  });
  return (await Promise.all(throughputs)).reduce((sum, throughput) => sum + throughput, 0);
}

/** Writes `count` keys with 100-byte values. */
export async function fillEtcd({ members }: EtcdUnderTest, count: number): Promise<void> {
  const base64 = (text: string): string => Buffer.from(text).toString('base64');
  for (let first = 0; first < count; first += MAX_KEYS_PER_TXN) {
    const success = Array.from({ length: Math.min(MAX_KEYS_PER_TXN, count - first) }, (_, i) => ({
      requestPut: { key: base64(`/bench/keys/${first + i}`), value: base64(VALUE) },
    }));
    if (!(await tryKvRequest(members[0]?.clientPort, 'txn', { success })))
      throw new Error('etcd did not write all keys');
  }
}

/** @returns milliseconds from the leader's failure to the next acknowledged write */
export async function measureEtcdFailover(count: number, fault: LeaderFault): Promise<number> {
  const etcd = await startEtcd(count);
  const leader = await etcd.leader();
  const others = etcd.members.filter(({ name }) => name !== leader.name);
  const startMs = performance.now();
  const killed = leader.kill(fault === 'crash' ? 'SIGKILL' : 'SIGSTOP');
  const failoverMs = await new Promise<number>((resolve) => {
    let attempts = 0;
    const retryTimer = setInterval(async () => {
      const port = others[attempts++ % others.length]?.clientPort;
      if (!(await tryKvRequest(port, 'put', { key: 'YmVuY2g=', value: '' }))) return;
      clearInterval(retryTimer);
      resolve(performance.now() - startMs);
    }, RETRY_MS);
  });
  await killed;
  await etcd.stop();
  return failoverMs;
}

/** A failed gRPC call has HTTP status 200, so h2load counts it as a success. */
async function countFailedCalls(port: number): Promise<number> {
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const failures = [...metrics.matchAll(/^grpc_server_handled_total\{grpc_code="(?!OK).* (\S+)$/gm)];
  return failures.reduce((sum, [, count]) => sum + Number(count), 0);
}

const tryKvRequest = (port: number | undefined, method: string, request: unknown): Promise<boolean> =>
  fetch(`http://127.0.0.1:${port}/v3/kv/${method}`, { method: 'POST', body: JSON.stringify(request) }).then(
    async (response) => response.ok && (await response.text()) !== '',
    () => false,
  );
