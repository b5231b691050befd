/** Shorthands for the requests that most conformance tests send. They throw on failure unless documented otherwise. */
import { Buffer } from 'node:buffer';
import type { ACL, Stat } from '#05-jute/records/data.js';
import type { RawSession } from '#tests/clients/raw-session.node.js';

/** Grants all permissions to everyone. */
export const OPEN_ACL: readonly ACL[] = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];

export interface CreateOptions {
  readonly data?: string | Buffer | null;
  readonly flags?: number;
  readonly acl?: readonly ACL[] | null;
}

/** Builds a create request record. */
export function createRequest(path: string | null, options: CreateOptions = {}) {
  const { data = '', flags = 0, acl = OPEN_ACL } = options;
  return { path, data: typeof data === 'string' ? Buffer.from(data) : data, acl: acl as ACL[] | null, flags };
}

export function setDataRequest(path: string, data: string, version = -1) {
  return { path, data: Buffer.from(data), version };
}

export function deleteRequest(path: string, version = -1) {
  return { path, version };
}

/** @returns the path of the created node */
export async function createNode(session: RawSession, path: string, options: CreateOptions = {}): Promise<string> {
  return (await session.ok('create', createRequest(path, options))).path ?? '';
}

/** @returns null if the node does not exist */
export async function exists(session: RawSession, path: string, watch = false): Promise<Stat | null> {
  const { err, response } = await session.call('exists', { path, watch });
  if (err === -101) return null;
  if (!response) throw new Error(`exists ${path} failed with ${err}`);
  return response.stat;
}

/** Returns the stat of a node that must exist. */
export async function statOf(session: RawSession, path: string): Promise<Stat> {
  const stat = await exists(session, path);
  if (!stat) throw new Error(`${path} does not exist`);
  return stat;
}

/** @returns the node's new stat */
export async function setData(session: RawSession, path: string, data: string, version = -1): Promise<Stat> {
  return (await session.ok('setData', setDataRequest(path, data, version))).stat;
}

export async function deleteNode(session: RawSession, path: string, version = -1): Promise<void> {
  await session.ok('delete', deleteRequest(path, version));
}
