import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import {
  CLIENT_SERVICE,
  DigestMd5Client,
  DigestMd5Server,
  MAX_TOKEN_BYTES,
  SaslError,
} from '#security/sasl/digest-md5.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

/** Makes both nonces `0000002a` repeated four times. */
const random = { integer: () => 42 };
const BOB = { username: 'bob', password: 'secret' };
const EMPTY = Buffer.alloc(0);

const newServer = () =>
  new DigestMd5Server(CLIENT_SERVICE, (name) => (name === BOB.username ? BOB.password : null), random);
const newClient = (credentials = BOB) => new DigestMd5Client(CLIENT_SERVICE, credentials, random);
const afterChallenge = () => {
  const server = newServer();
  return { server, challenge: server.next(EMPTY) };
};
/** The response that the Python library pure-sasl sends for these nonces. */
const RESPONSE =
  'qop=auth,realm="zk-sasl-md5",username="bob",nonce="0000002a0000002a0000002a0000002a",' +
  'cnonce="0000002a0000002a0000002a0000002a",nc=00000001,digest-uri="zookeeper/zk-sasl-md5",' +
  'response=fb22e8e968eb0c6e57b88c6e3d831b56';

test('the server accepts pure-sasl’s response and replies with the rspauth that it expects', () => {
  const { server } = afterChallenge();
  expect(server.user).toBeNull();
  expect(String(server.next(Buffer.from(RESPONSE)))).toBe('rspauth=031929028a6035c72f5a76fad09f7089');
  expect(server.user).toBe('bob');
});

test('client and server authenticate each other', () => {
  const { server, challenge } = afterChallenge();
  const client = newClient();
  const step = client.next(challenge) as Buffer;
  expect(String(step)).toContain('response=fb22e8e968eb0c6e57b88c6e3d831b56');
  const proof = server.next(step);
  expect(client.isComplete).toBe(false);
  expect(client.next(proof)).toBeNull();
  expect(client.isComplete).toBe(true);
  expect(() => client.next(proof)).toThrow(SaslError);
});

describe('the server rejects', () => {
  const change = (from: string, to: string): string => {
    expect(RESPONSE).toContain(from);
    return RESPONSE.replace(from, to);
  };
  test.each([
    ['an empty token', '', 'the response has a missing or wrong "nonce"'],
    ['a wrong nonce', change('nonce="0', 'nonce="1'), 'the response has a missing or wrong "nonce"'],
    ['a wrong realm', change('zk-sasl-md5', 'zk-quorum-sasl-md5'), 'the response has a missing or wrong "realm"'],
    ['a wrong service', change('zookeeper/', 'imap/'), 'the response has a missing or wrong "digest-uri"'],
    ['a nonce count of 2', change('00000001', '00000002'), 'the response has a missing or wrong "nc"'],
    ['a request for encryption', change('qop=auth', 'qop=auth-conf'), 'only qop=auth is supported'],
    [
      'an empty client nonce',
      change('cnonce="0000002a0000002a0000002a0000002a"', 'cnonce=""'),
      'the response has no cnonce',
    ],
    ['a wrong digest', change('=fb22', '=fb23'), 'unknown user or wrong password'],
    ['a truncated digest', change('response=fb22', 'response='), 'unknown user or wrong password'],
    ['an unknown user', change('"bob"', '"eve"'), 'unknown user or wrong password'],
    ['two user names', `${RESPONSE},username="eve"`, 'the SASL token repeats the directive "username"'],
    ['a token without directives', 'secret', 'malformed DIGEST-MD5 token'],
    ['an unterminated quote', 'username="bob', 'malformed DIGEST-MD5 token'],
    [
      'an oversized token',
      `${RESPONSE}${','.repeat(MAX_TOKEN_BYTES)}`,
      `the SASL token has ${RESPONSE.length + MAX_TOKEN_BYTES} bytes; the limit is 4096`,
    ],
  ])('%s', (_, step, message) => {
    const { server } = afterChallenge();
    expect(() => server.next(Buffer.from(step))).toThrow(new SaslError(message));
    expect(() => server.next(Buffer.from(RESPONSE)), 'a failed exchange cannot be retried').toThrow(
      'the SASL exchange has already ended',
    );
    expect(server.user).toBeNull();
  });
});

test('the error for a Kerberos token names the supported alternatives', () => {
  expect(() => newServer().next(Buffer.from('6082024006', 'hex'))).toThrow(/GSSAPI.*DIGEST-MD5.*TLS/);
});

describe('the client rejects', () => {
  test('a server that does not know the password', () => {
    const client = newClient();
    client.next(afterChallenge().challenge);
    expect(() => client.next(Buffer.from('rspauth=00000000000000000000000000000000'))).toThrow(SaslError);
    expect(() => client.next(EMPTY)).toThrow(SaslError);
    expect(client.isComplete).toBe(false);
  });

  test('a server that sends no challenge', () => {
    expect(() => newClient().next(EMPTY)).toThrow('the server did not send a DIGEST-MD5 challenge');
  });
});

test('user names and passwords may contain any character', () => {
  const random = new SeededRandom(1);
  const characters = [...'ab "\\,=éя\n€💶'];
  const randomString = (): string =>
    Array.from({ length: 1 + random.integer(8) }, () => characters[random.integer(characters.length)]).join('');
  for (let i = 0; i < 200; i++) {
    const [username, password] = [randomString(), randomString()];
    const server = new DigestMd5Server(CLIENT_SERVICE, (name) => (name === username ? password : null), random);
    const client = new DigestMd5Client(CLIENT_SERVICE, { username, password }, random);
    const proof = server.next(client.next(server.next(EMPTY)) as Buffer);
    expect(client.next(proof)).toBeNull();
    expect(server.user).toBe(username);
  }
});

test('a mutated token either fails with a SaslError or authenticates the same user', () => {
  const random = new SeededRandom(2);
  for (let i = 0; i < 600; i++) {
    const step = Buffer.from(RESPONSE);
    for (let changes = random.integer(4); changes >= 0; changes--)
      step[random.integer(step.length)] = random.integer(256);
    const { server, challenge } = afterChallenge();
    let isRejected = false;
    try {
      server.next(step);
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      isRejected = true;
    }
    // Only harmless mutations pass, such as one in the name of an optional directive.
    if (!isRejected) expect(server.user).toBe('bob');
    const client = newClient();
    client.next(challenge);
    expect(() => client.next(step)).toThrow(SaslError);
  }
});
