/**
 * Path translation for a client that is confined to a subtree. The chroot is prepended to paths in requests and
 * stripped from paths in replies and events, so the client sees the chroot node as `/`.
 */
import { type CreateMode, isSequential } from '#06-network-protocol/znode/create-mode.js';

export class Chroot {
  readonly prefix: string;
  /** Whether a reply has shown that the chroot node exists. */
  isConfirmed = false;

  /** @param prefix the chroot path, or '' for none */
  constructor(prefix: string) {
    this.prefix = prefix;
  }

  toServer(path: string): string {
    if (this.prefix === '') return path;
    return path === '/' ? this.prefix : this.prefix + path;
  }

  /** Like `toServer`, but a sequential create of `/` keeps its slash, because the sequence number follows it. */
  toServerForCreate(path: string, mode: CreateMode): string {
    return isSequential(mode) ? this.prefix + path : this.toServer(path);
  }

  /** A server reports a missing chroot as NoNode for the requested path, which hides the cause. */
  explainNoNode(operation: string, path: string): string | undefined {
    if (this.prefix === '') return undefined;
    const needsOnlyChroot = operation.startsWith('create') ? path.lastIndexOf('/') === 0 : path === '/';
    const remedy = "ensurePath('/') creates it";
    if (needsOnlyChroot) return `the chroot ${this.prefix} does not exist; ${remedy}`;
    return this.isConfirmed ? undefined : `check that the chroot ${this.prefix} exists; ${remedy}`;
  }

  /** Paths outside the chroot are returned unchanged: any client can receive events for `/zookeeper/config`. */
  toClient(path: string): string {
    if (this.prefix === '' || !path.startsWith(this.prefix)) return path;
    if (path.length === this.prefix.length) return '/';
    return path.charAt(this.prefix.length) === '/' ? path.slice(this.prefix.length) : path;
  }
}

/** For a request whose path is already a server-side path. */
export const NO_CHROOT = new Chroot('');
