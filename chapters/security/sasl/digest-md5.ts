/**
 * DIGEST-MD5, a way to log in by SASL. Each side shows the other one that it knows the password, and neither says it:
 *
 *     client  (nothing)                            →
 *                                                  ←  realm, nonce                 server
 *             username, nonce, cnonce, response    →
 *                                                  ←  rspauth
 *
 * `response` and `rspauth` are hashes of the password with both nonces, which are new each time: who has heard one log-in can't
 * repeat it. He can try passwords until one fits, though, and MD5 makes that quick: over a network that others can read, it takes
 * TLS as well.
 *
 * Of RFC 2831 this is what ZooKeeper uses: what follows the log-in is neither signed nor encrypted (`qop=auth`).
 *
 * @apache util.SecurityUtils
 */
import { Buffer } from 'node:buffer';
import { md5 } from '@noble/hashes/legacy.js';
import type { Random } from '#00-introduction/world.js';

/** A log-in has failed. The message has no password in it. */
export class SaslError extends Error {
  override readonly name = 'SaslError';
}

export interface Credentials {
  readonly username: string;
  readonly password: string;
}

/** What is logged in to. Both sides know these names without being told. */
export interface SaslService {
  readonly protocol: string;
  readonly realm: string;
}

/** A server, for its clients. */
export const CLIENT_SERVICE: SaslService = { protocol: 'zookeeper', realm: 'zk-sasl-md5' };
/** A server, for the other ones of its ensemble. */
export const QUORUM_SERVICE: SaslService = { protocol: 'zookeeper-quorum', realm: 'zk-quorum-sasl-md5' };

/** No step of a log-in is longer. */
export const MAX_TOKEN_BYTES = 4096;

/** The one who logs in. */
export class DigestMd5Client {
  /** The server has shown that it knows the password, too. */
  isComplete = false;
  private readonly service: SaslService;
  private readonly credentials: Credentials;
  private readonly random: Random;
  /** What the server has to answer; null until it has been shown that this side knows the password. */
  private expected: string | null = null;

  constructor(service: SaslService, credentials: Credentials, random: Random) {
    this.service = service;
    this.credentials = credentials;
    this.random = random;
  }

  /**
   * @param token what the server has answered to the last step; to the first one, which has no bytes
   * @returns the next step; null after the last
   * @throws {SaslError}
   */
  next(token: Buffer): Buffer | null {
    const directives = readDirectives(token);
    if (this.expected === null) return this.respondToChallenge(directives);
    if (this.isComplete || !constantTimeEqual(directives.get('rspauth') ?? '', this.expected)) {
      throw new SaslError('the server has not shown that it knows the password');
    }
    this.isComplete = true;
    return null;
  }

  private respondToChallenge(directives: Directives): Buffer {
    const nonce = directives.get('nonce');
    if (nonce === undefined) throw new SaslError('the server has not begun a log-in by DIGEST-MD5');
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

/** With it begins the first step of GSSAPI, and of nothing else. */
const GSSAPI_BYTE = 0x60;

/** The one who is logged in to. It knows the password of each user; null: there is no such user. */
export type PasswordLookup = (username: string) => string | null;

/** One log-in, of one connection. It goes well once, or fails for good. */
export class DigestMd5Server {
  /** Who has shown that he knows his password; null as long as nobody has. */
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
   * @param token what the client sends next; with the first one it says nothing, whatever is in it
   * @returns the answer
   * @throws {SaslError} it has not proved who it is, and can't any more
   */
  next(token: Buffer): Buffer {
    const { step } = this;
    this.step = step === 'first' ? 'response' : 'none';
    if (step === 'none') throw new SaslError('this log-in is over');
    if (step === 'response') return this.verifyResponse(readDirectives(token));
    if (token[0] === GSSAPI_BYTE) {
      throw new SaslError('it wants Kerberos (GSSAPI); give it a password (DIGEST-MD5), or a certificate with TLS');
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
    if ((directives.get('qop') ?? 'auth') !== 'auth') throw new SaslError('only qop=auth is offered');
    if (cnonce === '') throw new SaslError('it has no cnonce');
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
    // Whether there is such a user can't be told by the time that it takes.
    const isValid = constantTimeEqual(directives.get('response') ?? '', digestOf(exchange, CLIENT_METHOD));
    if (!isValid || password === null) throw new SaslError('there is no such user, or the password is another one');
    this.user = username;
    return writeDirectives([`rspauth=${digestOf(exchange, SERVER_METHOD)}`]);
  }
}

// ------------------------------------------------------------------------------------------- the hashes

/** The number of the response to a nonce. There is only one. */
const NONCE_COUNT = '00000001';

const CLIENT_METHOD = 'AUTHENTICATE';
const SERVER_METHOD = '';

interface Exchange extends Credentials {
  readonly realm: string;
  readonly nonce: string;
  readonly cnonce: string;
  readonly digestUri: string;
  /** As whom the client wants to act. It is part of the hash, and nothing else: who has logged in is who he is. */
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

/** In ISO 8859-1 if that has all of the characters, and otherwise in UTF-8. */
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

/** Takes the same time wherever the difference is. */
function constantTimeEqual(one: string, other: string): boolean {
  let difference = one.length ^ other.length;
  for (let i = 0; i < other.length; i++) difference |= one.charCodeAt(i) ^ other.charCodeAt(i);
  return difference === 0;
}

// --------------------------------------------------------------------------------------- what is said

type Directives = ReadonlyMap<string, string>;

/** `name=value` or `name="value"`, then a comma or the end. */
const DIRECTIVE = /[ \t\r\n,]*([\w-]+)[ \t\r\n]*=[ \t\r\n]*(?:"((?:[^"\\]|\\.)*)"|([^ \t\r\n,"]*))[ \t\r\n]*(?=,|$)/sy;

/** @throws {SaslError} it is too long, or is no list of directives; one that must stand there once is there again */
function readDirectives(token: Buffer): Directives {
  if (token.length > MAX_TOKEN_BYTES)
    throw new SaslError(`a step has ${token.length} bytes; ${MAX_TOKEN_BYTES} may be`);
  const text = token.toString('latin1');
  const directives = new Map<string, string>();
  const pattern = new RegExp(DIRECTIVE);
  while (pattern.lastIndex < text.length) {
    const [, name = '', quotedValue, plain = ''] = pattern.exec(text) ?? [];
    if (name === '') throw new SaslError('a step is not what DIGEST-MD5 has');
    // A server may offer several realms; ZooKeeper has one.
    if (directives.has(name) && name !== 'realm') throw new SaslError(`a step has "${name}" twice`);
    if (!directives.has(name)) directives.set(name, quotedValue?.replace(/\\(.)/gs, '$1') ?? plain);
  }
  if (directives.get('charset') !== 'utf-8') return directives;
  return new Map([...directives].map(([name, value]) => [name, Buffer.from(value, 'latin1').toString('utf8')]));
}

const writeDirectives = (directives: readonly string[]): Buffer => Buffer.from(directives.join(), 'utf8');

const quote = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;

function requireEqual(directives: Directives, name: string, value: string): void {
  if (directives.get(name) !== value) throw new SaslError(`its "${name}" is not that of this log-in`);
}
