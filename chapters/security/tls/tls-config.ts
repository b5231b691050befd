/** The TLS settings of one endpoint, as given in zoo.cfg or in a Java client's configuration. */

/** Older versions are insecure and are never used, even if configured. */
export const TLS_PROTOCOLS = ['TLSv1.2', 'TLSv1.3'] as const;
export type TlsProtocol = (typeof TLS_PROTOCOLS)[number];

/** Whether a client certificate is required, optional or not requested. */
export const CLIENT_AUTH = ['need', 'want', 'none'] as const;
export type ClientAuth = (typeof CLIENT_AUTH)[number];

/** A key store or trust store, and its password. */
export interface StoreFile {
  /** An absolute path, or empty if there is no store. */
  readonly path: string;
  readonly password: string;
  /** A file that holds the password and takes precedence over `password`; empty if there is none. */
  readonly passwordPath: string;
}

/** @apache common.X509Util */
export interface TlsConfig {
  /** This endpoint's private key and certificate chain. */
  readonly keyStore: StoreFile;
  /** The trusted certificates. */
  readonly trustStore: StoreFile;
  readonly protocols: readonly TlsProtocol[];
  /** IANA names; empty for Node's defaults. */
  readonly cipherSuites: readonly string[];
  readonly clientAuth: ClientAuth;
  /** Whether a server's certificate must match the host that was dialed. */
  readonly verifiesServerHost: boolean;
  /** Whether a connecting peer's certificate must name its source address (client port) or a member (quorum ports). */
  readonly verifiesClientHost: boolean;
  /** Whether the stores are reloaded when their files change. */
  readonly isReloaded: boolean;
  /** How long an incoming connection may take to finish its handshake. */
  readonly handshakeTimeoutMs: number;
}
