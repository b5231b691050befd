/** Checks the figures in this chapter and its manual pages against the runs that they describe. */
import { afterEach, expect, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import type { ACL } from '#05-jute/records/data.js';
import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { settings } from '#07-standalone-startup/config/server-settings.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { formatAclEntry } from '#commands/shell/acl-parser.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { chapterText, siteText } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('03-acl');
const ACCESS = siteText('operations/access.md');

let zoo: SimulatedServer;
afterEach(() => zoo.stop());

async function start(superDigest = ''): Promise<void> {
  zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK, config: { superDigest } });
  await zoo.settle(zoo.start());
}

/** Connects a client and authenticates it with each of the digest credentials. */
async function client(name: string, ...logins: readonly string[]): Promise<ZooKeeper> {
  const connected = await zoo.settle(zoo.connect(name));
  for (const login of logins) connected.addAuthInfo('digest', login);
  return connected;
}

/** @returns `yes` on success, or the name of the error */
async function outcomeOf(request: Promise<unknown>): Promise<string> {
  try {
    await zoo.settle(request);
    return 'yes';
  } catch (error) {
    if (error instanceof KeeperException) return errorCodeName(error.code);
    throw error;
  }
}

/** One line per entry. */
const lines = (acl: readonly ACL[]): string[] => acl.map(formatAclEntry);

const forAudit: ACL = { perms: Perms.read, id: { scheme: 'digest', id: generateDigest('audit:ledger') } };

test('two teams share a node', async () => {
  await start();
  const w1 = await client('w1', 'payout:tonight');
  const auditor = await client('auditor', 'audit:ledger');
  // The permitted client goes last, so that its writes do not affect the others' results.
  const clients = [await client('guest'), auditor, w1];
  await zoo.settle(w1.create('/payout', 'batch=7', { acl: [...CREATOR_ALL_ACL, forAudit] }));
  const { acl } = await zoo.settle(w1.getACL('/payout'));
  const requests: Record<string, (one: ZooKeeper) => Promise<unknown>> = {
    'getData, getChildren, exists `/payout`': async (one) =>
      Promise.all([one.getData('/payout'), one.getChildren('/payout'), one.exists('/payout')]),
    'setData `/payout`': (one) => one.setData('/payout', 'batch=8'),
    'create `/payout/orders`': (one) => one.create('/payout/orders'),
    'delete `/payout/orders`': (one) => one.delete('/payout/orders'),
    'getACL `/payout`': (one) => one.getACL('/payout'),
    'setACL `/payout`': (one) => one.setACL('/payout', acl),
  };
  const rows: string[][] = [];
  for (const [description, send] of Object.entries(requests)) {
    const row = [description];
    for (const one of clients) row.push(await outcomeOf(send(one)));
    rows.push(row);
  }
  expect(rows).toEqual([
    ['getData, getChildren, exists `/payout`', 'NoAuth', 'yes', 'yes'],
    ['setData `/payout`', 'NoAuth', 'NoAuth', 'yes'],
    ['create `/payout/orders`', 'NoAuth', 'NoAuth', 'yes'],
    ['delete `/payout/orders`', 'NoAuth', 'NoAuth', 'yes'],
    ['getACL `/payout`', 'NoAuth', 'yes', 'yes'],
    ['setACL `/payout`', 'NoAuth', 'NoAuth', 'yes'],
  ]);
  expect(TEXT.fenceAfter('stores this ACL')).toEqual(lines(acl));
  expect(TEXT.fenceAfter('An auditor sees')).toEqual(lines((await zoo.settle(auditor.getACL('/payout'))).acl));
});

test('an open node below a protected node', async () => {
  await start();
  const w1 = await client('w1', 'payout:tonight');
  const guest = await client('guest');
  await zoo.settle(w1.create('/payout', '', { acl: CREATOR_ALL_ACL }));
  await zoo.settle(w1.create('/payout/orders', '17 orders'));
  expect(await outcomeOf(guest.getChildren('/payout'))).toBe('NoAuth');
  expect(await outcomeOf(guest.getData('/payout/orders'))).toBe('yes');
  expect(await outcomeOf(guest.setData('/payout/orders', '0 orders'))).toBe('yes');
  expect(await outcomeOf(guest.delete('/payout/orders'))).toBe('NoAuth');
  expect(await outcomeOf(guest.setACL('/payout/orders', [forAudit]))).toBe('yes');
  expect(await outcomeOf(w1.getData('/payout/orders'))).toBe('NoAuth');
  expect(TEXT.answerTo('A guest who does not know the password')).toMatch(
    /^Read it, change it and lock w1 out, but not delete it/,
  );
});

test('a client with two identities', async () => {
  await start();
  const w1 = await client('w1', 'w1:mine', 'payout:tonight');
  await zoo.settle(w1.create('/notes', '', { acl: CREATOR_ALL_ACL }));
  expect(TEXT.fenceAfter('one entry per password')).toEqual(lines((await zoo.settle(w1.getACL('/notes'))).acl));
  expect(await outcomeOf((await client('w2', 'payout:tonight')).getData('/notes'))).toBe('yes');
  expect(TEXT.answerTo('On a single connection')).toBe('Clients with either of the two passwords');
});

