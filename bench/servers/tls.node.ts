/** With `--tls`: one key for all servers that are measured, and what their zoo.cfg and the load generator have to know. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CertificateAuthority } from '#testing/fixtures/certificates.node.js';
import { createScratchDir } from '../scratch-dir.node.js';

export interface TlsSetup {
  /** Lines of zoo.cfg: the client port takes both, so that whoever only waits for a server needs no keys. */
  readonly config: Readonly<Record<string, string>>;
  /** Who has signed the servers' certificate, as PEM. */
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
    // Apache's other part for connections has no TLS.
    serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
  };
  return { config, caCert: authority.cert };
}
