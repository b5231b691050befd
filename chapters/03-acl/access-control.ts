/**
 * Who may do what: a node carries a list of (permissions, identity), a connection a list of identities. A request is
 * allowed when one entry has the permission and matches one identity.
 *
 * Which list is asked, and for what, stands with each operation (chapter 12). It is always a single one: nothing is
 * inherited.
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

/** What a connection has proved to be. */
export type Identities = readonly Id[];

/** What the server itself is, when it acts for nobody. */
export const NO_IDENTITIES: Identities = [];

export interface AccessSettings {
  /** Nobody is refused anything (`skipACL`). */
  readonly skipAcl: boolean;
  /** `super:hash` of the one who may do everything; empty: nobody may. */
  readonly superDigest: string;
  /** Whether somebody can be known by a password. */
  readonly digestSchemeEnabled: boolean;
  readonly digestAlgorithm: DigestAlgorithm;
  /** Where clients connect with TLS, and may show a certificate; -1: nowhere. */
  readonly secureClientPort: number;
  /** Whether they may do so where all others connect. */
  readonly clientPortUnification: boolean;
  /** The name in the certificate of the one who may do everything; empty: nobody may. */
  readonly x509SuperUser: string;
  /** Whether a client has to be somebody by one of these schemes before it may ask for anything. */
  readonly enforceAuthEnabled: boolean;
  readonly enforceAuthSchemes: readonly string[];
  /** Schemes that only this server has. Default: none. */
  readonly ownProviders?: readonly AuthProvider[];
  /** What the lists of one transaction may have in all, in bytes as they are stored. */
  readonly juteMaxBufferBytes: number;
}

export class AccessControl {
  private readonly providers: ReadonlyMap<string, AuthProvider>;
  private readonly skipsChecks: boolean;
  private readonly maxBytes: number;
  /** Null: nobody has to be anybody. */
  private readonly requiredSchemes: readonly string[] | null;

  constructor(settings: AccessSettings) {
    this.providers = new Map(providersOf(settings).map((provider) => [provider.scheme, provider]));
    this.skipsChecks = settings.skipAcl;
    this.maxBytes = settings.juteMaxBufferBytes;
    this.requiredSchemes = settings.enforceAuthEnabled ? settings.enforceAuthSchemes : null;
  }

  /** Whether the client may ask for anything at all; it may always prove who it is. */
  meetsAuthRequirement(identities: Identities): boolean {
    const { requiredSchemes } = this;
    return requiredSchemes === null || identities.some(({ scheme }) => requiredSchemes.includes(scheme ?? ''));
  }

  /**
   * Whether a client may do something to a node, by the node's own list. One entry is enough, if it gives one of the permissions
   * that are needed and names the client. `world:anyone` names everybody. Any other entry names who has an identity of the same
   * scheme that matches, in the way of that scheme (`matches`); of a scheme that this server does not know, nobody.
   *
   * A list that is null or empty protects nothing. Who has an identity of the scheme `super` may do everything, and so may
   * everybody on a server that skips the checks.
   * @param requiredPerms one or several bits of `Perms`; one of them is enough
   * @lab 03.1
   */
  permits(acl: readonly ACL[] | null, requiredPerms: number, identities: Identities): boolean {
    if (acl === null || acl.length === 0 || this.skipsChecks) return true;
    for (const { perms, id } of acl) {
      if ((perms & requiredPerms) !== 0 && (isAnyone(id) || this.matchesAnyIdentity(identities, id))) return true;
    }
    return identities.some(({ scheme }) => scheme === SUPER_SCHEME);
  }

