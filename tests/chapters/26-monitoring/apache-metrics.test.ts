/** Runs one workload on Apache's server and ours, and compares the names and values of their metrics. */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { connectRaw } from '#tests/clients/raw-connection.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, deleteNode, setData, setDataRequest } from '#tests/clients/requests.js';
import { siteText } from '#tests/harness/chapter-text.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

type Values = ReadonlyMap<string, number>;

const CONFIG = { '4lw.commands.whitelist': '*', 'admin.enableServer': 'false', enforceQuota: 'true' };

/** The second column of the manual's table of empty panels. */
const DOCUMENTED_AS_MISSING = (/\| Panels \|.*?\n\n/s.exec(siteText('operations/monitoring.md').source)?.[0] ?? '')
  .split('\n')
  .flatMap((row) => row.split('|')[2]?.match(/(?<=`)[\w*]+(?=`)/g) ?? [])
  .map((name) => new RegExp(`^((avg|min|max|cnt|sum|p\\d+)_)?${name.replaceAll('*', '.*')}(_count|_sum)?$`));

/** Values that depend on time, on the process, on the number of scrapes, or on how writes are batched. */
const VARIABLE =
  /time|^(?!cnt_).*latency(_sum)?$|^process_|descriptor|^packets_|^bytes_received|batch_size|version|server_state/;

async function runWorkload(port: number): Promise<void> {
  const probe = createConnection(port, '127.0.0.1');
  await once(probe, 'connect');
  using session = await openSession(port);
  // HAProxy ends a TCP health check with a reset.
  probe.resetAndDestroy();
  for (const path of ['/app', '/app/a', '/app/b', '/apple', '/q"u\\ote', '/zookeeper/quota/app'])
    await createNode(session, path, { data: '12345' });
  await createNode(session, '/zookeeper/quota/app/zookeeper_limits', {
    data: 'count=-1,bytes=100=;byteHardLimit=-1;countHardLimit=3',
  });
  await createNode(session, '/zookeeper/quota/app/zookeeper_stats', { data: 'count=3,bytes=15' });
  await session.call('create', createRequest('/app/over-quota'));
  for (const path of ['/', '/app', '/apple', '/app/a', '/missing']) {
    for (const read of ['exists', 'getData', 'getChildren', 'getChildren2'] as const)
      await session.call(read, { path, watch: true });
    await session.call('getACL', { path });
    await session.call('multiRead', [{ type: OpCode.getData, record: { path, watch: false } }]);
  }
  await setData(session, '/app/a', 'longer data');
  await session.ok('multi', [{ type: OpCode.setData, record: setDataRequest('/apple', 'x') }]);
  await deleteNode(session, '/app/b');
  await createNode(session, '/ephemeral', { flags: 1 });
  await session.ok('closeSession', null);
  await session.connection.receiveRemaining();
  await sendFourLetterWord(port, 'ruok');
  // Only these two connections are dropped: one with a session, and one that never sent anything.
  for (const connection of [(await openSession(port, { timeoutMs: 40_000 })).connection, await connectRaw(port)]) {
    connection.end();
    await connection.receiveRemaining();
  }
}

/** Parses `mntr` or Prometheus text, without the quantiles of the latter. */
function parse(text: string): Values {
  const samples = [...text.matchAll(/^(?:zk_)?([^#\s]+)\s(.*)$/gm)].filter(([line]) => !line.includes('quantile='));
  return new Map(samples.map(([, name = '', value]) => [name.replace(',}', '}'), Number(value)]));
}

function differences(apache: Values, ours: Values): string[] {
  return [...apache].flatMap(([name, value]) => {
    const isListed = DOCUMENTED_AS_MISSING.some((pattern) => pattern.test(name.replace(/\{.*/, '')));
    if (isListed) return ours.has(name) ? [`${name} is not missing`] : [];
    const isEqual = VARIABLE.test(name) ? ours.has(name) : ours.get(name) === value;
    return isEqual ? [] : [`${name}: Apache ${value}, ours ${ours.get(name)}`];
  });
}

describeWithPeers([peers.apacheServer], 'metrics agree with those of Apache’s server', () => {
  test.each(['mntr', 'Prometheus'])('in %s, before and after srst', async (format) => {
    const httpPorts = [await freePort(), await freePort()];
    const configOf = (index: number) => ({
      ...CONFIG,
      ...(format === 'Prometheus' && {
        'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
        'metricsProvider.httpHost': '127.0.0.1',
        'metricsProvider.httpPort': String(httpPorts[index]),
      }),
    });
    await using apache = await startApacheServer({
      config: configOf(0),
      properties: { 'zookeeper.enforceQuota': 'true' },
    });
    await using ours = await startZoowalkProcess({ config: configOf(1) });
    const ports = [apache.port, ours.port];
    const scrape = async (index: number): Promise<Values> =>
      parse(
        format === 'mntr'
          ? await sendFourLetterWord(ports[index] as number, 'mntr')
          : await (await fetch(`http://127.0.0.1:${httpPorts[index]}/metrics`)).text(),
      );
    // Apache's threads record some samples after the reply has been sent.
    const expectAgreement = () =>
      expect.poll(async () => differences(await scrape(0), await scrape(1)), { timeout: HANG_TIMEOUT_MS }).toEqual([]);
    for (const port of ports) await runWorkload(port);
    await expectAgreement();
    expect((await scrape(0)).get('connection_drop_count')).toBe(2);
    for (const port of ports) await sendFourLetterWord(port, 'srst');
    await expectAgreement();
    proves('ME-01', 'ME-06', 'ME-10');
  });
});