test('a wrong password', async () => {
  await start();
  const w1 = await client('w1', 'w1:mine');
  await zoo.settle(w1.create('/notes', '', { acl: CREATOR_ALL_ACL }));
  const mistyped = await client('w1 again', 'w1:mime');
  expect(await outcomeOf(mistyped.getData('/notes'))).toBe('NoAuth');
  const identities = (await zoo.settle(mistyped.whoAmI())).map(({ authScheme, user }) => `${authScheme}: ${user}`);
  expect(identities).toContain('digest: w1');
  expect(TEXT.answerTo('w1 mistypes its password')).toBe('Authentication succeeds, and the read fails with NoAuth');
});

test('a lock node that its holder cannot delete', async () => {
  await start();
  const w1 = await client('w1', 'payout:tonight');
  const acl = [...CREATOR_ALL_ACL, { perms: Perms.read | Perms.create, id: { scheme: 'world', id: 'anyone' } }];
  await zoo.settle(w1.create('/lock', '', { acl }));
  const w2 = await client('w2');
  const lockNode = await zoo.settle(w2.create('/lock/w2', '', { mode: CreateMode.ephemeral }));
  expect(await outcomeOf(w2.delete(lockNode))).toBe('NoAuth');
  await zoo.settle(w2.close());
  expect((await zoo.settle(w1.getChildren('/lock'))).children).toEqual([]);
});

test('the audit log', async () => {
  const logEntries: string[] = [];
  const log = new RealLog({ level: 'error', write: (entry) => logEntries.push(entry) });
  await using server = await startServer({ log, config: { 'audit.enable': true } });
  const w1 = await connect(server.connectString, { auth: [{ scheme: 'digest', auth: 'payout:tonight' }] });
  const guest = await connect(server.connectString);
  await w1.create('/payout', '', { acl: CREATOR_ALL_ACL });
  await w1.create('/payout/orders', '17 orders');
  await expect(guest.delete('/payout/orders')).rejects.toThrow(KeeperException);
  await guest.setACL('/payout/orders', [
    { perms: Perms.all, id: { scheme: 'digest', id: generateDigest('guest:mine') } },
  ]);
  await expect(w1.setData('/payout/orders', '18 orders')).rejects.toThrow(KeeperException);
  const auditLines = logEntries.flatMap(
    (entry) => / AUDIT (session=.*)\n$/.exec(entry)?.[1]?.replaceAll('\t', '  ') ?? [],
  );
  expect(withoutIds(ACCESS.fenceAfter('one line for each write'))).toEqual(withoutIds(auditLines));
  await Promise.all([w1.close(), guest.close()]);
});

/** Replaces session ids, which differ between runs, with their order of appearance. */
function withoutIds(entries: readonly string[]): string[] {
  const ids: string[] = [];
  return entries.map((entry) =>
    entry.replace(/0x[\da-f]+/, (id) => {
      if (!ids.includes(id)) ids.push(id);
      return `session ${ids.indexOf(id)}`;
    }),
  );
}

test('the limits and their defaults', () => {
  const rows = siteText('operations/limits.md').table(
    '| Key | Default | What it limits | What happens above the limit |',
  );
  for (const [key, defaultValue] of rows) {
    expect(settings().find(([, setting]) => `\`${setting.key}\`` === key)?.[1].default, key).toBe(defaultValue);
  }
});

test('the super user recovers from a lockout', async () => {
  const superDigest = generateDigest('super:way-back');
  expect(ACCESS.prose).toContain(`base64 \`\`\` \`\`\`text ${superDigest.slice('super:'.length)} \`\`\``);
  expect(ACCESS.prose).toContain(`DigestAuthenticationProvider.superDigest=${superDigest} `);
  await start(superDigest);
  const w1 = await client('w1');
  await zoo.settle(w1.create('/payout', '', { acl: [{ perms: Perms.all, id: { scheme: 'digest', id: 'w1:typo' } }] }));
  expect(await outcomeOf(w1.getData('/payout'))).toBe('NoAuth');
  const operator = await client('operator', 'super:way-back');
  expect(await outcomeOf(operator.setACL('/payout', CREATOR_ALL_ACL))).toBe('yes');
  // `auth` stands for the operator, so the team needs an entry of its own.
  const team = await client('w2', 'payout:tonight');
  expect(await outcomeOf(team.getData('/payout'))).toBe('NoAuth');
  const forTeam: ACL = { perms: Perms.all, id: { scheme: 'digest', id: generateDigest('payout:tonight') } };
  expect(ACCESS.prose).toContain(`setAcl -R /payout ${formatAclEntry(forTeam)} `);
  await zoo.settle(operator.setACL('/payout', [forTeam]));
  expect(await outcomeOf(team.getData('/payout'))).toBe('yes');
});