  /** @lab 03.1 helper */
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
   * What an entry means in a list that a client sends. `auth` stands for who the client is: an entry for each of its identities
   * that it had to prove (`isAuthenticated`), with the permissions of this one. Its id means nothing. Any other entry means itself, if
   * somebody could ever be named so: this server knows the scheme, and the scheme the id (`isValid`).
   * @throws {KeeperException} InvalidACL: it means nobody. MarshallingError: this server knows the scheme, but the id is null
   * @lab 03.2
   */
  expandEntry(entry: ACL, identities: Identities): ACL[] {
    const { scheme, id } = entry.id;
    if (scheme === 'auth') {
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
   * The list that a node will keep, made from the one that a client sends: what each entry means, in their order, and nothing
   * twice. Two entries are the same if permissions, scheme and id are.
   *
   * Nothing comes from the parent, so a list in which there is nobody is a mistake. And a few bytes can mean many: `auth` stands
   * for all identities of a client. So all that the entries mean is counted, also what comes twice, and `enforceSizeLimit` is asked before
   * it is kept.
   * @throws {KeeperException} InvalidACL: there is nobody in it, or an entry means nobody, or it is too long; see `expandEntry`
   * @lab 03.3
   */
  normalize(acl: readonly ACL[] | null, identities: Identities): ACL[] {
    if (acl?.length === 1 && isOpen(acl[0] as ACL)) return OPEN;
    const uniqueEntries = new Map<string, ACL>();
    let bytes = 0;
    for (const entry of acl ?? []) {
      for (const expanded of this.expandEntry(entry, identities)) {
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
   * The lists of one transaction together: each may be short enough, and yet nobody could read a log with all of them.
   * @throws {KeeperException} InvalidACL: they are too long
   */
  checkLength(lists: Iterable<readonly ACL[]>): void {
    let bytes = 0;
    for (const acl of lists) {
      for (const entry of acl) bytes += serializedBytes(entry);
      this.enforceSizeLimit(bytes);
    }
  }

  /** @throws {KeeperException} InvalidACL: so many bytes are too many for the log */
  private enforceSizeLimit(bytes: number): void {
    if (bytes > this.maxBytes) throw KeeperException.of(ErrorCode.InvalidACL);
  }

  /**
   * A node's list as a client is told it. Who may change it sees it as it is. Others learn who is in it, and nothing from which
   * a password could be guessed: an entry of the scheme `digest` with the id `user:hash` says `user:x`.
   * @param acl as the node has it, never null
   * @lab 03.4
   */
  redactFor(acl: readonly ACL[], identities: Identities): readonly ACL[] {
    if (this.permits(acl, Perms.admin, identities)) return acl;
    return acl.map((entry) => {
      const { scheme, id } = entry.id;
      return scheme === 'digest' ? { ...entry, id: { scheme, id: `${id?.split(':', 1)[0]}:x` } } : entry;
    });
  }

  /** Who somebody is before he says anything: his address, and the name in his certificate if he has shown one. */
  identitiesOf(peer: PeerInfo): Identities {
    const authenticated = this.authenticate('x509', null, peer);
    return [ipIdentity(peer.remote.host), ...(authenticated instanceof Promise ? [] : (authenticated ?? []))];
  }

  /**
   * @returns what the client has proved; null when it proved nothing, or the scheme is unknown
   */
  authenticate(scheme: string, auth: Buffer | null, peer: PeerInfo): AuthResult | Promise<AuthResult> {
    return this.providers.get(scheme)?.authenticate(auth, peer) ?? null;
  }

  /** The name behind an identity; empty when its scheme has none. */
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

/** By which schemes a client of such a server can be somebody. */
export const authenticationSchemes = (settings: AccessSettings): string[] =>
  providersOf(settings)
    .map(({ scheme }) => scheme)
    .filter((scheme) => scheme !== worldProvider.scheme);

/** What nearly everybody asks for: kept once. */
const OPEN: ACL[] = [...OPEN_ACL_UNSAFE];

const isOpen = ({ perms, id }: ACL): boolean => perms === Perms.all && isAnyone(id);

const isAnyone = ({ scheme, id }: Id): boolean => scheme === 'world' && id === 'anyone';

const serializedBytes = ({ id }: ACL): number =>
  12 + Buffer.byteLength(id.scheme ?? '', 'utf8') + Buffer.byteLength(id.id ?? '', 'utf8');
