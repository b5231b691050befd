/**
 * Runs a client workload in a closed loop: `client-driver NAME PORT`. Each line of input is a duration in milliseconds,
 * which it answers with a `Measurement`, or `stop`.
 */
import { createInterface } from 'node:readline';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type ClientWorkloadName, clientWorkloads, type Operation } from './client-workloads.js';
import { Stopwatch } from './measurement.js';

const [name, port] = process.argv.slice(2);
const clients: ZooKeeper[] = [];

async function openClient(): Promise<ZooKeeper> {
  const client = await connect(`127.0.0.1:${port}`);
  clients.push(client);
  return client;
}

async function runFor(operations: readonly Operation[], limitMs: number): Promise<string> {
  const stopwatch = new Stopwatch();
  const startMs = performance.now();
  const loop = async (operation: Operation): Promise<void> => {
    for (let beforeMs = startMs; beforeMs < startMs + limitMs;) {
      await operation();
      const nowMs = performance.now();
      stopwatch.record(nowMs - beforeMs);
      beforeMs = nowMs;
    }
  };
  await Promise.all(operations.map(loop));
  return JSON.stringify(stopwatch.toMeasurement(performance.now() - startMs));
}

const root = await (await openClient()).create(`/bench-${process.pid}`);
const operations = await clientWorkloads[name as ClientWorkloadName](openClient, root);
for await (const line of createInterface(process.stdin)) {
  if (line === 'stop') break;
  console.log(await runFor(operations, Number(line)));
}
await Promise.allSettled(clients.map((client) => client.close()));
process.stdout.write('stopped\n', () => process.exit(0));
