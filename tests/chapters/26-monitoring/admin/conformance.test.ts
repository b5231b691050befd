/** Conformance tests for the admin server and the Prometheus endpoint, run against Apache's server and ours. */
import type { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { startServer } from '#commands/server/start-server.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createNode, exists, setData } from '#tests/clients/requests.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';

const AS_ROOT = { headers: { Authorization: 'digest root:secret' } };
/** On Zoowalk, only the superuser may back up or restore while the root is open. */
const SUPERUSER = { 'DigestAuthenticationProvider.superDigest': generateDigest('root:secret') };

/** Each command's name, its aliases and the fields that it adds on a standalone server. */
const COMMANDS = [
  ['AD-01', 'connection_stat_reset crst', ''],
  [
    'AD-02',
    'configuration conf config',
    `client_port data_dir data_log_dir tick_time max_client_cnxns min_session_timeout max_session_timeout server_id
     client_port_listen_backlog`,
  ],
  ['AD-03', 'connections cons', 'connections secure_connections'],
  ['AD-04', 'hash', 'digests'],
  ['AD-05', 'dirs', 'datadir_size logdir_size'],
  ['AD-06', 'dump', 'expiry_time_to_session_ids session_id_to_ephemeral_paths'],
  ['AD-08', 'get_trace_mask gtmk', 'tracemask'],
  ['AD-10', 'is_read_only isro', 'read_only'],
  ['AD-11', 'last_snapshot lsnp', 'zxid timestamp'],
  ['AD-14', 'observer_connection_stat_reset orst', ''],
  ['AD-15', 'ruok', ''],
  ['AD-16', 'server_stats srvr', 'version read_only server_stats client_response node_count'],
  ['AD-17', 'stats stat', 'version read_only server_stats client_response node_count connections secure_connections'],
  ['AD-18', 'stat_reset srst', ''],
  ['AD-19', 'observers obsr', 'synced_observers observers'],
  ['AD-21', 'voting_view', 'current_config'],
  ['AD-22', 'watches wchc', 'session_id_to_watched_paths'],
  ['AD-23', 'watches_by_path wchp', 'path_to_session_ids'],
  ['AD-24', 'watch_summary wchs', 'num_connections num_paths num_total_watches'],
  ['AD-25', 'zabstate', 'voting zabstate'],
] as const;

const directory = suiteDirectory();
const authority = new CertificateAuthority();
const identity = authority.issue('CN=zoo1');
writeFileSync(join(directory, 'server.pem'), identity.key + identity.cert);
writeFileSync(join(directory, 'ca.pem'), authority.cert);

const PORTS = {
  zoowalk: { admin: await freePort(), metrics: await freePort() },
  apache: { admin: await freePort(), metrics: await freePort() },
};

describeServers('over HTTP', (server) => {
  const ports = PORTS[server.name];
  const running = useSharedServer(server, {
    config: {
      'admin.enableServer': 'true',
      'admin.serverAddress': '127.0.0.1',
      'admin.serverPort': String(ports.admin),
      'admin.portUnification': 'true',
      // With 0, Apache's server still rejects a second call within the same millisecond.
      'admin.rateLimiterIntervalInMS': server.name === 'apache' ? '-1000' : '0',
      'IPAuthenticationProvider.usexforwardedfor': 'true',
      'ssl.quorum.keyStore.location': join(directory, 'server.pem'),
      'ssl.quorum.trustStore.location': join(directory, 'ca.pem'),
      'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
      'metricsProvider.httpHost': '127.0.0.1',
      'metricsProvider.httpPort': String(ports.metrics),
    },
  });
  const run = (command: string, options: https.RequestOptions = {}, body?: Buffer): Promise<Reply> =>
    send({ port: ports.admin, path: `/commands/${command}`, ...options }, body);
  const restore = (body: Buffer): Promise<Reply> => run('restore', { ...AS_ROOT, method: 'POST' }, body);

  test.each(COMMANDS)('%s: %s', async (fact, names, fields) => {
    const [command] = names.split(' ');
    for (const name of names.split(' ')) {
      const reply = json(await run(name));
      expect(reply).toMatchObject({ command, error: null });
      expect(Object.keys(reply).sort()).toEqual(words(`${fields} command error`));
    }
    proves(fact);
  });

  test('server_stats has the server’s counters', async () => {
    const { server_stats: stats } = json(await run('srvr'));
    const keys = Object.keys(stats as object).filter((key) => !key.startsWith('non_mtls'));
    expect(keys.sort()).toEqual(
      words(`packets_sent packets_received min_latency avg_latency max_latency outstanding_requests last_processed_zxid
        data_dir_size log_dir_size server_state num_alive_client_connections uptime auth_failed_count
        fsync_threshold_exceed_count client_response_stats provider_null`),
    );
    proves('AD-16');
  });

  test('the commands and /metrics report a session’s ephemeral nodes and watches', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/worker', { flags: CreateMode.ephemeral });
    await exists(session, '/worker', true);
    const paths = { [String(session.id)]: ['/worker'] };
    expect(json(await run('dump')).session_id_to_ephemeral_paths).toEqual(paths);
    expect(json(await run('watches')).session_id_to_watched_paths).toEqual(paths);
    expect(json(await run('monitor'))).toMatchObject({ server_state: 'standalone', ephemerals_count: 1 });

    const metrics = String((await send({ port: ports.metrics, path: '/metrics' })).body);
    expect(metrics).toMatch(/^# TYPE watch_count gauge\nwatch_count 1(\.0)?$/m);
    expect(metrics).toMatch(/^# TYPE connection_request_count counter\nconnection_request_count [1-9]/m);
    expect(metrics).toMatch(/^# TYPE updatelatency summary$/m);
    const quantiles = [...metrics.matchAll(/^updatelatency\{quantile="(.+?)"/gm)].map(([, quantile]) => quantile);
    expect(quantiles).toEqual(['0.5', '0.9', '0.99']);
    await session.close();
    proves('AD-06', 'AD-13', 'AD-22', 'ME-11');
  });

  test('TRACE is forbidden, and only HTTPS replies have an HSTS header', async () => {
    expect((await run('ruok', { method: 'TRACE' })).status).toBe(403);
    const policyOver = async (protocol: string): Promise<unknown> =>
      (await run('ruok', { protocol })).headers['strict-transport-security'];
    expect(await policyOver('http:')).toBeUndefined();
    expect(await policyOver('https:')).toBe('max-age=86400; includeSubDomains');
    proves('AD-30');
  });

  describe.runIf(server.has('3.9.4'))('backup', () => {
    test('requires ALL permissions on the root, by password or by forwarded address', async () => {
      using session = await openSession(running.port);
      const acl = [
        { perms: Perms.all, id: { scheme: 'digest', id: generateDigest('root:secret') } },
        { perms: Perms.all, id: { scheme: 'ip', id: '2001:db8::/32' } },
        { perms: Perms.all & ~Perms.admin, id: { scheme: 'world', id: 'anyone' } },
      ];
      await session.ok('setACL', { path: '/', acl, version: -1 });
      await session.close();
      for (const [headers, status, error] of [
        [{}, 401, 'Auth info is missing for the command'],
        [{ Authorization: 'unknown x' }, 401, 'Not authenticated'],
        [{ Authorization: 'digest root:wrong' }, 403, 'Not authorized'],
        [AS_ROOT.headers, 200, null],
        [{ Authorization: 'ip', 'X-Forwarded-For': '2001:db8::7, 127.0.0.1' }, 200, null],
        [{ Authorization: 'ip', 'X-Forwarded-For': '127.0.0.1, 2001:db8::7' }, 403, 'Not authorized'],
      ] as const) {
        const reply = await run('snapshot?streaming=false', { headers });
        expect([reply.status, json(reply).error], JSON.stringify(headers)).toEqual([status, error]);
      }
      expect((await run('restore', { method: 'POST' })).status).toBe(401);
      proves('AD-29', 'AL-15', 'DV-09', 'DV-14');
    });

    test('downloads the snapshot file, which ends with the last zxid, and restores it', async () => {
      using session = await openSession(running.port);
      await createNode(session, '/payout');
      const { mzxid } = await setData(session, '/payout', 'batch=7');
      const { headers, body } = await run('snap', AS_ROOT);
      expect(headers).toMatchObject({
        'content-type': 'application/octet-stream',
        last_zxid: `0x${mzxid.toString(16)}`,
        snapshot_size: String(body.length),
      });
      expect(body).toEqual(readFileSync(join(running.dataDir, 'version-2', `snapshot.${mzxid.toString(16)}`)));
      const sealBytes = 13;
      expect(body.readBigInt64BE(body.length - sealBytes - 8)).toBe(mzxid);

      using later = await openSession(running.port);
      await setData(later, '/payout', 'batch=8');
      expect((await restore(body.subarray(0, 100))).status).toBe(500);
      const metrics = String((await send({ port: ports.metrics, path: '/metrics' })).body);
      expect(metrics.match(/^(snapshot|restore)_(error|rate_limited)_count \d+/gm)?.sort()).toEqual([
        'restore_error_count 1',
        'restore_rate_limited_count 0',
        'snapshot_error_count 0',
        'snapshot_rate_limited_count 0',
      ]);
      expect(await readPayout(running.port)).toBe('batch=8');
      expect(json(await restore(body))).toEqual({ last_zxid: expect.any(Number), command: 'restore', error: null });
      expect(await readPayout(running.port)).toBe('batch=7');
      const tracked = String((await run('dump')).body);
      expect([session, later].map(({ id }) => tracked.includes(String(id)))).toEqual([true, false]);
      proves('FI-11', 'FI-12', 'AD-26', 'AD-27', 'SN-05', 'ME-09');
    });

    test('moves data to another Zoowalk server and back', async () => {
      const port = await freePort();
      await using other = await startServer({
        quiet: true,
        config: { 'admin.serverPort': port, ...SUPERUSER },
      });
      using first = await openSession(running.port);
      await createNode(first, '/moved');
      await run('restore', { ...AS_ROOT, port, method: 'POST' }, (await run('snapshot', AS_ROOT)).body);
      using second = await openSession(other.port);
      const stat = await setData(second, '/moved', 'changed');
      await restore((await run('snapshot', { ...AS_ROOT, port })).body);
      using third = await openSession(running.port);
      expect(await exists(third, '/moved')).toEqual(stat);
    });
  });
});

interface Reply {
  readonly status: number | undefined;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Unlike `fetch`, it can send TRACE and trust a private certificate authority. */
async function send(options: https.RequestOptions, body?: Buffer): Promise<Reply> {
  const client = options.protocol === 'https:' ? https : http;
  const request = client.request({ host: '127.0.0.1', ca: authority.cert, agent: false, ...options }).end(body);
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  return { status: response.statusCode, headers: response.headers, body: await buffer(response) };
}

async function readPayout(port: number): Promise<string> {
  using session = await openSession(port);
  return String((await session.ok('getData', { path: '/payout', watch: false })).data);
}

const json = ({ body }: Reply): Record<string, unknown> => JSON.parse(String(body));

const words = (text: string): string[] => text.trim().split(/\s+/).sort();
