/** How one end of a connection uses TLS: what can be said of it in a zoo.cfg, and in the configuration of a Java client. */

/** Older ones are broken, and not used whatever a configuration says. */
export const TLS_PROTOCOLS = ['TLSv1.2', 'TLSv1.3'] as const;
export type TlsProtocol = (typeof TLS_PROTOCOLS)[number];

/** Whether who connects has to show a certificate, may do so, or is not asked. */
export const CLIENT_AUTH = ['need', 'want', 'none'] as const;
export type ClientAuth = (typeof CLIENT_AUTH)[number];

/** A file with keys or certificates. */
export interface StoreFile {
  /** An absolute path; empty: there is none. */
  readonly path: string;
  readonly password: string;
  /** A file with the password, which goes before it; empty: there is none. */
  readonly passwordPath: string;
}

/** @apache common.X509Util */
export interface TlsConfig {
  /** The own key, with its certificates. */
  readonly keyStore: StoreFile;
  /** The certificates of those who are trusted. */
  readonly trustStore: StoreFile;
  readonly protocols: readonly TlsProtocol[];
  /** By their names in the standards; empty: those that Node takes for safe. */
  readonly cipherSuites: readonly string[];
  readonly clientAuth: ClientAuth;
  /** Whether the certificate of a server has to name the host that was connected to. */
  readonly verifiesServerHost: boolean;
  /** Whether a connecting peer's certificate must name its source address (client port) or a member (quorum ports). */
  readonly verifiesClientHost: boolean;
  /** Whether new files count as soon as they are there. */
  readonly isReloaded: boolean;
  /** How long somebody who has connected may take until it is clear who he is. */
  readonly handshakeTimeoutMs: number;
}
