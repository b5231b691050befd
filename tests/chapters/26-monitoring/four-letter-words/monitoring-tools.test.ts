/** Tests that the four-letter words' output satisfies the parsers of popular monitoring tools. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createNode } from '#tests/clients/requests.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { collectdBinary, collectdPlugins, peers } from '#tests/peers/peers.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';

describeServers('monitoring tools', (server) => {
  const running = useSharedServer(server);

  test('srvr matches the patterns of go-zookeeper and Metricbeat', async () => {
    const text = await sendFourLetterWord(running.port, 'srvr');
    expect(text).toMatch(
      /^Zookeeper version: [A-Za-z0-9.-]+, built on \d{4}-\d\d-\d\d \d\d:\d\d [A-Z]{3}\nLatency min\/avg\/max: \d+\/[0-9.]+\/\d+\nReceived: \d+\nSent: \d+\nConnections: \d+\nOutstanding: \d+\nZxid: 0x[0-9a-f]+\nMode: \w+\nNode count: \d+\n$/,
    );
  });

  test('mntr matches Telegraf’s line pattern and has every field that Metricbeat requires', async () => {
    const lines = (await sendFourLetterWord(running.port, 'mntr\n')).trimEnd().split('\n');
    const names = lines.map((line) => /^(zk_\w+)\s+[\w.-]+/.exec(line)?.[1]);
    expect(names).not.toContain(undefined);
    const latency = ['zk_avg_latency', 'zk_min_latency', 'zk_max_latency'];
    const traffic = ['zk_packets_received', 'zk_packets_sent', 'zk_num_alive_connections', 'zk_outstanding_requests'];
    const tree = ['zk_znode_count', 'zk_watch_count', 'zk_ephemerals_count', 'zk_approximate_data_size'];
    const files = ['zk_open_file_descriptor_count', 'zk_max_file_descriptor_count'];
    const needed = ['zk_version', 'zk_server_state', ...latency, ...traffic, ...tree];
    expect(names).toEqual(expect.arrayContaining(process.platform === 'linux' ? [...needed, ...files] : needed));
  });

  describeWithPeers([peers.collectd], 'collectd', () => {
    test('reads all of its metrics from mntr', async () => {
      using session = await openSession(running.port);
      await createNode(session, '/collected', { flags: 1 });
      const dir = mkdtempSync(join(tmpdir(), 'zoowalk-collectd-'));
      const configFile = join(dir, 'collectd.conf');
      writeFileSync(configFile, collectdConfig(dir, running.port));
      const collectd = spawnManaged(collectdBinary, ['-f', '-C', configFile], { stdio: ['ignore', 'ignore', 'pipe'] });
      const seen = new Map<string, number>();
      try {
        let text = '';
        for await (const chunk of collectd.stderr ?? []) {
          text += chunk;
          const values = [...text.matchAll(/^PUTVAL here\/zookeeper\/(\S+) \S+ [\d.]+:(\S+)\n/gm)];
          for (const [, name, value] of values) seen.set(name as string, Number(value));
          // The order of metrics differs between servers. A repeated name means that one full round has been read.
          if (values.length > seen.size) break;
        }
      } finally {
        collectd.kill('SIGKILL');
        rmSync(dir, { recursive: true, force: true });
      }
      expect(Object.fromEntries(seen)).toEqual({
        'latency-avg': expect.any(Number),
        'latency-min': expect.any(Number),
        'latency-max': expect.any(Number),
        'packets-received': expect.any(Number),
        'packets-sent': expect.any(Number),
        current_connections: 2,
        'requests-outstanding': 0,
        'gauge-znode': 6,
        'gauge-watch': 0,
        'gauge-ephemerals': 1,
        'bytes-approximate_data_size': expect.any(Number),
        'file_handles-open': expect.any(Number),
        'file_handles-max': expect.any(Number),
        'count-quorum': 0,
      });
    });
  });
});

/** Writes to stderr, because stdout would be block-buffered. */
const collectdConfig = (dir: string, port: number): string => `
Hostname "here"
BaseDir "${dir}"
PIDFile "${dir}/pid"
PluginDir "${collectdPlugins}"
Interval 1
LoadPlugin csv
<Plugin csv>
  DataDir "stderr"
</Plugin>
LoadPlugin zookeeper
<Plugin zookeeper>
  Host "127.0.0.1"
  Port "${port}"
</Plugin>
`;
