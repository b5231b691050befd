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
    const said = readDirectives(token);
    if (this.expected === null) return this.answer(said);
    if (this.isComplete || !areEqual(said.get('rspauth') ?? '', this.expected)) {
      throw new SaslError('the server has not shown that it knows the password');
    }
    this.isComplete = true;
    return null;
  }

  private answer(said: Directives): Buffer {
    const nonce = said.get('nonce');
    if (nonce === undefined) throw new SaslError('the server has not begun a log-in by DIGEST-MD5');
    const { protocol, realm } = this.service;
    const exchange: Exchange = {
      ...this.credentials,
      realm: said.get('realm') ?? '',
      ...{ nonce, cnonce: newNonce(this.random), digestUri: `${protocol}/${realm}`, authzid: undefined },
    };
    this.expected = digestOf(exchange, BY_SERVER);
    return writeDirectives([
      'charset=utf-8',
      `username=${quoted(exchange.username)}`,
      `realm=${quoted(exchange.realm)}`,
      `nonce=${quoted(nonce)}`,
      `nc=${FIRST}`,
      `cnonce=${quoted(exchange.cnonce)}`,
      `digest-uri=${quoted(exchange.digestUri)}`,
      `response=${digestOf(exchange, BY_CLIENT)}`,
      'qop=auth',
    ]);
  }
}

/** With it begins the first step of GSSAPI, and of nothing else. */
const GSSAPI_BYTE = 0x60;

/** The one who is logged in to. It knows the password of each user; null: there is no such user. */
export type PasswordOf = (username: string) => string | null;

/** One log-in, of one connection. It goes well once, or fails for good. */
export class DigestMd5Server {
  /** Who has shown that he knows his password; null as long as nobody has. */
  user: string | null = null;
  private readonly service: SaslService;
  private readonly passwordOf: PasswordOf;
  private readonly nonce: string;
  private step: 'first' | 'response' | 'none' = 'first';

  constructor(service: SaslService, passwordOf: PasswordOf, random: Random) {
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
    if (step === 'response') return this.check(readDirectives(token));
    if (token[0] === GSSAPI_BYTE) {
      throw new SaslError('it wants Kerberos (GSSAPI); give it a password (DIGEST-MD5), or a certificate with TLS');
    }
    return writeDirectives([
      `realm=${quoted(this.service.realm)}`,
      `nonce=${quoted(this.nonce)}`,
      'charset=utf-8',
      'algorithm=md5-sess',
    ]);
  }

  private check(said: Directives): Buffer {
    const { protocol, realm } = this.service;
    const digestUri = `${protocol}/${realm}`;
    const username = said.get('username') ?? '';
    const cnonce = said.get('cnonce') ?? '';
    requireEqual(said, 'nonce', this.nonce);
    requireEqual(said, 'realm', realm);
    requireEqual(said, 'digest-uri', digestUri);
    requireEqual(said, 'nc', FIRST);
    if ((said.get('qop') ?? 'auth') !== 'auth') throw new SaslError('only qop=auth is offered');
    if (cnonce === '') throw new SaslError('it has no cnonce');
    const password = this.passwordOf(username);
    const exchange: Exchange = {
      ...{ username, password: password ?? '', realm, nonce: this.nonce, cnonce, digestUri },
      authzid: said.get('authzid'),
    };
    // Whether there is such a user can't be told by the time that it takes.
    const isRight = areEqual(said.get('response') ?? '', digestOf(exchange, BY_CLIENT));
    if (!isRight || password === null) throw new SaslError('there is no such user, or the password is another one');
    this.user = username;
    return writeDirectives([`rspauth=${digestOf(exchange, BY_SERVER)}`]);
  }
}

// ------------------------------------------------------------------------------------------- the hashes

/** The number of the response to a nonce. There is only one. */
const FIRST = '00000001';

const BY_CLIENT = 'AUTHENTICATE';
const BY_SERVER = '';

interface Exchange extends Credentials {
  readonly realm: string;
  readonly nonce: string;
  readonly cnonce: string;
  readonly digestUri: string;
  /** As whom the client wants to act. It is part of the hash, and nothing else: who has logged in is who he is. */
  readonly authzid: string | undefined;
}

function digestOf(exchange: Exchange, by: typeof BY_CLIENT | typeof BY_SERVER): string {
  const { username, realm, password, nonce, cnonce, digestUri, authzid } = exchange;
  const secret = md5(Buffer.concat([hashed(username), COLON, hashed(realm), COLON, hashed(password)]));
  const session = [nonce, cnonce, ...(authzid === undefined ? [] : [authzid])].map((part) => `:${part}`).join('');
  const key = hex(md5(Buffer.concat([secret, Buffer.from(session, 'utf8')])));
  const what = hex(md5(Buffer.from(`${by}:${digestUri}`, 'utf8')));
  return hex(md5(Buffer.from(`${key}:${nonce}:${FIRST}:${cnonce}:auth:${what}`, 'utf8')));
}

const COLON = Buffer.from(':');

/** In ISO 8859-1 if that has all of the characters, and otherwise in UTF-8. */
const hashed = (text: string): Buffer =>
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
function areEqual(one: string, other: string): boolean {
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
  const found = new Map<string, string>();
  const pattern = new RegExp(DIRECTIVE);
  while (pattern.lastIndex < text.length) {
    const [, name = '', inQuotes, plain = ''] = pattern.exec(text) ?? [];
    if (name === '') throw new SaslError('a step is not what DIGEST-MD5 has');
    // A server may offer several realms; ZooKeeper has one.
    if (found.has(name) && name !== 'realm') throw new SaslError(`a step has "${name}" twice`);
    if (!found.has(name)) found.set(name, inQuotes?.replace(/\\(.)/gs, '$1') ?? plain);
  }
  if (found.get('charset') !== 'utf-8') return found;
  return new Map([...found].map(([name, value]) => [name, Buffer.from(value, 'latin1').toString('utf8')]));
}

const writeDirectives = (directives: readonly string[]): Buffer => Buffer.from(directives.join(), 'utf8');

const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;

function requireEqual(said: Directives, name: string, value: string): void {
  if (said.get(name) !== value) throw new SaslError(`its "${name}" is not that of this log-in`);
}
