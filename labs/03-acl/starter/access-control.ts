/**
 * ACL checks and ACL validation. A node has an ACL, a list of (permissions, identity) entries, and a connection has a
 * list of identities. A request is allowed if some entry grants the permission and matches one of those identities.
 *
 * Each operation (chapter 12) specifies which node's ACL it checks and for which permission. It is always a single ACL,
 * because ACLs are not inherited.
 *
 * @apache server.ZooKeeperServer#checkACL, server.PrepRequestProcessor#fixupACL
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import { Buffer } from 'node:buffer';
import {
  type AuthProvider,
  type AuthResult,
  type DigestAlgorithm,
  digestProvider,
  ipIdentity,
  ipProvider,
  type PeerInfo,
  SUPER_SCHEME,
  worldProvider,
  x509Provider,
} from '#03-acl/auth-providers.js';
import type { ACL, Id } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OPEN_ACL_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';

/** The identities of a connection. */
export type Identities = readonly Id[];

/** Used for requests that the server issues itself. */
export const NO_IDENTITIES: Identities = [];

export interface AccessSettings {
  /** Disables all ACL checks (`skipACL`). */
  readonly skipAcl: boolean;
  /** The super user's digest, `super:hash`. Empty if there is no super user. */
  readonly superDigest: string;
  /** Whether clients can authenticate with a password. */
  readonly digestSchemeEnabled: boolean;
  readonly digestAlgorithm: DigestAlgorithm;
  /** The TLS port, where clients can present a certificate; -1 if there is none. */
  readonly secureClientPort: number;
  /** Whether the plain client port also accepts TLS. */
  readonly clientPortUnification: boolean;
  /** The certificate subject of the super user. Empty if there is none. */
  readonly x509SuperUser: string;
  /** Whether a client must authenticate with one of `enforceAuthSchemes` before it can send other requests. */
  readonly enforceAuthEnabled: boolean;
  readonly enforceAuthSchemes: readonly string[];
  /** Additional auth providers. Defaults to none. */
  readonly ownProviders?: readonly AuthProvider[];
  /** The limit on the total serialized size of the ACLs in one transaction. */
  readonly juteMaxBufferBytes: number;
}

export class AccessControl {
  private readonly providers: ReadonlyMap<string, AuthProvider>;
  private readonly skipsChecks: boolean;
  private readonly maxBytes: number;
  /** Null if authentication is not enforced. */
  private readonly requiredSchemes: readonly string[] | null;

  constructor(settings: AccessSettings) {
    this.providers = new Map(providersOf(settings).map((provider) => [provider.scheme, provider]));
    this.skipsChecks = settings.skipAcl;
    this.maxBytes = settings.juteMaxBufferBytes;
    this.requiredSchemes = settings.enforceAuthEnabled ? settings.enforceAuthSchemes : null;
  }

  /** Whether the client may send requests at all. Authentication requests are always allowed. */
  meetsAuthRequirement(identities: Identities): boolean {
    const { requiredSchemes } = this;
    return requiredSchemes === null || identities.some(({ scheme }) => requiredSchemes.includes(scheme ?? ''));
  }

  /**
   * Whether a node's ACL grants a client access. One entry is enough, provided that it both grants one of the required
   * permissions and matches the client. `world:anyone` matches every client. Any other entry matches a client that has
   * an identity of the same scheme which that scheme's provider accepts (`matches`). An entry whose scheme this server
   * does not know matches no client.
   *
   * A null or empty ACL permits everything. A client with an identity of the scheme `super` is always permitted, and so
   * is every client on a server that skips ACL checks.
   * @param requiredPerms one or more `Perms` bits; any one of them is enough
   * @lab 03.1
   */
  permits(acl: readonly ACL[] | null, requiredPerms: number, identities: Identities): boolean {
    throw new Error('lab 03.1 is not written yet: AccessControl.permits');
  }

  /** @throws {KeeperException} NoAuth */
  check(acl: readonly ACL[] | null, requiredPerms: number, identities: Identities): void {
    if (!this.permits(acl, requiredPerms, identities)) throw KeeperException.of(ErrorCode.NoAuth);
  }

