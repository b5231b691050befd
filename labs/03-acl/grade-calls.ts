/** The differential check for lab 03: random calls with random ACLs and identities. */
import type { AccessControl, Identities } from '#03-acl/access-control.js';
import type { ACL, Id } from '#05-jute/records/data.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { withDisplayName } from '../runner/report/format-value.js';
import { ANYONE, AUTH, entry, login, network, outcomeOf, SETTINGS } from './grade-access.js';
import { CERTIFICATE, PRINCIPAL, RACK, SERVERS, type Server } from './grade-servers.js';

type AccessModule = typeof import('#03-acl/access-control.js');

const GAPS = { permits: '03.1', expandEntry: '03.2', normalize: '03.3', redactFor: '03.4' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

export const ACCESS_SITUATIONS = {
  laterIdentity: "only a client's second identity of a scheme matches",
  otherScheme: 'an entry has the id of a client, but in another scheme',
  unknownScheme: 'a stored entry has a scheme that the server does not know',
  severalIdentities: 'auth expands to several identities',
  noIdentity: 'auth from a client without an authenticated identity',
  nullId: 'a null id in a known scheme',
  invalidWithSkipAcl: 'an invalid entry on a server that skips ACL checks',
  sameIdTwoSchemes: 'two entries differ only in their scheme',
  exactlyAtLimit: 'an ACL of exactly the maximum size',
  overLimit: 'an ACL that is too large only because duplicates count',
  redactedWithoutDigest: 'a hash is redacted on a server with digest disabled',
  colonKept: 'an id of another scheme contains a colon, and is not redacted',
} as const;

const PERMS = [Perms.read, Perms.write, Perms.admin, Perms.read | Perms.admin, Perms.all];

/** Ids that a stored ACL can contain. Some are left over from when the server had other schemes enabled. */
const STORED_IDS: readonly Id[] = [
  ANYONE,
  login('w1'),
  login('w1'),
  login('w2'),
  login(''),
  login('ops@example.com'),
  { scheme: 'world', id: 'me' },
  { scheme: 'sasl', id: 'anyone' },
  network('10.0.0.0/8'),
  network('10.0.0.8'),
  network('fd00:0:0:0:0:0:0:0/8'),
  CERTIFICATE,
  PRINCIPAL,
  RACK,
];
/** Ids that a client can send, including invalid ones. */
const REQUESTED_IDS: readonly Id[] = [
  ...STORED_IDS,
  AUTH,
  AUTH,
  AUTH,
  { scheme: 'auth', id: 'w3' },
  { scheme: 'auth', id: null },
  { scheme: 'world', id: null },
  { scheme: 'digest', id: 'w1' },
  { scheme: 'digest', id: '' },
  { scheme: 'digest', id: null },
  { scheme: 'sasl', id: null },
  { scheme: 'super', id: '' },
  { scheme: null, id: 'anyone' },
];
/** Their entries take 50 bytes each, so `FULL_LENGTH` of them are exactly at the size limit. */
const LONG_IDS: readonly Id[] = [login('w10'), login('w11')];
const FULL_LENGTH = SETTINGS.juteMaxBufferBytes / 50;

interface Step {
  readonly call: keyof typeof GAPS;
  readonly acl: readonly ACL[] | null;
  readonly requiredPerms: number;
  readonly client: Identities;
}

interface Fixture {
  readonly access: AccessControl;
  readonly server: Server;
}

export const ACCESS_COMPARISON: ComparisonSpec<AccessModule, Fixture, Step, Server> = {
  configurations: SERVERS,
  sequences: 800,
  setup: ({ AccessControl }, attempt, server) => {
    const description = `${server.description}, jute.maxbuffer=${SETTINGS.juteMaxBufferBytes}`;
    const settings = withDisplayName({ ...SETTINGS, ...server.settings }, description);
    return { access: attempt.construct('access', AccessControl, settings), server };
  },
  generate: (random, _index, { clients }) => {
    const call = oneOf(random, CALLS);
    const acl = generateAcl(random, call);
    return {
      call,
      acl: acl.length === 0 && call !== 'redactFor' && random.withProbability(0.5) ? null : acl,
      requiredPerms: oneOf(random, PERMS),
      client: oneOf(random, clients),
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => {
    // Copies, so that code which modifies its arguments cannot change what the reference receives.
    const acl = step.acl?.map(({ perms, id }) => entry(perms, { ...id })) ?? null;
    const client = step.client.map((id) => ({ ...id }));
    const result = callGap(fixture.access, { ...step, acl, client });
    countSituations(fixture.server, step, result);
    return step.call === 'redactFor' ? { redacted: result, "the node's stored ACL": acl } : result;
  },
  simplify: (step) => (step.acl ?? []).map((_, index) => ({ ...step, acl: (step.acl ?? []).toSpliced(index, 1) })),
};

function generateAcl(random: SeededRandom, call: Step['call']): ACL[] {
  const generate = (length: number, ids: readonly Id[], perms = [0, ...PERMS]): ACL[] =>
    Array.from({ length }, () => entry(oneOf(random, perms), oneOf(random, ids)));
  if (call === 'permits' || call === 'redactFor') return generate(random.integer(4), STORED_IDS);
  if (call === 'expandEntry') return generate(1, REQUESTED_IDS);
  // An ACL is never both too large and malformed, because the contract does not say which error it then gets.
  switch (random.integer(6)) {
    case 0:
      return generate(FULL_LENGTH + random.integer(2), LONG_IDS);
    case 1:
      return generate(FULL_LENGTH / 2 + random.integer(3), [AUTH]);
    case 2:
      return generate(2 + random.integer(4), [AUTH, ANYONE, login('w1'), CERTIFICATE, PRINCIPAL], [Perms.all]);
    default:
      return generate(random.integer(4), REQUESTED_IDS);
  }
}

function callGap(access: AccessControl, { call, acl, requiredPerms, client }: Step): unknown {
  switch (call) {
    case 'permits':
      return access.permits(acl, requiredPerms, client);
    case 'expandEntry':
      return (acl ?? []).map((one) => outcomeOf(() => access.expandEntry(one, client)))[0];
    case 'normalize':
      return outcomeOf(() => access.normalize(acl, client));
    case 'redactFor':
      return access.redactFor(acl ?? [], client);
  }
}

function countSituations({ settings }: Server, { call, acl, client }: Step, result: unknown): void {
  const reachIf = (hasOccurred: boolean, situation: keyof typeof ACCESS_SITUATIONS): void => {
    if (hasOccurred) reach(ACCESS_SITUATIONS[situation]);
  };
  const sent = (acl ?? []).map(({ id }) => id);
  const returned = Array.isArray(result) ? (result as ACL[]).map(({ id }) => id) : [];
  const has = (ids: Identities, { scheme, id }: Id): boolean =>
    ids.some((each) => each.scheme === scheme && each.id === id);
  if (call === 'permits' && !settings.skipAcl) {
    const second = client.filter(({ scheme }) => scheme === 'digest')[1];
    reachIf(result === true && sent.length === 1 && second !== undefined && has(sent, second), 'laterIdentity');
    reachIf(result === false && has(sent, CERTIFICATE) && has(client, PRINCIPAL), 'otherScheme');
    reachIf(has(sent, RACK) && settings.ownProviders === undefined, 'unknownScheme');
  } else if (call === 'expandEntry') {
    reachIf(returned.length > 1, 'severalIdentities');
    reachIf(has(sent, AUTH) && result === 'InvalidACL', 'noIdentity');
    reachIf(result === 'MarshallingError', 'nullId');
    reachIf(result === 'InvalidACL' && settings.skipAcl === true, 'invalidWithSkipAcl');
  } else if (call === 'normalize') {
    const isLong = LONG_IDS.some((id) => has(sent, id)) && settings.digestSchemeEnabled !== false;
    reachIf(
      acl?.every(({ perms }) => perms === Perms.all) === true && has(returned, CERTIFICATE) && has(returned, PRINCIPAL),
      'sameIdTwoSchemes',
    );
    reachIf(isLong && sent.length === FULL_LENGTH && returned.length > 0, 'exactlyAtLimit');
    reachIf(isLong && result === 'InvalidACL', 'overLimit');
  } else if (call === 'redactFor' && has(returned, { scheme: 'digest', id: 'w1:x' })) {
    reachIf(settings.digestSchemeEnabled === false, 'redactedWithoutDigest');
    reachIf(has(returned, RACK), 'colonKept');
  }
}
