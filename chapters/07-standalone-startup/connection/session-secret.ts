/**
 * Zoowalk only. Any client can compute Apache's session passwords, so a standalone server sends a keyed hash of them
 * instead. Its file holds the key, the IDs of the sessions that are older than the key, and a SHA-256 of both.
 *
 * Invariants: the key is durable before a password depends on it; no new session is taken for an older one.
 */
import { Buffer } from 'node:buffer';
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import type { Disk, World } from '#00-introduction/world.js';
import type { ConnectRequest, ConnectResponse } from '#05-jute/records/proto.js';
import { SESSION_PASSWORD_BYTES } from '#06-network-protocol/handshake.js';
import { NO_SESSION, type SessionId } from '#06-network-protocol/ids.js';
import { sessionPassword } from '#09-session-creation/session-handshake.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { replaceFile } from '#runtime/atomic-file.js';
import { constantTimeEqual } from '#runtime/constant-time-equal.js';

/** In `dataDir`, beside `version-2`, so that it outlasts a restore from files. */
export const SESSION_SECRET_FILE = 'session-secret';

export class SessionSecret {
  private readonly disk: Disk;
  private readonly path: string;
  private readonly key: Buffer;
  /** The sessions whose clients hold Apache's password. Null while the key is new: all open sessions are older. */
  private olderIds: ReadonlySet<bigint> | null = null;

  /** Reads the key, or generates one if there is no file. @throws {DiskError | RecoveryError} */
  constructor({ disk, random }: Pick<World, 'disk' | 'random'>, dataDir: string) {
    this.disk = disk;
    this.path = `${dataDir}/${SESSION_SECRET_FILE}`;
    if (!disk.exists(this.path)) {
      this.key = Buffer.from(Array.from({ length: 32 }, () => random.integer(0x100)));
      return;
    }
    const text = disk.readFile(this.path).toString();
    const [key = '', ...ids] = text.split('\n').slice(0, -2);
    if (text !== withChecksum([key, ...ids]))
      throw new RecoveryError(`${this.path} is corrupt. Put back a copy, or delete it, which ends the open sessions.`);
    this.key = Buffer.from(key, 'hex');
    this.olderIds = new Set(ids.map(BigInt));
  }

  /**
   * Call this before serving a database. It forgets the older sessions that have closed, because a clock that was set
   * back could issue their IDs again. It always writes, because the last process may have died before its fsync.
   */
  persist(openIds: Iterable<SessionId>): void {
    this.olderIds = new Set([...openIds].filter((id) => this.olderIds?.has(id) ?? true));
    const text = withChecksum([this.key.toString('hex'), ...this.olderIds]);
    replaceFile(this.disk, this.path, Buffer.from(text), 'owner-only');
  }

  /** Replaces Apache's password with the one that the client gets. */
  mask(response: ConnectResponse): ConnectResponse {
    const { sessionId: id, passwd } = response;
    return passwd && this.protects(id) ? { ...response, passwd: this.hash(id, passwd) } : response;
  }

  /** Replaces the right password with Apache's, and any other with zeros, which Apache's formula never yields. */
  unmask(request: ConnectRequest): ConnectRequest {
    const { sessionId: id, passwd } = request;
    if (passwd === null || !this.protects(id)) return request;
    const plain = sessionPassword(id);
    const isRight = constantTimeEqual(passwd.toString('latin1'), this.hash(id, plain).toString('latin1'));
    return { ...request, passwd: isRight ? plain : Buffer.alloc(passwd.length) };
  }

  private protects(id: SessionId): boolean {
    return id !== NO_SESSION && !this.olderIds?.has(id);
  }

  /** Apache's password depends on only 48 bits of the ID, so the hash covers the ID too. */
  private hash(id: SessionId, password: Buffer): Buffer {
    const digest = hmac(sha256, this.key, Buffer.concat([password, Buffer.from(String(id))]));
    return Buffer.from(digest.subarray(0, SESSION_PASSWORD_BYTES));
  }
}

function withChecksum(lines: readonly (string | bigint)[]): string {
  const text = `${lines.join('\n')}\n`;
  return `${text}${Buffer.from(sha256(Buffer.from(text))).toString('hex')}\n`;
}