  /**
   * Validates and expands one entry of an ACL that a client sent. An entry of the scheme `auth` stands for the client
   * itself: it expands to one entry for each of the client's authenticated identities (`isAuthenticated`), in their
   * order and with this entry's permissions, and its id is ignored. Any other entry expands to itself, provided that
   * this server knows the scheme and the scheme accepts the id (`isValid`).
   * @throws {KeeperException} InvalidACL if the client has no authenticated identity for `auth`, the scheme is unknown,
   * or the id is invalid; MarshallingError if the scheme is known but the id is null
   * @lab 03.2
   */
  expandEntry(entry: ACL, identities: Identities): ACL[] {
    throw new Error('lab 03.2 is not written yet: AccessControl.expandEntry');
  }

  /**
   * Converts the ACL that a client sent into the ACL to store: the expansion of each entry, in order, without
   * duplicates. Two entries are duplicates if their permissions, scheme and id are equal, and the first one is kept.
   *
   * ACLs are not inherited, so an ACL with no entries is an error. A small request can also expand to a large ACL,
   * because `auth` stands for all of the client's identities. The size of every expanded entry therefore counts,
   * including duplicates, and the expansion stops as soon as the total is too large (`enforceSizeLimit`).
   * @throws {KeeperException} InvalidACL if the ACL is null, empty or too large; also any error from `expandEntry`
   * @lab 03.3
   */
  normalize(acl: readonly ACL[] | null, identities: Identities): ACL[] {
    throw new Error('lab 03.3 is not written yet: AccessControl.normalize');
  }

  /**
   * Checks the combined size of the ACLs in one transaction. Each may be within the limit while their total would make
   * the log record too large to read back.
   * @throws {KeeperException} InvalidACL if the total is too large
   */
  checkLength(lists: Iterable<readonly ACL[]>): void {
    let bytes = 0;
    for (const acl of lists) {
      for (const entry of acl) bytes += serializedBytes(entry);
      this.enforceSizeLimit(bytes);
    }
  }

  /** @throws {KeeperException} InvalidACL if this size is too large for the transaction log */
  private enforceSizeLimit(bytes: number): void {
    if (bytes > this.maxBytes) throw KeeperException.of(ErrorCode.InvalidACL);
  }

  /**
   * Returns a node's ACL as a client may see it. A client that is permitted to change the ACL sees it unmodified. Other
   * clients see all the entries, but nothing that would help to guess a password: in an entry of the scheme `digest`,
   * the id `user:hash` becomes `user:x`, even if that scheme has since been disabled.
   * @param acl the node's stored ACL, which is never null and must not be modified
   * @lab 03.4
   */
  redactFor(acl: readonly ACL[], identities: Identities): readonly ACL[] {
    throw new Error('lab 03.4 is not written yet: AccessControl.redactFor');
  }

  /** The initial identities of a connection: its IP address, and its certificate subject if it presented one. */
  identitiesOf(peer: PeerInfo): Identities {
    const authenticated = this.authenticate('x509', null, peer);
    return [ipIdentity(peer.remote.host), ...(authenticated instanceof Promise ? [] : (authenticated ?? []))];
  }

  /** @returns the authenticated identities, or null if authentication fails or the scheme is unknown */
  authenticate(scheme: string, auth: Buffer | null, peer: PeerInfo): AuthResult | Promise<AuthResult> {
    return this.providers.get(scheme)?.authenticate(auth, peer) ?? null;
  }

  /** The user name of an identity, or an empty string if its scheme has none. */
  userName({ scheme, id }: Id): string {
    return this.providers.get(scheme ?? '')?.userName(id ?? '') ?? '';
  }
}

const providersOf = (settings: AccessSettings): AuthProvider[] => [
  worldProvider,
  ipProvider,
  ...(settings.digestSchemeEnabled ? [digestProvider(settings.superDigest, settings.digestAlgorithm)] : []),
  ...(settings.secureClientPort !== -1 || settings.clientPortUnification ? [x509Provider(settings.x509SuperUser)] : []),
  ...(settings.ownProviders ?? []),
];

/** The schemes that clients can authenticate with under these settings. */
export const authenticationSchemes = (settings: AccessSettings): string[] =>
  providersOf(settings)
    .map(({ scheme }) => scheme)
    .filter((scheme) => scheme !== worldProvider.scheme);

/** By far the most common ACL, so one instance is shared. */
const OPEN: ACL[] = [...OPEN_ACL_UNSAFE];

const isOpen = ({ perms, id }: ACL): boolean => perms === Perms.all && isAnyone(id);

const isAnyone = ({ scheme, id }: Id): boolean => scheme === 'world' && id === 'anyone';

const serializedBytes = ({ id }: ACL): number =>
  12 + Buffer.byteLength(id.scheme ?? '', 'utf8') + Buffer.byteLength(id.id ?? '', 'utf8');
