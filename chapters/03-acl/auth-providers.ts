/**
 * The schemes: how an identity is proved, and which identities an entry of an ACL means.
 *
 * @apache server.auth.AuthenticationProvider
 */

import { Buffer } from 'node:buffer';
import { md5, sha1 } from '@noble/hashes/legacy.js';
import { sha224, sha256, sha384, sha512 } from '@noble/hashes/sha2.js';
import { sha3_224, sha3_256, sha3_384, sha3_512 } from '@noble/hashes/sha3.js';
import type { Connection } from '#00-introduction/world.js';
import { isInNetwork, isNetwork } from '#03-acl/ip-address.js';
import type { Id } from '#05-jute/records/data.js';
import { DerError } from '#security/tls/der.js';
import { isX500Name, subjectOf } from '#security/tls/x500-name.js';

/** Who has connected, as far as the connection shows it. */
export interface PeerInfo extends Pick<Connection, 'peerCertificate'> {
  readonly remote: { readonly host: string };
}

/** Who somebody is; null when nothing is proved. */
export type AuthResult = readonly Id[] | null;

export interface AuthProvider {
  readonly scheme: string;
  /** Whether the client had to prove it: only such identities stand for `auth:` in an ACL. */
  readonly isAuthenticated: boolean;
  /**
   * What a client has proved with an auth packet, or by the way in which it has connected.
   * @returns null when it proves nothing; a promise only where somebody else has to be asked
   */
  authenticate(auth: Buffer | null, peer: PeerInfo): AuthResult | Promise<AuthResult>;
  /** Whether an ACL may name it. */
  isValid(aclId: string): boolean;
  matches(id: string, aclId: string): boolean;
  /** The only ACL ids that `matches` can accept for an identity, for lookup in an index. Null or absent: any id may match. */
  matchingIds?(id: string): readonly string[] | null;
  /** The name of the user, without what is nobody's business. */
  userName(id: string): string;
}

/** Everybody: no proof is needed, and none is taken. */
export const worldProvider: AuthProvider = {
  scheme: 'world',
  isAuthenticated: false,
  authenticate: () => null,
  isValid: (aclId) => aclId === 'anyone',
  matches: (_id, aclId) => aclId === 'anyone',
  userName: (id) => id,
};

/** Every connection has its address as an identity, asked or not. */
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

/** How a password is hashed, by the names that Java has for it. */
export type DigestAlgorithm = 'SHA1' | `SHA-${1 | 224 | 256 | 384 | 512}` | `SHA3-${224 | 256 | 384 | 512}` | 'MD5';

// Its type is written out since the declarations of the package reach it, and its users have no @noble/hashes.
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
 * A user and a password, `user:password`. What an ACL holds, and what the server compares, is `user:hash`.
 * @param superDigest the `user:hash` of the one who may do everything; empty: nobody may
 * @param algorithm another one makes all hashes useless that lists hold already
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
 * The name in the certificate with which a client has connected by TLS: `CN=w1,OU=payout,O=Example`. It has this identity from
 * the start; an auth packet of this scheme adds nothing.
 * @param superUser the name of the one who may do everything; empty: nobody may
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

/** Null: it has a form that only whoever made it understands. */
function certificateSubject(certificate: Buffer): string | null {
  try {
    return subjectOf(certificate);
  } catch (error) {
    if (error instanceof DerError) return null;
    throw error;
  }
}

/**
 * The name of a user who has logged in by SASL (sasl-login.ts); an auth packet of this scheme proves nothing. Kerberos has given
 * the names their form. The user `super` is whoever an entry of this scheme names.
 * @param anyUserName the name by which an entry means all of them; empty: none does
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
