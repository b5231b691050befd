/** The names in the `tls` option of `connect`. Node.js validates their values, but ignores a name that it does not know. */
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { suggestion } from '#runtime/spelling.js';

const CONTEXT_OPTIONS = `ca cert key pfx passphrase crl allowPartialTrustChain certificateCompression ciphers
  clientCertEngine dhparam ecdhCurve honorCipherOrder maxVersion minVersion privateKeyEngine privateKeyIdentifier
  secureOptions secureProtocol sessionIdContext sessionTimeout sigalgs ticketKeys`;
const CONNECTION_OPTIONS = `servername rejectUnauthorized checkServerIdentity secureContext ALPNCallback ALPNProtocols
  SNICallback enableTrace minDHSize pskCallback requestCert requestOCSP session`;
const SOCKET_OPTIONS = `allowHalfOpen autoSelectFamily autoSelectFamilyAttemptTimeout blockList family highWaterMark hints
  host keepAlive keepAliveInitialDelay localAddress localPort lookup noDelay onread path port signal socket timeout`;

const NAMES = `${CONTEXT_OPTIONS} ${CONNECTION_OPTIONS} ${SOCKET_OPTIONS}`.split(/\s+/);

/** @throws {InvalidArgumentError} if a name resembles a known one. Any other may belong to a later Node.js. */
export function checkTlsOptions(options: object): void {
  for (const name of Object.keys(options)) {
    const hint = NAMES.includes(name) ? '' : suggestion(name, NAMES);
    if (hint) throw new InvalidArgumentError(`tls: unknown option "${name}"${hint}`);
  }
}
