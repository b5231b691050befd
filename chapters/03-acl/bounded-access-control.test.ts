import * as fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import { AccessControl, type AccessSettings } from '#03-acl/access-control.js';
import { type AuthProvider, ipProvider, saslProvider } from '#03-acl/auth-providers.js';
import { BoundedAccessControl } from '#03-acl/bounded-access-control.js';
import type { ACL, Id } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { multi } from '#12-request-processors/operations/multi.js';
import { createRequest } from '#tests/clients/requests.js';
import { newState } from '#tests/fixtures/processor-fixtures.js';

const INVALID_ACL = KeeperException.of(ErrorCode.InvalidACL);

/** A custom scheme that cannot be indexed. */
const prefixProvider = (): AuthProvider => ({
  scheme: 'prefix',
  isAuthenticated: true,
  authenticate: () => null,
  isValid: () => true,
  matches: (id, aclId) => id.startsWith(aclId),
  userName: (id) => id,
});

const settingsWith = (...ownProviders: AuthProvider[]): AccessSettings => ({
  ...withDefaults({ dataDir: '/data', clientPort: 0, secureClientPort: 1 }),
  ownProviders,
});

const listOf = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const host = (index: number): Id => ({ scheme: 'ip', id: `10.0.${index >> 8}.${index & 0xff}` });
const user = (index: number): Id => ({ scheme: 'digest', id: `user${index}:hash` });
const auth = (perms: number): ACL => ({ perms, id: { scheme: 'auth', id: '' } });
const readers = (count: number, id: (index: number) => Id): ACL[] =>
  listOf(count, (i) => ({ perms: Perms.read, id: id(i) }));

describe('a permission check', () => {
  test('gives the same result as a scan of the whole list', async () => {
    const settings = settingsWith(saslProvider('b'), prefixProvider());
    const [plain, bounded] = [new AccessControl(settings), new BoundedAccessControl(settings)];
    const address = fc.constantFrom(
      '10.0.0.1',
      '10.0.0.129',
      '10.1.0.1',
      '138.0.0.1',
      'a00:1::',
      'a00:1::1',
      '::',
      'x',
    );
    const network = fc.tuple(address, fc.constantFrom('', '/0', '/1', '/15', '/24', '/25', '/32', '/127', '/129'));
    const named = fc.record({
      scheme: fc.constantFrom('digest', 'x509', 'sasl', 'prefix', 'world', 'super', 'unknown', null),
      id: fc.constantFrom('a', 'ab', 'b', 'super', 'anyone', '', null),
    });
    const asIp = (id: string): Id => ({ scheme: 'ip', id });
    const entry = fc.record({
      perms: fc.constantFrom(0, 1, 2, 4, 16),
      id: fc.oneof(
        named,
        network.map((parts) => asIp(parts.join(''))),
      ),
    });
    const client = fc.array(fc.oneof(named, address.map(asIp)), { maxLength: 5 });
    await fc.assert(
      fc.property(fc.array(entry, { maxLength: 20, size: 'max' }), fc.array(client), (acl, clients) => {
        for (const identities of clients) {
          for (const requiredPerms of [Perms.read, Perms.write, Perms.read | Perms.admin]) {
            expect(bounded.permits(acl, requiredPerms, identities)).toBe(plain.permits(acl, requiredPerms, identities));
          }
        }
      }),
      { numRuns: 400 },
    );
  });

  test.each([2, 30_000])('compares only the matching one of %i stored ip entries', (count) => {
    const access = new BoundedAccessControl(settingsWith());
    const acl = readers(count, host);
    using matches = vi.spyOn(ipProvider, 'matches');
    expect([count - 1, count].map((i) => access.permits(acl, Perms.read, [host(i)]))).toEqual([true, false]);
    expect(matches.mock.calls.length).toBe(1);
  });

  test('consults a custom scheme once per request, and again in a later one', async () => {
    const provider = prefixProvider();
    const matches = vi.spyOn(provider, 'matches');
    const access = new BoundedAccessControl(settingsWith(provider));
    const acl = readers(10, (i) => ({ scheme: 'prefix', id: `team${i}` }));
    const identities = [{ scheme: 'prefix', id: 'team9/alice' }];
    for (let step = 0; step < 100; step++) {
      expect([Perms.read, Perms.write].map((perms) => access.permits(acl, perms, identities))).toEqual([true, false]);
    }
    expect(matches.mock.calls.length).toBe(10);
    await Promise.resolve();
    matches.mockReturnValue(false);
    expect(access.permits(acl, Perms.read, identities)).toBe(false);
  });
});

describe('a new ACL', () => {
  const access = new BoundedAccessControl(settingsWith());

  test('is limited only by its size, also after auth is expanded', () => {
    expect(access.normalize(readers(5000, host), [])).toHaveLength(5000);
    expect(access.normalize(listOf(21, auth), listOf(50, user))).toHaveLength(1050);
    expect(() => access.normalize(listOf(5000, auth), listOf(50, user))).toThrow(INVALID_ACL);
  });

  test('expands a repeated auth entry once', () => {
    using expandEntry = vi.spyOn(access, 'expandEntry');
    const repeated = listOf(1000, () => auth(Perms.all));
    expect(access.normalize(repeated, listOf(5, user))).toHaveLength(5);
    expect(expandEntry.mock.calls.length).toBe(1);
  });

  test('in a multi is not expanded for the remaining steps once the total is too large', () => {
    const state = newState();
    const normalize = vi.spyOn(state.access, 'normalize');
    const identities = [{ scheme: 'digest', id: `${'u'.repeat(60_000)}:hash` }];
    const steps = listOf(500, (i) => ({
      type: OpCode.create,
      record: createRequest(`/n${i}`, { acl: [auth(Perms.all)] }),
    }));
    const context = {
      state,
      session: state.openSessions[0] ?? expect.unreachable(),
      identities,
      zxid: zxid(1n),
      timeMs: 0,
    };
    expect(() => multi.prepare(context, steps)).toThrow(INVALID_ACL);
    expect(normalize.mock.calls.length).toBeLessThan(40);
  });
});
