/**
 * The host names and IP addresses that a certificate is valid for, matched by Apache's rules: the subject alternative names
 * (SANs) count, and the common name only when there is no DNS or IP SAN. Matching never uses DNS.
 *
 * @apache common.ZKHostnameVerifier
 */
import type { Buffer } from 'node:buffer';
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { printable } from '#runtime/printable.js';

const MAX_TEXT_LENGTH = 500;

export class CertificateNames {
  private readonly certificate: X509Certificate;
  /** As OpenSSL prints them: `DNS:zoo1`, `IP Address:10.0.0.1`. */
  private readonly alternativeNames: readonly string[];
  private readonly commonName: string | undefined;

  /** @param der a certificate that a TLS handshake has verified */
  constructor(der: Buffer) {
    this.certificate = new X509Certificate(der);
    // Node escapes commas inside a name, so a name cannot pose as two.
    const names = this.certificate.subjectAltName?.split(', ') ?? [];
    this.alternativeNames = names.filter((name) => /^(?:DNS|IP Address):/.test(name));
    this.commonName = [this.certificate.toLegacyObject().subject?.CN ?? []].flat().at(-1);
  }

  /** @param host a DNS name or an IP address */
  includes(host: string): boolean {
    const { alternativeNames, commonName } = this;
    if (isIP(host) !== 0) {
      if (alternativeNames.length === 0) return host === commonName;
      return this.certificate.checkIP(host.replace(/%.*$/, '')) !== undefined;
    }
    if (alternativeNames.length === 0) return commonName !== undefined && matches(commonName, host);
    return alternativeNames.some((name) => name.startsWith('DNS:') && matches(name.slice('DNS:'.length), host));
  }

  /** For log lines. */
  toString(): string {
    const { alternativeNames, commonName } = this;
    const text = alternativeNames.join(', ') || (commonName === undefined ? 'no host' : `CN=${commonName}`);
    return printable(text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}…` : text);
  }
}

/** The first `*` of a pattern stands for one label or part of one: `*.zk.example`, `zk-*.example`. */
function matches(pattern: string, host: string): boolean {
  const [expected, name] = [normalizeName(pattern), normalizeName(host)];
  const star = expected.indexOf('*');
  if (star === -1) return expected === name;
  const [prefix, suffix] = [expected.slice(0, star), expected.slice(star + 1)];
  const rest = name.slice(prefix.length);
  return name.startsWith(prefix) && rest.endsWith(suffix) && !rest.slice(0, rest.length - suffix.length).includes('.');
}

const normalizeName = (name: string): string => name.toLowerCase().replace(/\.$/, '');
