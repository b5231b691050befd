/** What the network's failures are called in plain words, the same in the real and in the simulated world. */
import { type Address, NetworkError } from '#00-introduction/world.js';

const UNKNOWN_ISSUER = 'its certificate is signed by nobody who is known here';
const NO_TLS = 'no TLS came about; does the server have it at this port?';
const NO_CERTIFICATE = 'it wants a certificate that shows who we are';

const ERROR_MESSAGES: Readonly<Record<string, string>> = {
  EACCES: 'permission denied; ports below 1024 need a privilege',
  EADDRINUSE: 'the port is in use by another program',
  EADDRNOTAVAIL: 'this machine has no such address',
  ECONNREFUSED: 'connection refused; nothing listens there',
  ECONNRESET: 'the peer broke the connection',
  EHOSTUNREACH: 'the machine cannot be reached',
  ENETUNREACH: 'the network cannot be reached',
  ENOTFOUND: 'no machine of that name is known',
  EPIPE: 'the peer has closed the connection',
  ETIMEDOUT: 'no answer in time',
  // Of TLS.
  CERT_HAS_EXPIRED: 'its certificate is not valid any more',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet; are the clocks right?',
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_ISSUER,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_ISSUER,
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_ISSUER,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_ISSUER,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_ISSUER,
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate is for another host',
  EPROTO: NO_TLS,
  ERR_SSL_WRONG_VERSION_NUMBER: NO_TLS,
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED: NO_CERTIFICATE,
  ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE: 'it refuses this way of using TLS; it may want a certificate',
  ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: 'it does not know who has signed our certificate',
  ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE: NO_CERTIFICATE,
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN: 'it does not take our certificate',
};

/**
 * @param context what was tried, and with whom: `cannot connect to db:2181`
 * @param fallback what to say about a code that has no plain words here
 */
export function networkError(code: string, context: string, fallback = 'it failed'): NetworkError {
  return new NetworkError(code, `${context}: ${ERROR_MESSAGES[code] ?? fallback} (${code})`);
}

/** "Every address of this machine": true where it was written, useless everywhere else. */
export function isWildcard(host: string): boolean {
  return host.includes(':') ? /^[0:]+$/.test(host) : /^(?:0(?:\.0){0,3})?$/.test(host);
}

/** "This machine": another one on each. */
export const isLoopback = (host: string): boolean => /^(?:localhost|127\..*|(?:0*:)+0*1)$/i.test(host);

/** `host:port`, with brackets around an IPv6 host, and `*` for every address of this machine. */
export function formatAddress({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host || '*'}:${port}`;
}
