/**
 * Access control at a bounded cost. A plain check compares every ACL entry with every identity of the client, and one
 * request can contain tens of thousands of checks. Clients choose all three numbers, and the product runs on the event loop.
 *
 * Checks therefore go through an index, and are not repeated within a request.
 */
import { AccessControl, type AccessSettings, type Identities } from '#03-acl/access-control.js';
import { type AuthProvider, digestProvider, x509Provider } from '#03-acl/auth-providers.js';
import { AclIndex } from '#03-acl/limits/acl-index.js';
import type { ACL } from '#05-jute/records/data.js';
import { ANYONE_ID_UNSAFE } from '#06-network-protocol/znode/acls.js';

/** Up to these sizes, a scan is as fast as a lookup. */
const MAX_SCANNED_ENTRIES = 4;
const MAX_SCANNED_IDENTITIES = 4;
const MAX_SCANNED_CHARACTERS = 256;
/** Keeps a narrowed list from being empty, which would permit everything. */
const GRANTS_NOTHING: ACL = { perms: 0, id: ANYONE_ID_UNSAFE };

/** The results of checking one client against one ACL, by the required permissions. */
type Decisions = Map<number, boolean>;

export class BoundedAccessControl extends AccessControl {
  /** Consulted only for `matchingIds`, which does not depend on the super user. */
  private readonly indexedProviders: ReadonlyMap<string, AuthProvider>;
  /** ACLs are immutable, and nodes with equal ACLs share one array. */
  private readonly indexes = new WeakMap<readonly ACL[], AclIndex>();
  private readonly decisions = new Map<readonly ACL[], Map<Identities, Decisions>>();

  constructor(settings: AccessSettings) {
    super(settings);
    const providers = [digestProvider(''), x509Provider(''), ...(settings.ownProviders ?? [])];
    this.indexedProviders = new Map(providers.map((provider) => [provider.scheme, provider]));
  }

  override permits(acl: readonly ACL[] | null, requiredPerms: number, identities: Identities): boolean {
    if (acl === null || (isCheapToScan(acl) && identities.length <= MAX_SCANNED_IDENTITIES)) {
      return super.permits(acl, requiredPerms, identities);
    }
    const byPerms = this.decisionsFor(acl, identities);
    const isPermitted =
      byPerms.get(requiredPerms) ?? super.permits(this.narrow(acl, identities), requiredPerms, identities);
    byPerms.set(requiredPerms, isPermitted);
    return isPermitted;
  }

  override normalize(acl: readonly ACL[] | null, identities: Identities): ACL[] {
    return super.normalize(acl && withoutRepeatedAuth(acl), identities);
  }

  private narrow(acl: readonly ACL[], identities: Identities): readonly ACL[] {
    if (isCheapToScan(acl)) return acl;
    const index = this.indexes.get(acl) ?? new AclIndex(acl, this.indexedProviders);
    this.indexes.set(acl, index);
    return [GRANTS_NOTHING, ...index.candidates(identities)];
  }

  /** Kept only until the current synchronous run ends: a custom scheme may answer differently later, as after a revocation. */
  private decisionsFor(acl: readonly ACL[], identities: Identities): Decisions {
    if (this.decisions.size === 0) void Promise.resolve().then(() => this.decisions.clear());
    const byClient = this.decisions.get(acl) ?? new Map<Identities, Decisions>();
    const decisions = byClient.get(identities) ?? new Map();
    this.decisions.set(acl, byClient.set(identities, decisions));
    return decisions;
  }
}

/** A scan parses the network of every `ip` entry, which an index does only once. */
const isCheapToScan = (acl: readonly ACL[]): boolean =>
  acl.length <= MAX_SCANNED_ENTRIES &&
  !acl.some(({ id }) => id.scheme === 'ip' || (id.id?.length ?? 0) > MAX_SCANNED_CHARACTERS);

/** Each repetition would expand to all of the client's identities, only to be discarded as a duplicate. */
function withoutRepeatedAuth(acl: readonly ACL[]): readonly ACL[] {
  if (acl.length < 2) return acl;
  // Strings, because V8 hashes numbers without a seed, and a client could make them collide.
  const seen = new Set<string>();
  return acl.filter(({ perms, id }) => {
    if (id.scheme !== 'auth') return true;
    const isFirst = !seen.has(`p${perms}`);
    seen.add(`p${perms}`);
    return isFirst;
  });
}
