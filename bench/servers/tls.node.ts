/** TLS setup for `--tls`: one key shared by all servers, their zoo.cfg entries, and the CA for the load generator. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { createScratchDir } from '../scratch-dir.node.js';
import { NETTY_FACTORY } from './competitors.node.js';

export interface TlsSetup {
  /** Entries for zoo.cfg. The client port accepts both TLS and plaintext, so readiness probes need no keys. */
  readonly config: Readonly<Record<string, string>>;
  /** The CA certificate that signed the servers' certificate, in PEM format. */
  readonly caCert: string;
}

export function createTlsSetup(): TlsSetup {
  const dir = createScratchDir('tls');
  const authority = new CertificateAuthority();
  const { key, cert } = authority.issue('CN=zoo1');
  const write = (name: string, text: string): string => {
    const path = join(dir, name);
    writeFileSync(path, text);
    return path;
  };
  const config = {
    'client.portUnification': 'true',
    'ssl.clientAuth': 'none',
    'ssl.keyStore.location': write('server.pem', key + cert),
    'ssl.trustStore.location': write('authority.pem', authority.cert),
    // Apache's default NIO connection factory does not support TLS.
    serverCnxnFactory: NETTY_FACTORY,
  };
  return { config, caCert: authority.cert };
}
