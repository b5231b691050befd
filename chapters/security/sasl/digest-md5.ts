/**
 * The SASL mechanism DIGEST-MD5. Client and server each prove that they know the password, without sending it:
 *
 *     client  (empty token)                        →
 *                                                  ←  realm, nonce                 server
 *             username, nonce, cnonce, response    →
 *                                                  ←  rspauth
 *
 * `response` and `rspauth` are hashes of the password and both nonces. The nonces are fresh each time, so an
 * eavesdropper cannot replay the exchange. An offline dictionary attack is still possible, and MD5 makes it fast: use
 * TLS as well on an untrusted network.
 *
 * This is the subset of RFC 2831 that ZooKeeper uses, `qop=auth`: later traffic is neither signed nor encrypted.
 *
 * @apache util.SecurityUtils
 */
import { Buffer } from 'node:buffer';
import { md5 } from '@noble/hashes/legacy.js';
import type { Random } from '#00-introduction/world.js';
import { constantTimeEqual } from '#runtime/constant-time-equal.js';

/** Authentication failed. The message never contains a password. */
export class SaslError extends Error {
  override readonly name = 'SaslError';
}

export interface Credentials {
  readonly username: string;
  readonly password: string;
}

/** The service that a client authenticates to. Both sides know these names in advance. */
export interface SaslService {
  readonly protocol: string;
  readonly realm: string;
}

/** For clients that connect to a server. */
export const CLIENT_SERVICE: SaslService = { protocol: 'zookeeper', realm: 'zk-sasl-md5' };
/** For connections between the servers of an ensemble. */
export const QUORUM_SERVICE: SaslService = { protocol: 'zookeeper-quorum', realm: 'zk-quorum-sasl-md5' };

/** The size limit of a challenge or a response. */
export const MAX_TOKEN_BYTES = 4096;

/** The client side of one authentication exchange. */
export class DigestMd5Client {
  /** Whether the server has proved that it knows the password too. */
  isComplete = false;
  private readonly service: SaslService;
  private readonly credentials: Credentials;
  private readonly random: Random;
  /** The `rspauth` that the server must send; null until the client has answered the challenge. */
  private expected: string | null = null;

  constructor(service: SaslService, credentials: Credentials, random: Random) {
    this.service = service;
    this.credentials = credentials;
    this.random = random;
  }

  /**
   * @param token the server's latest token, starting with its reply to the client's initial empty token
   * @returns the next token to send, or null when the exchange is complete
   * @throws {SaslError}
   */
  next(token: Buffer): Buffer | null {
    const directives = readDirectives(token);
    if (this.expected === null) return this.respondToChallenge(directives);
    if (this.isComplete || !constantTimeEqual(directives.get('rspauth') ?? '', this.expected)) {
      throw new SaslError('the server did not prove that it knows the password');
    }
    this.isComplete = true;
    return null;
  }

  private respondToChallenge(directives: Directives): Buffer {
    const nonce = directives.get('nonce');
    if (nonce === undefined) throw new SaslError('the server did not send a DIGEST-MD5 challenge');
    const { protocol, realm } = this.service;
    const exchange: Exchange = {
      ...this.credentials,
      realm: directives.get('realm') ?? '',
      nonce,
      cnonce: newNonce(this.random),
      digestUri: `${protocol}/${realm}`,
      authzid: undefined,
    };
    this.expected = digestOf(exchange, SERVER_METHOD);
    return writeDirectives([
      'charset=utf-8',
      `username=${quote(exchange.username)}`,
      `realm=${quote(exchange.realm)}`,
      `nonce=${quote(nonce)}`,
      `nc=${NONCE_COUNT}`,
      `cnonce=${quote(exchange.cnonce)}`,
      `digest-uri=${quote(exchange.digestUri)}`,
      `response=${digestOf(exchange, CLIENT_METHOD)}`,
      'qop=auth',
    ]);
  }
}

/** The first byte of an initial GSSAPI token, which no other mechanism starts with. */
const GSSAPI_BYTE = 0x60;

/** Returns a user's password, or null for an unknown user. */
export type PasswordLookup = (username: string) => string | null;

/** The server side of one connection's authentication exchange. It allows a single attempt. */
export class DigestMd5Server {
  /** The authenticated user; null until authentication succeeds. */
  user: string | null = null;
  private readonly service: SaslService;
  private readonly passwordOf: PasswordLookup;
  private readonly nonce: string;
  private step: 'first' | 'response' | 'none' = 'first';

  constructor(service: SaslService, passwordOf: PasswordLookup, random: Random) {
    this.service = service;
    this.passwordOf = passwordOf;
    this.nonce = newNonce(random);
  }

  /**
   * @param token the client's next token; the first one is ignored unless it asks for GSSAPI
   * @returns the token to send back
   * @throws {SaslError} if authentication fails, which ends the exchange
   */
  next(token: Buffer): Buffer {
    const { step } = this;
    this.step = step === 'first' ? 'response' : 'none';
    if (step === 'none') throw new SaslError('the SASL exchange has already ended');
    if (step === 'response') return this.verifyResponse(readDirectives(token));
    if (token[0] === GSSAPI_BYTE) {
      throw new SaslError(
        'Kerberos (GSSAPI) is not supported; use a password (DIGEST-MD5) or a TLS client certificate',
      );
    }
    return writeDirectives([
      `realm=${quote(this.service.realm)}`,
      `nonce=${quote(this.nonce)}`,
      'charset=utf-8',
      'algorithm=md5-sess',
    ]);
  }

