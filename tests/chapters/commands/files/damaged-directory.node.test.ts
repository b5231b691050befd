/** Damages a data directory at random, and compares what `check` and `repair` say with what a server does. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DataTree } from '#01-data-model/data-tree.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import { readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import { takeSnapshot } from '#32-storage/snapshot-task.js';
import { applyTransaction } from '#32-storage/tree-and-sessions.js';
import { DataDirFixture, LOG_DIR, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { ModelHistory } from '#tests/fixtures/model-history.js';
import { operationArbitrary } from '#tests/fixtures/model-tree.js';
import { runFilesCommand } from '#tests/fixtures/run-files-command.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { ifExhaustive, isExhaustive } from '#tests/harness/test-seed.node.js';

type Files = Map<string, Buffer>;

interface Setup {
  readonly isMember: boolean;
  readonly hasDigests: boolean;
  readonly allowsTtl: boolean;
}

const LOG_LENGTH = 8;
const LOG_COUNT = 5;
/** How many transactions are applied while a snapshot is written. */
const FUZZY_LENGTH = 4;

/**
 * Every log and every fuzzy range ends with a `setData`. Files do not reveal the loss of a transaction that changes
 * neither a digest nor a znode's zxid.
 */
async function historyOf({ isMember }: Setup): Promise<ModelHistory> {
  const operations = await fc.sample(operationArbitrary, { seed: 5, numRuns: LOG_LENGTH * LOG_COUNT });
  operations[0] = { does: 'create', path: '/marker', kind: 'persistent', data: '', acl: 1 };
  operations[LOG_LENGTH + 1] = { does: 'create', path: '/lease', kind: 'ttl', data: '', acl: 1 };
  return new ModelHistory(
    operations.flatMap((operation, i) => [
      ...(isMember && [0, 3, 4].includes(i / LOG_LENGTH) ? (['new epoch'] as const) : []),
      (i + 1) % FUZZY_LENGTH === 0 ? ({ does: 'setData', path: '/marker', data: `${i}` } as const) : operation,
    ]),
  );
}

/** Five logs, and a snapshot before each of the first three. */
async function writeFiles({ isMember, hasDigests }: Setup, history: ModelHistory): Promise<Files> {
  const fixture = new DataDirFixture();
  const { disk, simulation } = fixture;
  const data = { tree: DataTree.fresh({ extendedTypes: true, digest: hasDigests }), sessionTimeoutsMs: new Map() };
  const snapshot = () => takeSnapshot(disk, SNAPSHOT_DIR, data.tree, data.sessionTimeoutsMs, { lastZxid: true });
  await simulation.settle(snapshot());
  for (let index = 0; index < LOG_COUNT; index++) {
    const transactions = history.transactions.slice(index * LOG_LENGTH, (index + 1) * LOG_LENGTH);
    fixture.writeLog(...transactions.map((each) => (hasDigests ? each : { ...each, digest: null })));
    const written = index === 1 || index === 2 ? snapshot() : Promise.resolve('');
    for (const transaction of transactions.slice(0, FUZZY_LENGTH)) applyTransaction(data, transaction);
    await simulation.settle(written);
    for (const transaction of transactions.slice(FUZZY_LENGTH)) applyTransaction(data, transaction);
  }
  const files: Files = new Map(
    [SNAPSHOT_DIR, LOG_DIR].flatMap((dir) => disk.list(dir).map((name) => [name, disk.readFile(`${dir}/${name}`)])),
  );
  if (isMember) for (const name of ['currentEpoch', 'acceptedEpoch']) files.set(name, Buffer.from('3'));
  return files;
}

const configOf = ({ isMember, hasDigests, allowsTtl }: Setup, dataDir: string): string =>
  formatProperties({
    dataDir,
    clientPort: '2181',
    extendedTypesEnabled: `${allowsTtl}`,
    'digest.enabled': `${hasDigests}`,
    ...(isMember && { initLimit: '10', syncLimit: '5', standaloneEnabled: 'false', 'server.1': 'server:2888:3888' }),
  });

/** Starts a simulated server on the files, and waits until it serves clients or fails. */
async function startOn(files: Files, setup: Setup) {
  const fixture = new DataDirFixture();
  const { simulation, machine, disk } = fixture;
  const paths = [...files].map(([name, bytes]) => [`${SNAPSHOT_DIR}/${name}`, bytes] as const);
  for (const [path, bytes] of [...paths, ['/data/myid', Buffer.from('1')] as const])
    disk.open(path, 'create').writeNow(bytes, 0);
  const file = { name: '/zoo.cfg', text: configOf(setup, '/data') };
  const configuration = readConfiguration({ file }, { disk, absolutePath: (path) => path });
  const server =
    configuration.kind === 'peer'
      ? new QuorumPeer(machine.world, configuration, {})
      : new StandaloneServer(machine.world, configuration.server);
  let hasFailed = false;
  const fail = () => {
    hasFailed = true;
  };
  server.start().then(() => server.failed.then(fail), fail);
  // A member that lacks the end of its log waits for a leader.
  const isWaiting = () => server instanceof QuorumPeer && server.missingData.vote === 'none';
  await simulation.runUntil(() => hasFailed || isWaiting() || server.server !== null);
  const warnsOfLoss = fixture.warnings.some((warning) => LOSS_WARNING.test(warning));
  return { isServing: !hasFailed && !isWaiting(), warnsOfLoss };
}

const LOSS_WARNING = /digest mismatch|transactions are missing|contains complete transactions/;

