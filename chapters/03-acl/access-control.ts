/**
 * ACL checks and ACL validation. A node has an ACL, a list of (permissions, identity) entries, and a connection has a
 * list of identities. A request is allowed if some entry grants the permission and matches one of those identities.
 *
 * Each operation (chapter 12) specifies which node's ACL it checks and for which permission. It is always a single ACL,
 * because ACLs are not inherited.
 *
 * @apache server.ZooKeeperServer#checkACL, server.PrepRequestProcessor#fixupACL
 */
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
   * Whether a node's ACL grants a client access: one entry has to both grant the permission and match the client. ACLs
   * have no deny entries, so their order does not matter. The super user is always permitted.
   * @param requiredPerms one or more `Perms` bits; any one of them is enough
   * @lab 03.1
   */
  permits(acl: readonly ACL[] | null, requiredPerms: number, identities: Identities): boolean {
    if (acl === null || acl.length === 0 || this.skipsChecks) return true;
    for (const { perms, id } of acl) {
      if ((perms & requiredPerms) !== 0 && (isAnyone(id) || this.matchesAnyIdentity(identities, id))) return true;
    }
    return identities.some(({ scheme }) => scheme === SUPER_SCHEME);
  }

  /**
   * The scheme's provider decides what matches, because an `ip` entry, for example, can name a whole network.
   *
   * @lab 03.1 helper
   */
  private matchesAnyIdentity(identities: Identities, { scheme, id: aclId }: Id): boolean {
    const provider = this.providers.get(scheme ?? '');
    if (!provider) return false;
    return identities.some(
      ({ scheme: identityScheme, id }) => identityScheme === scheme && provider.matches(id ?? '', aclId ?? ''),
    );
  }

  /** @throws {KeeperException} NoAuth */
  check(acl: readonly ACL[] | null, requiredPerms: number, identities: Identities): void {
    if (!this.permits(acl, requiredPerms, identities)) throw KeeperException.of(ErrorCode.NoAuth);
  }

  /**
   * Validates and expands one entry of an ACL that a client sent. The scheme `auth` stands for the client itself, and
   * becomes one entry for each identity that it has authenticated. Any other entry is kept as it is.
   * @throws {KeeperException} InvalidACL if the client has no authenticated identity for `auth`, the scheme is unknown,
   * or the id is invalid; MarshallingError if the scheme is known but the id is null
   * @lab 03.2
   */
  expandEntry(entry: ACL, identities: Identities): ACL[] {
    const { scheme, id } = entry.id;
    if (scheme === 'auth') {
      // This leaves out the IP address, which the client did nothing to prove and other processes share.
      const authenticated = identities.filter((identity) => this.providers.get(identity.scheme ?? '')?.isAuthenticated);
      if (authenticated.length === 0) throw KeeperException.of(ErrorCode.InvalidACL);
      return authenticated.map((identity) => ({ perms: entry.perms, id: identity }));
    }
    const provider = this.providers.get(scheme ?? '');
    if (provider && id === null) throw KeeperException.of(ErrorCode.MarshallingError);
    if (!provider?.isValid(id ?? '')) throw KeeperException.of(ErrorCode.InvalidACL);
    return [entry];
  }

  /**
   * Converts the ACL that a client sent into the ACL to store, by expanding each entry and dropping duplicates. An
   * empty ACL is rejected, because `permits` would treat it as open. Zoowalk also limits the size, because `auth` can
   * expand a small request into a transaction that is too large to read back from the log.
   * @throws {KeeperException} InvalidACL if the ACL is null, empty or too large; also any error from `expandEntry`
   * @lab 03.3
   */
  normalize(acl: readonly ACL[] | null, identities: Identities): ACL[] {
    if (acl?.length === 1 && isOpen(acl[0] as ACL)) return OPEN;
    const uniqueEntries = new Map<string, ACL>();
    let bytes = 0;
    for (const entry of acl ?? []) {
      for (const expanded of this.expandEntry(entry, identities)) {
        // Duplicates count too, so that the limit also bounds the work that one request can cause.
        bytes += serializedBytes(expanded);
        this.enforceSizeLimit(bytes);
        const key = `${expanded.perms} ${expanded.id.scheme}:${expanded.id.id}`;
        if (!uniqueEntries.has(key)) uniqueEntries.set(key, expanded);
      }
    }
    if (uniqueEntries.size === 0) throw KeeperException.of(ErrorCode.InvalidACL);
    return [...uniqueEntries.values()];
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
   * Returns a node's ACL as a client may see it. A digest `user:hash` becomes `user:x`, because the hash would allow
   * guessing the password offline. A client with ADMIN sees the hashes, which it has to send back to edit the ACL.
   *
   * @lab 03.4
   */
  redactFor(acl: readonly ACL[], identities: Identities): readonly ACL[] {
    if (this.permits(acl, Perms.admin, identities)) return acl;
    return acl.map((entry) => {
      const { scheme, id } = entry.id;
      return scheme === 'digest' ? { ...entry, id: { scheme, id: `${id?.split(':', 1)[0]}:x` } } : entry;
    });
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