  private verifyResponse(directives: Directives): Buffer {
    const { protocol, realm } = this.service;
    const digestUri = `${protocol}/${realm}`;
    const username = directives.get('username') ?? '';
    const cnonce = directives.get('cnonce') ?? '';
    requireEqual(directives, 'nonce', this.nonce);
    requireEqual(directives, 'realm', realm);
    requireEqual(directives, 'digest-uri', digestUri);
    requireEqual(directives, 'nc', NONCE_COUNT);
    if ((directives.get('qop') ?? 'auth') !== 'auth') throw new SaslError('only qop=auth is supported');
    if (cnonce === '') throw new SaslError('the response has no cnonce');
    const password = this.passwordOf(username);
    const exchange: Exchange = {
      username,
      password: password ?? '',
      realm,
      nonce: this.nonce,
      cnonce,
      digestUri,
      authzid: directives.get('authzid'),
    };
    // Hash even for an unknown user, so that timing does not reveal which users exist.
    const isValid = constantTimeEqual(directives.get('response') ?? '', digestOf(exchange, CLIENT_METHOD));
    if (!isValid || password === null) throw new SaslError('unknown user or wrong password');
    this.user = username;
    return writeDirectives([`rspauth=${digestOf(exchange, SERVER_METHOD)}`]);
  }
}

// ---------------------------------------------------------------------------------------------- digests

/** Each nonce is used for exactly one response. */
const NONCE_COUNT = '00000001';

const CLIENT_METHOD = 'AUTHENTICATE';
const SERVER_METHOD = '';

interface Exchange extends Credentials {
  readonly realm: string;
  readonly nonce: string;
  readonly cnonce: string;
  readonly digestUri: string;
  /** The identity that the client asks to act as. It only enters the digest; the session gets `username`. */
  readonly authzid: string | undefined;
}

function digestOf(exchange: Exchange, method: typeof CLIENT_METHOD | typeof SERVER_METHOD): string {
  const { username, realm, password, nonce, cnonce, digestUri, authzid } = exchange;
  const secret = md5(
    Buffer.concat([encodeForHash(username), COLON, encodeForHash(realm), COLON, encodeForHash(password)]),
  );
  const session = [nonce, cnonce, ...(authzid === undefined ? [] : [authzid])].map((part) => `:${part}`).join('');
  const key = hex(md5(Buffer.concat([secret, Buffer.from(session, 'utf8')])));
  const ha2 = hex(md5(Buffer.from(`${method}:${digestUri}`, 'utf8')));
  return hex(md5(Buffer.from(`${key}:${nonce}:${NONCE_COUNT}:${cnonce}:auth:${ha2}`, 'utf8')));
}

const COLON = Buffer.from(':');

/** RFC 2831 hashes a string as ISO 8859-1 if every character fits, and as UTF-8 otherwise. */
const encodeForHash = (text: string): Buffer =>
  Buffer.from(text, [...text].every((character) => character <= '\u00ff') ? 'latin1' : 'utf8');

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const newNonce = (random: Random): string =>
  Array.from({ length: 4 }, () =>
    random
      .integer(2 ** 32)
      .toString(16)
      .padStart(8, '0'),
  ).join('');

// ------------------------------------------------------------------------------------------ wire format

type Directives = ReadonlyMap<string, string>;

/** `name=value` or `name="value"`, followed by a comma or the end of the token. */
const DIRECTIVE = /[ \t\r\n,]*([\w-]+)[ \t\r\n]*=[ \t\r\n]*(?:"((?:[^"\\]|\\.)*)"|([^ \t\r\n,"]*))[ \t\r\n]*(?=,|$)/sy;

/** @throws {SaslError} if the token is too long, is malformed, or repeats a directive other than `realm` */
function readDirectives(token: Buffer): Directives {
  if (token.length > MAX_TOKEN_BYTES)
    throw new SaslError(`the SASL token has ${token.length} bytes; the limit is ${MAX_TOKEN_BYTES}`);
  const text = token.toString('latin1');
  const directives = new Map<string, string>();
  const pattern = new RegExp(DIRECTIVE);
  while (pattern.lastIndex < text.length) {
    const [, name = '', quotedValue, plain = ''] = pattern.exec(text) ?? [];
    if (name === '') throw new SaslError('malformed DIGEST-MD5 token');
    // A server may offer several realms; ZooKeeper has one.
    if (directives.has(name) && name !== 'realm') throw new SaslError(`the SASL token repeats the directive "${name}"`);
    if (!directives.has(name)) directives.set(name, quotedValue?.replace(/\\(.)/gs, '$1') ?? plain);
  }
  if (directives.get('charset') !== 'utf-8') return directives;
  return new Map([...directives].map(([name, value]) => [name, Buffer.from(value, 'latin1').toString('utf8')]));
}

const writeDirectives = (directives: readonly string[]): Buffer => Buffer.from(directives.join(), 'utf8');

const quote = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;

function requireEqual(directives: Directives, name: string, value: string): void {
  if (directives.get(name) !== value) throw new SaslError(`the response has a missing or wrong "${name}"`);
}