/** Whether recovery from the files gives a state that the history once had, and its zxid. */
function recoverFrom(files: Files, history: ModelHistory) {
  const fixture = new DataDirFixture();
  for (const [name, bytes] of files) fixture.disk.open(`${SNAPSHOT_DIR}/${name}`, 'create').writeNow(bytes, 0);
  const recovered = fixture.recover({ logDirectory: SNAPSHOT_DIR });
  return { hasExisted: history.matches(recovered), zxid: recovered.tree.lastProcessedZxid };
}

const damageArbitrary = fc.record({
  kind: fc.constantFrom('flip', 'cut', 'zeros', 'missing', 'empty', 'renamed'),
  file: fc.nat(),
  at: fc.noBias(fc.nat()),
  suffix: fc.constantFrom('.fixed', '.bak', '~', '-20260101'),
});

function damage(files: Files, { kind, file, at, suffix }: { kind: string; file: number; at: number; suffix: string }) {
  const [name, bytes] = [...files][file % files.size] as [string, Buffer];
  const offset = at % (bytes.findLastIndex((byte) => byte !== 0) + 1 || 1);
  if (kind === 'flip')
    files.set(name, Buffer.from(bytes.map((byte, i) => (i === offset ? byte ^ (1 << (at % 7)) : byte))));
  if (kind === 'zeros') files.set(name, Buffer.from(bytes.map((byte, i) => (i >> 9 === offset >> 9 ? 0 : byte))));
  if (kind === 'cut' || kind === 'empty') files.set(name, bytes.subarray(0, kind === 'cut' ? offset : 0));
  if (kind === 'missing' || kind === 'renamed') files.delete(name);
  if (kind === 'renamed') files.set(name + suffix, bytes);
}

function saveIn(directory: string, files: Files, setup: Setup): string {
  mkdirSync(join(directory, 'version-2'), { recursive: true });
  for (const [name, bytes] of files) writeFileSync(join(directory, 'version-2', name), bytes);
  writeFileSync(join(directory, 'myid'), '1');
  writeFileSync(join(directory, 'zoo.cfg'), configOf(setup, directory));
  return join(directory, 'zoo.cfg');
}

const filesIn = (directory: string): Files =>
  new Map(readdirSync(directory).map((name) => [name, readFileSync(join(directory, name))]));

/** Whether a file's name shows a transaction after `last`. A crash can leave a new log without any. */
function showsLaterTransaction(files: Files, history: ModelHistory, last: Zxid): boolean {
  const next = history.transactions[history.lengthAt(last)]?.header.zxid ?? last + 1n;
  const later = [...files.keys()].filter((name) => BigInt(`0x${/\.([\da-f]+)/.exec(name)?.[1] ?? 0}`) > last);
  const mayBeNew = (name: string) => name === `log.${next.toString(16)}` || /^log\.\w+00000001$/.test(name);
  return !later.every(mayBeNew) || later.filter((name) => files.get(name)?.length === 0).length > 1;
}

test.each<Setup>([
  { isMember: true, hasDigests: true, allowsTtl: true },
  { isMember: false, hasDigests: false, allowsTtl: true },
  { isMember: false, hasDigests: true, allowsTtl: false },
  ...ifExhaustive(
    { isMember: false, hasDigests: true, allowsTtl: true },
    { isMember: true, hasDigests: false, allowsTtl: true },
    { isMember: true, hasDigests: true, allowsTtl: false },
  ),
])('check agrees with the server, and repair is exact or says that it is not: %j', async (setup) => {
  const root = testDirectory();
  const history = await historyOf(setup);
  const original = await writeFiles(setup, history);
  const outcomes = new Set<string>();
  let runs = 0;
  const property = fc.property(fc.array(damageArbitrary, { maxLength: 5 }), async (damages) => {
    const files = new Map(original);
    for (const each of damages) damage(files, each);
    const directory = join(root, String(runs++));
    const config = saveIn(directory, files, setup);

    const { isServing, warnsOfLoss } = await startOn(files, setup);
    const check = await runFilesCommand(['check', config]);
    expect(check.status, [...check.out, ...check.errors].join('\n')).toBe(isServing && !warnsOfLoss ? 0 : 1);
    outcomes.add(isServing ? (warnsOfLoss ? 'warned' : 'started') : 'refused');
    if (check.status === 0) {
      const { hasExisted, zxid } = recoverFrom(files, history);
      // Only digests reveal that the end of an epoch is missing.
      expect(hasExisted || (setup.isMember && !setup.hasDigests)).toBe(true);
      expect(showsLaterTransaction(files, history, zxid)).toBe(false);
    }

    const repair = await runFilesCommand(['repair', config, '--json', '--into', join(directory, 'new')]);
    if (repair.errors.some((error) => error.startsWith('Nothing was written'))) return;
    const { isExact, lastZxid } = JSON.parse(repair.out[0] ?? '');
    const repaired = filesIn(join(directory, 'new', 'version-2'));
    const { hasExisted, zxid } = recoverFrom(repaired, history);
    expect(zxid).toBe(BigInt(lastZxid));
    if (isExact) expect(hasExisted).toBe(true);
    if (repair.status === 0) expect([isExact, showsLaterTransaction(files, history, zxid)]).toEqual([true, false]);
    expect((await startOn(repaired, { ...setup, allowsTtl: true })).isServing).toBe(true);
    outcomes.add(isExact ? 'exact' : 'not exact');
  });
  await fc.assert(property, { numRuns: isExhaustive ? 500 : 100 });
  const expected = ['refused', 'exact', 'not exact', ...(setup.allowsTtl ? ['started'] : [])];
  // Only this setup reaches damage with which a server starts and warns.
  if (setup.allowsTtl && setup.isMember && setup.hasDigests) expected.push('warned');
  expect([...outcomes]).toEqual(expect.arrayContaining(expected));
});
