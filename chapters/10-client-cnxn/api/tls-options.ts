/** The names in the `tls` option of `connect`. Node.js validates their values, but ignores a name that it does not know. */
import { anything, type OptionValidator } from '#runtime/option-validation.js';

const CONTEXT_OPTIONS = `ca cert key pfx passphrase crl allowPartialTrustChain certificateCompression ciphers
  clientCertEngine dhparam ecdhCurve honorCipherOrder maxVersion minVersion privateKeyEngine privateKeyIdentifier
  secureOptions secureProtocol sessionIdContext sessionTimeout sigalgs ticketKeys`;
const CONNECTION_OPTIONS = `servername rejectUnauthorized checkServerIdentity secureContext ALPNCallback ALPNProtocols
  SNICallback enableTrace minDHSize pskCallback requestCert requestOCSP session`;
const SOCKET_OPTIONS = `allowHalfOpen autoSelectFamily autoSelectFamilyAttemptTimeout blockList family highWaterMark hints
  host keepAlive keepAliveInitialDelay localAddress localPort lookup noDelay onread path port signal socket timeout`;

export const TLS_OPTIONS: Readonly<Record<string, OptionValidator>> = Object.fromEntries(
  `${CONTEXT_OPTIONS} ${CONNECTION_OPTIONS} ${SOCKET_OPTIONS}`.split(/\s+/).map((name) => [name, anything]),
);
