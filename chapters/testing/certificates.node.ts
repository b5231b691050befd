/**
 * Keys and certificates for tests, made when they are needed: an authority of the test's own signs for servers and clients. All
 * are for a curve that Node, OpenSSL and Java know, which is quick.
 */
import { Buffer } from 'node:buffer';
import { generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { isIPv4 } from 'node:net';

/** PEM, as a file of it is. */
export interface Certified {
  readonly key: string;
  readonly cert: string;
}

export interface CertificateOptions {
  /** Its subject alternative names: DNS names and IPv4 addresses. Default: this machine's. */
  readonly hosts?: readonly string[];
  /** Whether its time is over. */
  readonly isExpired?: boolean;
}

export class CertificateAuthority {
  /** By which others know it. */
  readonly cert: string;
  private readonly name: Buffer;
  private readonly key: KeyObject;

  /** @param above who signs for it. Default: it does so itself */
  constructor(name = 'CN=an authority for tests', above?: CertificateAuthority) {
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
    this.name = distinguishedName(name);
    this.key = privateKey;
    const isAuthority = extension('2.5.29.19', sequence(der(0x01, Buffer.from([0xff]))));
    this.cert = (above ?? this).signed(this.name, publicKey, isAuthority, false);
  }

  /** @param name `CN=w1,OU=payout`, the last part of the name first; no commas in it */
  issue(name: string, { hosts = ['localhost', '127.0.0.1'], isExpired = false }: CertificateOptions = {}): Certified {
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
    const names = hosts.map((host) =>
      isIPv4(host) ? der(0x87, Buffer.from(host.split('.').map(Number))) : der(0x82, Buffer.from(host)),
    );
    const cert = this.signed(
      distinguishedName(name),
      publicKey,
      names.length > 0 ? extension('2.5.29.17', sequence(...names)) : null,
      isExpired,
    );
    return { key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string, cert };
  }

  private signed(subject: Buffer, publicKey: KeyObject, more: Buffer | null, isExpired: boolean): string {
    const algorithm = sequence(objectId('1.2.840.10045.4.3.2'));
    const content = sequence(
      der(0xa0, der(0x02, Buffer.from([2]))),
      der(0x02, Buffer.concat([Buffer.from([1]), randomBytes(8)])),
      algorithm,
      this.name,
      sequence(time('200101000000Z'), time(isExpired ? '210101000000Z' : '491231000000Z')),
      subject,
      publicKey.export({ type: 'spki', format: 'der' }),
      ...(more === null ? [] : [der(0xa3, sequence(more))]),
    );
    const signature = der(0x03, Buffer.from([0]), sign('sha256', content, this.key));
    const lines =
      sequence(content, algorithm, signature)
        .toString('base64')
        .match(/.{1,64}/g) ?? [];
    return ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n');
  }
}

const TYPES: Readonly<Record<string, string>> = {
  CN: '2.5.4.3',
  C: '2.5.4.6',
  O: '2.5.4.10',
  OU: '2.5.4.11',
  DC: '0.9.2342.19200300.100.1.25',
  EMAIL: '1.2.840.113549.1.9.1',
};

function distinguishedName(text: string): Buffer {
  const parts = text.split(',').map((part) => {
    const [, type = '', value = ''] = /^(\w+)=(.*)$/.exec(part) ?? [];
    const tag = type === 'DC' || type === 'EMAIL' ? 0x16 : 0x0c;
    return der(0x31, sequence(objectId(TYPES[type] ?? type), der(tag, Buffer.from(value))));
  });
  return sequence(...parts.reverse());
}

const extension = (id: string, content: Buffer): Buffer => sequence(objectId(id), der(0x04, content));

const time = (text: string): Buffer => der(0x17, Buffer.from(text));

const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts);

function objectId(text: string): Buffer {
  const [first = 0, second = 0, ...rest] = text.split('.').map(Number);
  const bytes = [first * 40 + second, ...rest].flatMap((number) => {
    const digits = [number & 0x7f];
    for (let left = Math.floor(number / 128); left > 0; left = Math.floor(left / 128))
      digits.unshift((left & 0x7f) | 0x80);
    return digits;
  });
  return der(0x06, Buffer.from(bytes));
}

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}
