/**
 * The built-in auth providers. Each one defines how clients authenticate with its scheme and which identities an ACL
 * entry matches.
 *
 * @apache server.auth.AuthenticationProvider
 */

import { Buffer } from 'node:buffer';
import { md5, sha1 } from '@noble/hashes/legacy.js';
import { sha224, sha256, sha384, sha512 } from '@noble/hashes/sha2.js';
import { sha3_224, sha3_256, sha3_384, sha3_512 } from '@noble/hashes/sha3.js';
import type { Connection } from '#00-introduction/world.js';
import { isInNetwork, isNetwork } from '#03-acl/schemes/ip-address.js';
import type { Id } from '#05-jute/records/data.js';
import { DerError } from '#security/tls/der.js';
import { isX500Name, subjectOf } from '#security/tls/x500-name.js';

/** What the connection reveals about the client. */
export interface PeerInfo extends Pick<Connection, 'peerCertificate'> {
  readonly remote: { readonly host: string };
}

/** The authenticated identities, or null if authentication failed. */
export type AuthResult = readonly Id[] | null;

export interface AuthProvider {
  readonly scheme: string;
  /** Whether identities of this scheme require proof. Only those are substituted for `auth:` in an ACL. */
  readonly isAuthenticated: boolean;
  /**
   * Authenticates a client from an auth packet or from its connection.
   * @returns null if authentication fails; a promise only if the provider has to consult an external service
   */
  authenticate(auth: Buffer | null, peer: PeerInfo): AuthResult | Promise<AuthResult>;
  /** Whether this id may appear in an ACL. */
  isValid(aclId: string): boolean;
  matches(id: string, aclId: string): boolean;
  /** The only ACL ids that `matches` can accept for an identity, for lookup in an index. Null or absent: any id may match. */
  matchingIds?(id: string): readonly string[] | null;
  /** The user name in an id, without any secret part. */
  userName(id: string): string;
}

/** Matches every client. Clients neither need to nor can authenticate with this scheme. */
export const worldProvider: AuthProvider = {
  scheme: 'world',
  isAuthenticated: false,
  authenticate: () => null,
  isValid: (aclId) => aclId === 'anyone',
  matches: (_id, aclId) => aclId === 'anyone',
  userName: (id) => id,
};

/** Every connection automatically has its IP address as an identity. */
export const ipProvider: AuthProvider = {
  scheme: 'ip',
  isAuthenticated: false,
  authenticate: (_auth, { remote }) => [ipIdentity(remote.host)],
  isValid: isNetwork,
  matches: isInNetwork,
  userName: (id) => id,
};

export function ipIdentity(host: string): Id {
  return { scheme: 'ip', id: host.replace(/^::ffff:(?=\d+\.)/i, '').replace(/%.*$/, '') };
}

export const SUPER_SCHEME = 'super';
export const SASL_SCHEME = 'sasl';

/** The password hash algorithm, by its Java name. */
export type DigestAlgorithm = 'SHA1' | `SHA-${1 | 224 | 256 | 384 | 512}` | `SHA3-${224 | 256 | 384 | 512}` | 'MD5';

// The type is explicit because it appears in the package's declarations, and users do not have @noble/hashes installed.
export const DIGEST_ALGORITHMS: Readonly<Record<DigestAlgorithm, (bytes: Uint8Array) => Uint8Array>> = {
  SHA1: sha1,
  'SHA-1': sha1,
  'SHA-224': sha224,
  'SHA-256': sha256,
  'SHA-384': sha384,
  'SHA-512': sha512,
  'SHA3-224': sha3_224,
  'SHA3-256': sha3_256,
  'SHA3-384': sha3_384,
  'SHA3-512': sha3_512,
  MD5: md5,
};

/**
 * Password authentication. The client sends `user:password`; ACLs store, and the server compares, `user:hash`.
 * @param superDigest the super user's `user:hash`, or empty if there is no super user
 * @param algorithm changing it invalidates all hashes in existing ACLs
 */
export function digestProvider(superDigest: string, algorithm: DigestAlgorithm = 'SHA1'): AuthProvider {
  return {
    scheme: 'digest',
    isAuthenticated: true,
    authenticate(auth) {
      if (auth === null) return null;
      const id = generateDigest(auth.toString('utf8'), algorithm);
      const identity = { scheme: 'digest', id };
      return id === superDigest ? [{ scheme: SUPER_SCHEME, id: '' }, identity] : [identity];
    },
    isValid: (aclId) => /^[^:]*:[^:]+$/.test(aclId),
    matches: (id, aclId) => id === aclId,
    matchingIds: (id) => [id],
    userName,
  };
}

/** @param userAndPassword `user:password` */
export function generateDigest(userAndPassword: string, algorithm: DigestAlgorithm = 'SHA1'): string {
  const hash = DIGEST_ALGORITHMS[algorithm](Buffer.from(userAndPassword, 'utf8'));
  return `${userName(userAndPassword)}:${Buffer.from(hash).toString('base64')}`;
}

const userName = (id: string): string => id.split(':', 1)[0] ?? '';

/**
 * Authenticates a TLS client by its certificate subject, such as `CN=w1,OU=payout,O=Example`. The client has this
 * identity as soon as it connects, and an auth packet of this scheme adds nothing.
 * @param superUser the super user's subject, or empty if there is no super user
 * @apache server.auth.X509AuthenticationProvider
 */
export function x509Provider(superUser: string): AuthProvider {
  return {
    scheme: 'x509',
    isAuthenticated: true,
    authenticate(_auth, { peerCertificate }) {
      const id = peerCertificate ? certificateSubject(peerCertificate) : null;
      if (id === null) return null;
      const identity = { scheme: 'x509', id };
      return superUser !== '' && id === superUser ? [{ scheme: SUPER_SCHEME, id }, identity] : [identity];
    },
    isValid: isX500Name,
    matches: (id, aclId) => id === aclId,
    matchingIds: (id) => [id],
    userName: (id) => id,
  };
}

/** Returns null if the certificate cannot be parsed. */
function certificateSubject(certificate: Buffer): string | null {
  try {
    return subjectOf(certificate);
  } catch (error) {
    if (error instanceof DerError) return null;
    throw error;
  }
}

/**
 * Identifies a user who has logged in with SASL (schemes/sasl-login.ts). An auth packet of this scheme always fails. Ids have
 * the form of Kerberos principals. The user `super` matches every entry of this scheme.
 * @param anyUserName an ACL id that matches every SASL user, or empty if there is none
 * @apache server.auth.SASLAuthenticationProvider
 */
export function saslProvider(anyUserName: string): AuthProvider {
  return {
    scheme: SASL_SCHEME,
    isAuthenticated: true,
    authenticate: () => null,
    isValid: (aclId) => /^[^@]*$|^[^/@]*(\/[^/@]*)?@[^/@]*$/.test(aclId),
    matches: (id, aclId) => id === 'super' || id === aclId || (anyUserName !== '' && aclId === anyUserName),
    matchingIds: (id) => (id === 'super' ? null : [id, anyUserName]),
    userName: (id) => id,
  };
}
