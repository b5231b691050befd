/** Network error messages and address helpers, shared by the real and the simulated network. */
import { type Address, NetworkError } from '#00-introduction/world.js';

const UNKNOWN_ISSUER = "the peer's certificate is not signed by a trusted CA";
const NO_TLS = 'TLS handshake failed; check that the server uses TLS on this port';
const NO_CERTIFICATE = 'the peer requires a valid client certificate';

const ERROR_MESSAGES: Readonly<Record<string, string>> = {
  EACCES: 'permission denied; ports below 1024 require elevated privileges',
  EADDRINUSE: 'address already in use',
  EADDRNOTAVAIL: 'the address is not assigned to this machine',
  ECONNREFUSED: 'connection refused; no server is listening on that port',
  ECONNRESET: 'connection reset by peer',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: 'network unreachable',
  ENOTFOUND: 'unknown host',
  EPIPE: 'connection closed by peer',
  ETIMEDOUT: 'connection timed out',
  // TLS errors.
  CERT_HAS_EXPIRED: "the peer's certificate has expired",
  CERT_NOT_YET_VALID: "the peer's certificate is not yet valid; check the system clocks",
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_ISSUER,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_ISSUER,
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_ISSUER,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_ISSUER,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_ISSUER,
  ERR_TLS_CERT_ALTNAME_INVALID: "the peer's certificate does not match the host name",
  EPROTO: NO_TLS,
  ERR_SSL_WRONG_VERSION_NUMBER: NO_TLS,
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED: NO_CERTIFICATE,
  ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE: 'the peer rejected the TLS handshake; it may require a client certificate',
  ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: 'the peer does not trust the CA that signed our certificate',
  ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE: NO_CERTIFICATE,
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN: 'the peer rejected our certificate',
};

/**
 * @param context the failed operation and its peer, such as `cannot connect to db:2181`
 * @param fallback the description to use for a code that is not in `ERROR_MESSAGES`
 */
export function networkError(code: string, context: string, fallback = 'network error'): NetworkError {
  return new NetworkError(code, `${context}: ${ERROR_MESSAGES[code] ?? fallback} (${code})`);
}

/** As an address to listen on, it stands for both 127.0.0.1 and ::1. */
export const LOCALHOST = 'localhost';

/** Whether `host` is a wildcard address, which a server can bind but other machines cannot connect to. */
export function isWildcard(host: string): boolean {
  return host.includes(':') ? /^[0:]+$/.test(host) : /^(?:0(?:\.0){0,3})?$/.test(host);
}

/** Whether `host` is a loopback address, which refers to a different machine depending on where it is used. */
export const isLoopback = (host: string): boolean => /^(?:localhost|127\..*|(?:0*:)+0*1)$/i.test(host);

/** Formats `host:port`, with brackets around an IPv6 host and `*` for the empty (wildcard) host. */
export function formatAddress({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host || '*'}:${port}`;
}
