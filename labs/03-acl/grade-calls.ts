/** The differential check for lab 03: random calls with random ACLs and identities. */
import type { AccessControl, Identities } from '#03-acl/access-control.js';
import type { ACL, Id } from '#05-jute/records/data.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { ANYONE, AUTH, accessControl, clientOf, entry, login, network, outcomeOf, SUPER } from './grade-access.js';

type AccessModule = typeof import('#03-acl/access-control.js');

const GAPS = { permits: '03.1', expandEntry: '03.2', normalize: '03.3', redactFor: '03.4' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

const PERMS = [Perms.read, Perms.write, Perms.admin, Perms.read | Perms.admin, Perms.all];

/** Ids that a stored ACL can contain. */
const STORED_IDS: readonly Id[] = [
  ANYONE,
  login('w1'),
  login('w2'),
  network('10.0.0.0/8'),
  network('10.0.0.8'),
  // Left over from when the server had this scheme enabled.
  { scheme: 'sasl', id: 'w1' },
];
/** Ids that a client can send, including invalid ones. */
const REQUESTED_IDS: readonly Id[] = [
  ...STORED_IDS,
  AUTH,
  AUTH,
  { scheme: 'auth', id: 'w3' },
  { scheme: 'world', id: 'me' },
  { scheme: 'digest', id: 'w1' },
  { scheme: 'digest', id: null },
  { scheme: 'sasl', id: null },
  { scheme: null, id: 'anyone' },
];
const CLIENTS: readonly Identities[] = [clientOf(), clientOf('w1'), clientOf('w2', 'w1'), SUPER];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly acl: readonly ACL[] | null;
  readonly requiredPerms: number;
  readonly client: Identities;
  readonly skipACL: 'yes' | 'no';
}

export const ACCESS_COMPARISON: ComparisonSpec<AccessModule, Record<'yes' | 'no', AccessControl>, Step> = {
  setup: ({ AccessControl }, attempt) => ({
    no: accessControl(attempt, 'no', AccessControl),
    yes: accessControl(attempt, 'yes', AccessControl),
  }),
  generate: (random) => {
    const call = oneOf(random, CALLS);
    const isStoredAcl = call === 'permits' || call === 'redactFor';
    // Occasionally exceed the size limit, but only if duplicates are counted.
    const isLong = random.integer(8) === 0;
    const ids = isLong ? [login('w1'), login('w2')] : isStoredAcl ? STORED_IDS : REQUESTED_IDS;
    const acl = Array.from({ length: isLong ? 14 : random.integer(4) }, () =>
      entry(oneOf(random, PERMS), oneOf(random, ids)),
    );
    return {
      call,
      acl: acl.length === 0 && call !== 'redactFor' && random.withProbability(0.5) ? null : acl,
      requiredPerms: oneOf(random, PERMS),
      client: oneOf(random, CLIENTS),
      skipACL: random.integer(8) === 0 ? 'yes' : 'no',
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: (controls, { call, acl, requiredPerms, client, skipACL }) => {
    const access = controls[skipACL];
    switch (call) {
      case 'permits':
        return access.permits(acl, requiredPerms, client);
      case 'expandEntry':
        return (acl ?? []).map((one) => outcomeOf(() => access.expandEntry(one, client)));
      case 'normalize':
        return outcomeOf(() => access.normalize(acl, client));
      case 'redactFor': {
        const redacted = access.redactFor(acl ?? [], client);
        return { redacted, "the node's stored ACL": acl };
      }
    }
  },
  simplify: (step) => [
    ...simplifyToward<Step>({ client: clientOf(), skipACL: 'no' })(step),
    ...(step.acl ?? []).map((_, index) => ({ ...step, acl: (step.acl ?? []).toSpliced(index, 1) })),
  ],
};
