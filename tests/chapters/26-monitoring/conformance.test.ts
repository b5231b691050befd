/** Conformance tests for the four-letter words, run against Apache's server and ours after a small workload. */
import { expect, test } from 'vitest';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { EnsembleView } from '#26-monitoring/admin/ensemble-view.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import type { OperationName, RequestOf } from '#tests/clients/operations.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode } from '#tests/clients/requests.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

describeServers('four-letter words', (server) => {
  const running = useSharedServer(server, { config: { tickTime: '2000', maxClientCnxns: '0' } });
  const send = (word: string) => sendFourLetterWord(running.port, word);
  const hexId = (session: RawSession) => `0x${BigInt.asUintN(64, session.id).toString(16)}`;

  /** Runs `run` in a new session and then closes it, so that it does not show up in the next test. */
  async function withSession(run: (session: RawSession) => Promise<void>): Promise<void> {
    using session = await openSession(running.port, { timeoutMs: 10_000 });
    await run(session);
    await session.close();
  }

  test('conf shows the effective configuration and the data directories', async () => {
    expect((await send('conf')).replace(/Size=\d+$/gm, 'Size=N').split('\n')).toEqual([
      `clientPort=${running.port}`,
      'secureClientPort=-1',
      `dataDir=${running.dataDir}/version-2`,
      'dataDirSize=N',
      `dataLogDir=${running.dataDir}/version-2`,
      'dataLogSize=N',
      'tickTime=2000',
      'maxClientCnxns=0',
      'minSessionTimeout=4000',
      'maxSessionTimeout=40000',
      'clientPortListenBacklog=-1',
      'serverId=0',
      '',
    ]);
    proves('FL-01');
  });

  test('EnsembleView parses the server’s srvr and mntr replies', async () => {
    const lines = `server.1=127.0.0.1:1:2;127.0.0.1:${running.port}\nserver.2=127.0.0.1:3:4;127.0.0.1:5`;
    const viewer = {
      server: null,
      id: serverId(2n),
      membership: { committed: parseQuorum(lines, 'the configuration') },
    };
    const [member] = await new EnsembleView(realWorld(), viewer, { words: new Map(), clientPort: 5 }).members();
    expect(member).toMatchObject({ mode: 'standalone', unavailableReason: null, isQueried: true });
    expect(Object.fromEntries(member?.metrics ?? [])).toMatchObject({
      'Latency min/avg/max': expect.stringMatching(/^\d+\/[\d.]+\/\d+$/),
      Outstanding: '0',
      Zxid: expect.stringMatching(/^0x[\da-f]+$/),
      zk_approximate_data_size: expect.stringMatching(/^\d+$/),
      zk_global_sessions: '0',
    });
  });

  test('dirs shows the size of the data directories', async () => {
    expect(await send('dirs')).toMatch(/^datadir_size: [1-9]\d+\nlogdir_size: [1-9]\d+\n$/);
    proves('FL-04');
  });

  test('cons shows each session’s last request and latencies, and crst resets them', async () => {
    await withSession(async (session) => {
      await createNode(session, '/cons');
      await session.call('ping', null);
      const line = async () => (await send('cons')).split('\n').find((text) => text.includes(hexId(session)));
      const start = (counts: string) => `^ /127\\.0\\.0\\.1:\\d+\\[\\d\\]\\(queued=0,${counts},sid=${hexId(session)}`;
      const times = (last: string, number: string) =>
        `est=\\d{13},to=10000${last},lresp=${number},llat=${number},minlat=${number},avglat=${number},maxlat=${number}\\)$`;
      // Apache's server counts a reply only after sending it, so poll.
      await expect
        .poll(line, { timeout: HANG_TIMEOUT_MS })
        .toMatch(
          new RegExp(`${start('recved=3,sent=3')},lop=PING,${times(',lcxid=0x1,lzxid=0x[1-9a-f][0-9a-f]*', '\\d+')}`),
        );
      expect(await send('crst')).toBe('Connection stats reset.\n');
      expect(await line()).toMatch(
        new RegExp(`${start('recved=0,sent=0')},lop=NA,${times(',lzxid=0xffffffffffffffff', '0')}`),
      );
      proves('FL-02', 'FL-03');
    });
    expect(await send('cons')).toMatch(/^ \/127\.0\.0\.1:\d+\[\d\]\(queued=0,recved=1,sent=0\)\n\n$/);
  });

  test('cons abbreviates each operation’s name', async () => {
    await withSession(async (session) => {
      const nameAfter = async <N extends OperationName>(
        name: N,
        request: RequestOf<N>,
      ): Promise<string | undefined> => {
        await send('crst');
        await session.call(name, request);
        const last = async () => /lop=(\w+)/.exec((await send('cons')).split(hexId(session))[1] ?? '')?.[1];
        await expect.poll(last, { timeout: HANG_TIMEOUT_MS }).not.toBe('NA');
        return last();
      };
      const path = '/';
      expect([
        await nameAfter('exists', { path, watch: false }),
        await nameAfter('getData', { path, watch: false }),
        await nameAfter('getChildren2', { path, watch: false }),
        await nameAfter('getAllChildrenNumber', { path }),
        await nameAfter('multi', []),
        await nameAfter('multiRead', []),
        await nameAfter('setWatches2', {
          relativeZxid: NO_ZXID,
          dataWatches: [],
          existWatches: [],
          childWatches: [],
          persistentWatches: [],
          persistentRecursiveWatches: [],
        }),
        await nameAfter('checkWatches', { path, type: 1 }),
        await nameAfter('whoAmI', null),
      ]).toEqual(['EXIS', 'GETD', 'GETC', 'GETACN', 'MULT', 'MLTR', 'STW2', 'CHKW', 'HOMI']);
    });
  });

  test('dump shows session expiry times, ephemeral nodes and connections', async () => {
    await withSession(async (session) => {
      await createNode(session, '/dump', { flags: 1 });
      const date = '\\w{3} \\w{3} \\d\\d \\d\\d:\\d\\d:\\d\\d \\S+ \\d{4}';
      const text = await send('dump');
      expect(text).toMatch(
        new RegExp(
          `^SessionTracker dump:\\nSession Sets \\(\\d\\)/\\(1\\):\\n(0 expire at ${date}:\\n)*1 expire at ${date}:\\n\\t${hexId(session)}\\n` +
            `(0 expire at ${date}:\\n)*ephemeral nodes dump:\\nSessions with Ephemerals \\(1\\):\\n${hexId(session)}:\\n\\t/dump\\n` +
            `Connections dump:\\nConnections Sets \\(\\d\\)/\\(2\\):\\n`,
        ),
      );
      expect(text).toMatch(new RegExp(`\\n\\tip: /127\\.0\\.0\\.1:\\d+ sessionId: ${hexId(session)}\\n`));
      expect(text).toMatch(/\n\tip: \/127\.0\.0\.1:\d+ sessionId: 0x0\n/);
      // An idle session expires after its timeout, rounded up to the next tick.
      const expiresMs = Date.parse(/1 expire at (.*):/.exec(text)?.[1] ?? '');
      expect(expiresMs - Date.now()).toBeGreaterThan(0);
      expect(expiresMs - Date.now()).toBeLessThanOrEqual(12_000);
      proves('FL-05');
    });
  });

  test('wchs, wchp and wchc list data watches as totals, by path and by session', async () => {
    await withSession(async (first) => {
      await createNode(first, '/watched');
      await first.call('getData', { path: '/watched', watch: true });
      await first.call('getChildren', { path: '/watched', watch: true });
      await withSession(async (second) => {
        await second.call('getData', { path: '/watched', watch: true });
        await second.call('exists', { path: '/missing', watch: true });
        expect(await send('wchs')).toBe('2 connections watching 2 paths\nTotal watches:3\n');
        const [one, two] = [hexId(first), hexId(second)];
        const groups = (text: string) => text.split(/\n(?!\t)/).map((group) => group.split('\n\t').sort());
        expect(groups(await send('wchp'))).toHaveLength(4);
        expect(groups(await send('wchp'))).toEqual(
          expect.arrayContaining([['/watched', one, two].sort(), ['/missing', two].sort(), ['']]),
        );
        expect(groups(await send('wchc'))).toEqual(
          expect.arrayContaining([['/watched', one].sort(), ['/missing', '/watched', two].sort(), ['']]),
        );
      });
    });
    expect(await send('wchs')).toBe('0 connections watching 0 paths\nTotal watches:0\n');
    expect([await send('wchp'), await send('wchc')]).toEqual(['\n', '\n']);
    proves('FL-13', 'FL-14');
  });

  test('mntr lists metrics as tab-separated names and values', async () => {
    await withSession(async (session) => {
      await createNode(session, '/mntr', { data: '12345', flags: 1 });
      await session.call('getData', { path: '/mntr', watch: true });
      await session.call('getChildren', { path: '/', watch: true });
      const text = await send('mntr');
      expect(text).toMatch(
        /^zk_version\t\d+\.\d+\.\d+-.*, built on \d{4}-\d\d-\d\d \d\d:\d\d UTC\nzk_server_state\tstandalone\n/,
      );
      const values = new Map(
        text
          .trimEnd()
          .split('\n')
          .map((line) => line.split('\t') as [string, string]),
      );
      expect(Object.fromEntries(values)).toMatchObject({
        zk_num_alive_connections: '2',
        zk_outstanding_requests: '0',
        zk_watch_count: '2',
        zk_ephemerals_count: '1',
        zk_global_sessions: '1',
        zk_local_sessions: '0',
        zk_connection_drop_probability: '0.0',
        zk_throttled_ops: '0',
      });
      for (const name of ['avg_latency', 'avg_readlatency', 'avg_updatelatency', 'avg_fsynctime']) {
        expect(values.get(`zk_${name}`)).toMatch(/^\d+\.\d+$/);
      }
      for (const name of ['max_latency', 'packets_received', 'znode_count', 'approximate_data_size', 'uptime']) {
        expect(values.get(`zk_${name}`)).toMatch(/^[1-9]\d*$/);
      }
      const srvr = await send('srvr');
      expect(srvr).toContain(`\nNode count: ${values.get('zk_znode_count')}\n`);
      proves('FL-15');
    });
  });

  test('srst resets the server statistics', async () => {
    expect(await send('srst')).toBe('Server stats reset.\n');
    expect(await send('srvr')).toMatch(/\nLatency min\/avg\/max: 0\/0\.0\/0\nReceived: 1\nSent: 1\n/);
    expect(await send('mntr')).toMatch(/\nzk_cnt_updatelatency\t0\n/);
    proves('FL-12');
  });

  test('hash lists the tree digest after every 128th transaction', async () => {
    await withSession(async (session) => {
      for (let i = 0; i < 130; i++) await createNode(session, `/hash-${i}`);
      expect(await send('hash')).toMatch(/^80: -?\d+\n(100: -?\d+\n)?$/);
      proves('FL-17');
    });
  });

  test('isro reports read-write mode, and gtmk and stmk return the trace mask', async () => {
    expect(await send('isro')).toBe('rw');
    expect(await send('gtmk')).toBe('306');
    expect(await send(`stmk${'\0'.repeat(8)}`)).toBe('0');
    // The mask belongs to the process, so restore it.
    expect(await send(`stmk${'\0'.repeat(6)}\x01\x32`)).toBe('306');
    proves('FL-07', 'FL-08', 'FL-16');
  });
});
