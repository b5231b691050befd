/**
 * Chooses among the keys of a key store, by the criteria of Java's PKIX key manager. Like that, it chooses for every
 * handshake, so a running server moves on to the next certificate when one expires.
 *
 * @apache common.X509Util#createKeyManager
 */
import { X509Certificate } from 'node:crypto';
import { isValidAt } from '#security/tls/certificate-chains.node.js';
import { CertificateNames } from '#security/tls/certificate-names.node.js';
import { childAt, childrenOf, contentOf, DerError, objectIdOf, readDer, tagOf } from '#security/tls/der.js';
import type { CertifiedKey } from '#security/tls/key-store-contents.js';

export type TlsRole = 'client' | 'server';

interface Candidate {
  readonly index: number;
  readonly leaf: X509Certificate;
  readonly names: CertificateNames;
  readonly algorithm: string | undefined;
  readonly roles: readonly TlsRole[];
  readonly hasTrustedIssuer: boolean;
}

export class KeyManager {
  private readonly candidates: readonly Candidate[];

  /** @param trusted the certificates of the trust store, in PEM */
  constructor(keys: readonly CertifiedKey[], trusted: readonly string[]) {
    const trustedNames = new Set(trusted.map((pem) => new X509Certificate(pem).subject));
    this.candidates = keys.map(({ cert }, index) => {
      const leaf = new X509Certificate(cert);
      const issuers = cert.split(/(?=-----BEGIN )/).map((pem) => new X509Certificate(pem).issuer);
      return {
        index,
        leaf,
        names: new CertificateNames(leaf.raw),
        algorithm: leaf.publicKey.asymmetricKeyType,
        roles: (['client', 'server'] as const).filter((role) => permitsRole(leaf, role)),
        hasTrustedIssuer: issuers.some((name) => trustedNames.has(name)),
      };
    });
  }

  /**
   * @param host the name that the client has asked for (SNI)
   * @returns the index of the best key, or one for each algorithm if several are equally good: the handshake decides
   */
  choose(role: TlsRole, timeMs: number, host?: string): number[] {
    const criteria: readonly ((candidate: Candidate) => boolean)[] = [
      ({ roles }) => roles.includes(role),
      ({ leaf }) => isValidAt(leaf, timeMs),
      // Java goes by the CAs that the server names in the handshake, which Node.js does not expose.
      ({ hasTrustedIssuer }) => role === 'server' || hasTrustedIssuer,
      ({ names }) => host === undefined || names.includes(host),
    ];
    let best = this.candidates;
    for (const isMet of criteria) if (best.some(isMet)) best = best.filter(isMet);
    return best
      .filter((one) => one === best.find(({ algorithm }) => algorithm === one.algorithm))
      .map(({ index }) => index);
  }
}

const ANY_PURPOSE = '2.5.29.37.0';
const PURPOSES: Readonly<Record<TlsRole, string>> = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' };
const EXTENSIONS_TAG = 0xa3;
const KEY_USAGE = '2.5.29.15';
const DIGITAL_SIGNATURE = 0x80;

function permitsRole(certificate: X509Certificate, role: TlsRole): boolean {
  // Node's `keyUsage` is the extended key usage, and is undefined if the certificate has no such restriction.
  const purposes: readonly string[] = certificate.keyUsage ?? [ANY_PURPOSE];
  return (purposes.includes(ANY_PURPOSE) || purposes.includes(PURPOSES[role])) && permitsSigning(certificate);
}

/** Both ends sign the handshake, except with the obsolete RSA key exchange. */
function permitsSigning({ raw }: X509Certificate): boolean {
  try {
    const field = childrenOf(childAt(readDer(raw), 0)).find((value) => tagOf(value) === EXTENSIONS_TAG);
    const extension = field && childrenOf(childAt(field, 0)).find((one) => objectIdOf(childAt(one, 0)) === KEY_USAGE);
    const usage = extension && childrenOf(extension).at(-1);
    if (usage === undefined) return true;
    // A bit string starts with the number of its unused bits.
    const [, bits = 0] = contentOf(readDer(contentOf(usage)));
    return (bits & DIGITAL_SIGNATURE) !== 0;
  } catch (error) {
    if (error instanceof DerError) return false;
    throw error;
  }
}
