/** Gives each member a certificate that names only its own host. */
import { writeFileSync } from 'node:fs';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import type { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';

export function enableQuorumTls(servers: EnsembleUnderTest): void {
  const authority = new CertificateAuthority();
  const storeOf = (id: number, kind: string): string => `${servers.configFileOf(id)}.${kind}.pem`;
  for (const { id, host } of servers.members.values()) {
    const { key, cert } = authority.issue(`CN=member ${id}`, { hosts: [host] });
    writeFileSync(storeOf(id, 'key'), key + cert);
    writeFileSync(storeOf(id, 'trust'), authority.cert);
  }
  const { settingsFor } = servers;
  servers.settingsFor = (id) => ({
    ...settingsFor(id),
    sslQuorum: 'true',
    'ssl.quorum.keyStore.location': storeOf(id, 'key'),
    'ssl.quorum.trustStore.location': storeOf(id, 'trust'),
  });
}
