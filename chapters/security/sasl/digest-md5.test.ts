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

/** Both nonces are `0000002a` four times. */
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
/** What pure-sasl, the Python library, sends for these nonces. */
const STEP =
  'qop=auth,realm="zk-sasl-md5",username="bob",nonce="0000002a0000002a0000002a0000002a",' +
  'cnonce="0000002a0000002a0000002a0000002a",nc=00000001,digest-uri="zookeeper/zk-sasl-md5",' +
  'response=fb22e8e968eb0c6e57b88c6e3d831b56';

test('the server takes what another library sends, and answers what that expects', () => {
  const { server } = afterChallenge();
  expect(server.user).toBeNull();
  expect(String(server.next(Buffer.from(STEP)))).toBe('rspauth=031929028a6035c72f5a76fad09f7089');
  expect(server.user).toBe('bob');
});

test('client and server show each other that they know the password', () => {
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

describe('the server refuses', () => {
  const change = (from: string, to: string): string => {
    expect(STEP).toContain(from);
    return STEP.replace(from, to);
  };
  test.each([
    ['no step at all', '', 'its "nonce" is not that of this log-in'],
    ['another nonce', change('nonce="0', 'nonce="1'), 'its "nonce" is not that of this log-in'],
    ['another realm', change('zk-sasl-md5', 'zk-quorum-sasl-md5'), 'its "realm" is not that of this log-in'],
    ['another service', change('zookeeper/', 'imap/'), 'its "digest-uri" is not that of this log-in'],
    ['a second response', change('00000001', '00000002'), 'its "nc" is not that of this log-in'],
    ['encryption', change('qop=auth', 'qop=auth-conf'), 'only qop=auth is offered'],
    ['no nonce of the client', change('cnonce="0000002a0000002a0000002a0000002a"', 'cnonce=""'), 'it has no cnonce'],
    ['a wrong response', change('=fb22', '=fb23'), 'there is no such user, or the password is another one'],
    ['half a response', change('response=fb22', 'response='), 'there is no such user, or the password is another one'],
    ['an unknown user', change('"bob"', '"eve"'), 'there is no such user, or the password is another one'],
    ['two users', `${STEP},username="eve"`, 'a step has "username" twice'],
    ['what is no directive', 'secret', 'a step is not what DIGEST-MD5 has'],
    ['a quote that does not end', 'username="bob', 'a step is not what DIGEST-MD5 has'],
    [
      'a long step',
      `${STEP}${','.repeat(MAX_TOKEN_BYTES)}`,
      `a step has ${STEP.length + MAX_TOKEN_BYTES} bytes; 4096 may be`,
    ],
  ])('%s', (_, step, message) => {
    const { server } = afterChallenge();
    expect(() => server.next(Buffer.from(step))).toThrow(new SaslError(message));
    expect(() => server.next(Buffer.from(STEP)), 'after a failure there is no other try').toThrow(
      'this log-in is over',
    );
    expect(server.user).toBeNull();
  });
});

test('who begins with Kerberos is told what there is instead', () => {
  expect(() => newServer().next(Buffer.from('6082024006', 'hex'))).toThrow(/GSSAPI.*DIGEST-MD5.*TLS/);
});

describe('the client refuses', () => {
  test('a server that does not know the password', () => {
    const client = newClient();
    client.next(afterChallenge().challenge);
    expect(() => client.next(Buffer.from('rspauth=00000000000000000000000000000000'))).toThrow(SaslError);
    expect(() => client.next(EMPTY)).toThrow(SaslError);
    expect(client.isComplete).toBe(false);
  });

  test('a server that lets it in without a word of its own', () => {
    expect(() => newClient().next(EMPTY)).toThrow('the server has not begun a log-in by DIGEST-MD5');
  });
});

test('names and passwords may have any characters', () => {
  const random = new SeededRandom(1);
  const characters = [...'ab "\\,=éя\n€💶'];
  const anyText = (): string =>
    Array.from({ length: 1 + random.integer(8) }, () => characters[random.integer(characters.length)]).join('');
  for (let i = 0; i < 200; i++) {
    const [username, password] = [anyText(), anyText()];
    const server = new DigestMd5Server(CLIENT_SERVICE, (name) => (name === username ? password : null), random);
    const client = new DigestMd5Client(CLIENT_SERVICE, { username, password }, random);
    const proof = server.next(client.next(server.next(EMPTY)) as Buffer);
    expect(client.next(proof)).toBeNull();
    expect(server.user).toBe(username);
  }
});

test('whatever comes is a step, or a failure; and changed bytes let nobody in', () => {
  const random = new SeededRandom(2);
  for (let i = 0; i < 600; i++) {
    const step = Buffer.from(STEP);
    for (let changes = random.integer(4); changes >= 0; changes--)
      step[random.integer(step.length)] = random.integer(256);
    const { server, challenge } = afterChallenge();
    let isRefused = false;
    try {
      server.next(step);
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      isRefused = true;
    }
    // Only what means the same is let in: a blank for another one, a letter in a name that is not read.
    if (!isRefused) expect(server.user).toBe('bob');
    const client = newClient();
    client.next(challenge);
    expect(() => client.next(step)).toThrow(SaslError);
  }
});
