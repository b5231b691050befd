/**
 * Tests that an ensemble exports the metrics used by dashboards and alerts for Apache ZooKeeper, and that a real
 * Prometheus scrapes them and fires this chapter's alerts.
 */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { memoryMetrics } from '#26-monitoring/memory/memory-monitor.node.js';
import { MetricsServer } from '#26-monitoring/prometheus/metrics-server.node.js';
import { formatPrometheus } from '#26-monitoring/prometheus/prometheus-format.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { siteText } from '#tests/harness/chapter-text.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { proves } from '#tests/harness/proves.js';
import { peers, prometheusBinary } from '#tests/peers/peers.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';

/** The metrics used by ZooKeeper's Grafana dashboard (10465) and by the alerts in its monitoring guide. */
const REQUIRED_METRICS = `
  znode_count ephemerals_count global_sessions local_sessions approximate_data_size packets_received packets_sent
  unrecoverable_error_count digest_mismatches_count startup_txns_loaded startup_txns_loaded_count startup_txns_loaded_sum dbinittime dbinittime_count
  dbinittime_sum quorum_size leader_uptime learners synced_non_voting_followers synced_observers election_time
  election_time_count election_time_sum uptime learner_commit_received_count commit_count snap_count diff_count looking_count
  proposal_count last_proposal_size max_proposal_size min_proposal_size follower_sync_time_sum watch_count
  node_changed_watch_count_sum node_children_watch_count_sum node_deleted_watch_count_sum node_created_watch_count_sum
  revalidate_count stale_sessions_expired outstanding_requests last_client_response_size min_client_response_size
  max_client_response_size bytes_received_count connection_request_count num_alive_connections connection_rejected
  connection_drop_count connection_drop_probability sessionless_connections_expired open_file_descriptor_count fsynctime
  fsynctime_count fsynctime_sum snapshottime_count snapshottime_sum sync_processor_batch_size_sum readlatency_sum
  updatelatency_sum max_latency min_latency avg_latency quorum_ack_latency_sum ack_latency_sum propagation_latency_sum`
  .trim()
  .split(/\s+/);

/** The alerting rules in the operations manual. */
const ALERT_RULES = siteText('operations/monitoring.md')
  .fenceAfter('The following Prometheus rules', 'yaml')
  .join('\n');

async function threeServers(): Promise<SimulatedEnsemble> {
  const three = new SimulatedEnsemble({ seed: 7 });
  await three.settle(three.startAll());
  await three.simulation.runUntil(() => three.members.every(({ peer }) => peer?.server));
  return three;
}

/** Returns an ensemble in which these servers have crashed and the others have detected it. */
async function withoutServers(...lost: readonly number[]): Promise<SimulatedEnsemble> {
  const rest = await threeServers();
  for (const id of lost) rest.member(id).crash();
  const followers = (): unknown => rest.member(3).peer?.server?.chain.report?.metrics?.get('synced_followers');
  await rest.simulation.runUntil(() => followers() === (lost.length === 1 ? 1 : undefined));
  return rest;
}

let zoo: SimulatedEnsemble;
beforeAll(async () => {
  zoo = await threeServers();
  const client = await zoo.settle(zoo.connect('w1'));
  for (const name of ['/payout', '/payout/w1']) await zoo.settle(client.create(name));
  await zoo.simulation.runFor(1000);
});

/** What the manual writes like a metric, but is a setting, a command or a metric that Zoowalk lacks. */
const NOT_OUR_METRICS =
  /^(connection_throttle_|jvm_|request_throttle_max|throttled_op_wait|last_zxid|initial_conf|system_prop)/;

/** The names in the manual that have an underscore or are in its table of substitutes, without the missing metrics. */
function metricsInManual(): string[] {
  const pages = readdirSync(projectPath('site/operations')).map((name) => siteText(`operations/${name}`).source);
  const rows = /\| Panels \|.*?\n\n/s.exec(pages.join('\n'))?.[0] ?? '';
  const substitutes = rows.replace(/^\|[^|]*\|[^|]*/gm, '').match(/(?<=`)\w+(?=`)/g) ?? [];
  const others =
    pages
      .join('\n')
      .replace(rows, '')
      .match(/(?<=`)[a-z]+(_[a-z]+)+(?=`)/g) ?? [];
  return [...substitutes, ...others]
    .map((name) => name.replace(/^zk_/, ''))
    .filter((name) => !NOT_OUR_METRICS.test(name));
}

