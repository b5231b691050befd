/**
 * One program that offers a service, as it stands in its node: the JSON of Curator's service discovery, so that programs of
 * both kinds find each other.
 *
 * @apache curator.ServiceInstance, curator.JsonInstanceSerializer
 */
import type { Buffer } from 'node:buffer';

export interface ServiceInstance {
  /** Of the service. */
  readonly name: string;
  /** Only one instance of the service has it: the last part of the node's path. */
  readonly id: string;
  readonly address: string;
  readonly port: number | null;
  /** For connections with TLS. */
  readonly sslPort: number | null;
  /** Whatever else callers should know, as JSON. */
  readonly payload: unknown;
  /** When the program has registered, in milliseconds since 1970, by its own clock. */
  readonly registeredMs: number;
  /** Whether it wants to be called. */
  readonly enabled: boolean;
}

export function serializeInstance({ registeredMs, enabled, ...fields }: ServiceInstance): string {
  const { name, id, address, port, sslPort, payload } = fields;
  const common = { name, id, address, port, sslPort, payload, registrationTimeUTC: registeredMs };
  // Old versions of Curator read no node with a field that they don't know, and this one is new.
  return JSON.stringify({ ...common, serviceType: 'DYNAMIC', uriSpec: null, ...(enabled ? {} : { enabled }) });
}

/**
 * @param data of the node; what is unknown in it is passed over, as Curator does
 * @returns null when that is no instance that could be called
 */
export function deserializeInstance(data: Buffer | null): ServiceInstance | null {
  const fields = parseJsonObject(data);
  if (!fields) return null;
  const { name, id, address, payload = null, registrationTimeUTC, enabled } = fields;
  if (typeof name !== 'string' || typeof id !== 'string' || typeof address !== 'string') return null;
  return {
    name,
    id,
    address,
    port: numberOrNull(fields.port),
    sslPort: numberOrNull(fields.sslPort),
    payload,
    registeredMs: numberOrNull(registrationTimeUTC) ?? 0,
    enabled: enabled !== false,
  };
}

/** Two instances at the same place are one program, of which the older entry has not gone yet. */
export function endpointOf({ id, address, port, sslPort }: ServiceInstance): string {
  return port === null && sslPort === null ? id : `${address} ${port} ${sslPort}`;
}

function parseJsonObject(data: Buffer | null): Readonly<Record<string, unknown>> | null {
  try {
    const value: unknown = JSON.parse(String(data));
    return typeof value === 'object' ? (value as Readonly<Record<string, unknown>> | null) : null;
  } catch {
    return null;
  }
}

const numberOrNull = (value: unknown): number | null => (typeof value === 'number' ? value : null);
