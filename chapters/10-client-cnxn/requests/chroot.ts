/**
 * A client may live in a part of the tree as if that were all of it. Paths get the chroot in front on their way to the
 * server, and lose it on their way back. The chroot's own node is the root of such a client.
 */
import { type CreateMode, isSequential } from '#06-network-protocol/znode/create-mode.js';

export class Chroot {
  readonly prefix: string;

  /** @param prefix a path, or '' for a client that sees the whole tree */
  constructor(prefix: string) {
    this.prefix = prefix;
  }

  toServer(path: string): string {
    if (this.prefix === '') return path;
    return path === '/' ? this.prefix : this.prefix + path;
  }

  /** Of a node to be created: when it gets a number, that stands behind the slash of `/`. */
  toServerForCreate(path: string, mode: CreateMode): string {
    return isSequential(mode) ? this.prefix + path : this.toServer(path);
  }

  /** What does not lie below the chroot stays as it is: events of `/zookeeper/config` come to every client. */
  toClient(path: string): string {
    if (this.prefix === '' || !path.startsWith(this.prefix)) return path;
    if (path.length === this.prefix.length) return '/';
    return path.charAt(this.prefix.length) === '/' ? path.slice(this.prefix.length) : path;
  }
}