test('every metric used by the dashboard, the alerts and the manual is exported by some member', () => {
  const processMetrics = new Map([
    ['open_file_descriptor_count', 20],
    ['max_file_descriptor_count', 1024],
    ['container_memory_limit_bytes', 2 ** 30],
    ...memoryMetrics(),
  ]);
  const texts = zoo.members.map(({ peer }) => formatPrometheus(peer ?? { server: null }, processMetrics)).join('');
  const names = new Set(texts.split('\n').map((line) => line.split(/[ {]/)[0] ?? ''));
  expect(REQUIRED_METRICS.filter((name) => !names.has(name))).toEqual([]);
  const used = [...ALERT_RULES.matchAll(/expr: (.*)/g)].flatMap(
    ([, rule = '']) => rule.match(/\b[a-z]+_[a-z_]+\b(?!\()/g) ?? [],
  );
  expect(used).toContain('synced_followers');
  expect(metricsInManual()).toEqual(expect.arrayContaining(['dbinittime', 'snap_count']));
  expect([...used, ...metricsInManual()].filter((name) => !names.has(name))).toEqual([]);
  proves('ME-02', 'ME-05');
});

test('a member without a leader exports election metrics but no tree metrics', async () => {
  const rest = await withoutServers(1, 2);
  await rest.simulation.runFor(1000);
  const server = new MetricsServer(rest.member(3).peer ?? { server: null }, SILENT_LOG);
  const port = await freePort();
  await server.listen(port, '127.0.0.1');
  onTestFinished(() => server.close());
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  expect(text).toContain('# TYPE looking_count counter\nlooking_count 2\n');
  expect(text).toContain('\nelection_time_count 1\n');
  expect(text).not.toContain('znode_count');
  proves('ME-05');
});

describeWithPeers([peers.prometheus], 'Prometheus', () => {
  test('scrapes three members and fires the manual’s alerts when servers crash', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'zoowalk-prometheus-'));
    const [one, two] = [await withoutServers(1), await withoutServers(1, 2)];
    let scraped = zoo;
    const targets: string[] = [];
    const servers: MetricsServer[] = [];
    for (const { id } of zoo.members) {
      const server = new MetricsServer(
        {
          get server() {
            return scraped.member(id).peer?.server ?? null;
          },
          get metrics() {
            return scraped.member(id).peer?.metrics;
          },
        },
        SILENT_LOG,
      );
      servers.push(server);
      const port = await freePort();
      await server.listen(port, '127.0.0.1');
      onTestFinished(() => server.close());
      targets.push(`'127.0.0.1:${port}'`);
    }
    const file = join(dir, 'prometheus.yml');
    writeFileSync(join(dir, 'alerts.yml'), ALERT_RULES);
    const scraping = `[{ job_name: zookeeper, static_configs: [{ targets: [${targets}] }] }]`;
    const intervals = 'scrape_interval: 200ms, evaluation_interval: 200ms';
    writeFileSync(file, `{ global: { ${intervals} }, rule_files: [alerts.yml], scrape_configs: ${scraping} }`);
    const port = await freePort();
    const storage = `--storage.tsdb.path=${join(dir, 'data')}`;
    const args = [`--config.file=${file}`, `--web.listen-address=127.0.0.1:${port}`, storage];
    const prometheus = spawnManaged(prometheusBinary, args, { stdio: 'ignore' });
    onTestFinished(() => {
      prometheus.kill('SIGKILL');
      rmSync(dir, { recursive: true, force: true });
    });
    const queryValues = async (query: string): Promise<string[]> => {
      const response = await fetch(`http://127.0.0.1:${port}/api/v1/query?query=${encodeURIComponent(query)}`);
      const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
      return data.result.map(({ value }) => value[1]);
    };
    // `up` is 0 for a target whose output Prometheus cannot parse.
    await eventually(
      'all three targets have been scraped',
      async () => (await queryValues('up == 1').catch(() => [])).length === 3,
    );
    expect(await queryValues('max(synced_followers)')).toEqual(['2']);
    expect(await queryValues('count(election_time_count > 0)')).toEqual(['3']);
    // The leader exports one series per voter.
    expect(await queryValues('ack_latency{quantile="0.99"} > 0')).toHaveLength(3);
    proves('ME-11');

    /** Returns the names of the pending and firing alerts. */
    const activeAlerts = async (): Promise<string> => {
      const response = await fetch(`http://127.0.0.1:${port}/api/v1/alerts`);
      const { data } = (await response.json()) as { data: { alerts: { labels: { alertname: string } }[] } };
      return data.alerts
        .map(({ labels }) => labels.alertname)
        .sort()
        .join();
    };
    // Wait for alerts caused by missing data before the first scrape to resolve.
    await eventually('no alert is active', async () => (await activeAlerts()) === '');
    scraped = one;
    await servers[0]?.close();
    await eventually(
      'the alerts report one missing server',
      async () => (await activeAlerts()) === 'ZooKeeperDown,ZooKeeperFollowerMissing',
      activeAlerts,
    );
    scraped = two;
    await servers[1]?.close();
    const expected = 'ZooKeeperDown,ZooKeeperDown,ZooKeeperNotServing';
    await eventually(
      'the alerts report the loss of quorum',
      async () => (await activeAlerts()) === expected,
      activeAlerts,
    );
  });
});
