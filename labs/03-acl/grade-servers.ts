/** The server configurations of the differential test, each with clients that could connect to it. */
import type { AccessSettings, Identities } from '#03-acl/access-control.js';
import { type AuthProvider, ipIdentity, saslProvider } from '#03-acl/auth-providers.js';
import type { Id } from '#05-jute/records/data.js';
import { clientOf, login } from './grade-access.js';

export interface Server {
  /** As shown in a report. */
  readonly description: string;
  readonly settings: Partial<AccessSettings>;
  /** The first is unauthenticated. */
  readonly clients: readonly Identities[];
}

/** The same id is valid in both schemes. */
export const CERTIFICATE: Id = { scheme: 'x509', id: 'CN=w1' };
export const PRINCIPAL: Id = { scheme: 'sasl', id: 'CN=w1' };
export const RACK: Id = { scheme: 'rack', id: 'eu:7' };

/** A custom scheme that, like `ip`, needs no proof. */
const rackProvider: AuthProvider = {
  scheme: 'rack',
  isAuthenticated: false,
  authenticate: (auth) => (auth === null ? null : [{ scheme: 'rack', id: auth.toString() }]),
  isValid: (aclId) => aclId !== '',
  matches: (id, aclId) => id === aclId,
  userName: (id) => id,
};

const DIGEST_CLIENTS: readonly Identities[] = [
  clientOf(),
  clientOf('w1'),
  clientOf('w2', 'w1'),
  [...clientOf(), { scheme: 'super', id: '' }, login('super')],
  // The requests that the server issues itself have no identities.
  [],
];

export const SERVERS: readonly Server[] = [
  { description: 'the default schemes', settings: {}, clients: DIGEST_CLIENTS },
  {
    description: 'also x509, sasl and a custom scheme, rack',
    settings: { secureClientPort: 2281, ownProviders: [saslProvider(''), rackProvider] },
    clients: [
      [...clientOf(), RACK],
      [...clientOf(), CERTIFICATE],
      [...clientOf(), PRINCIPAL],
      [...clientOf(), { ...CERTIFICATE, scheme: 'super' }, CERTIFICATE],
      [...clientOf('w1'), CERTIFICATE, PRINCIPAL, RACK],
      [ipIdentity('fd00:0:0:0:0:0:0:7'), { scheme: 'sasl', id: 'super' }],
    ],
  },
  // A follower with other settings can forward a request with an identity of a scheme that this server does not know.
  { description: 'digest disabled', settings: { digestSchemeEnabled: false }, clients: [clientOf(), clientOf('w1')] },
  { description: 'skipACL=yes', settings: { skipAcl: true }, clients: DIGEST_CLIENTS },
];
