/**
 * The description of a service instance, and its encoding in a znode. The JSON format is that of Curator's service
 * discovery, so clients of both libraries can find each other.
 *
 * @apache curator.ServiceInstance, curator.JsonInstanceSerializer
 */
import type { Buffer } from 'node:buffer';

export interface ServiceInstance {
  /** The name of the service. */
  readonly name: string;
  /** Unique within the service. It is also the name of the instance's node. */
  readonly id: string;
  readonly address: string;
  readonly port: number | null;
  /** The port for TLS connections. */
  readonly sslPort: number | null;
  /** Application metadata, stored as JSON. */
  readonly payload: unknown;
  /** The time of registration in milliseconds since the Unix epoch, by the instance's own clock. */
  readonly registeredMs: number;
  /** Whether the instance accepts new calls. */
  readonly enabled: boolean;
}

export function serializeInstance({ registeredMs, enabled, ...fields }: ServiceInstance): string {
  const { name, id, address, port, sslPort, payload } = fields;
  const common = { name, id, address, port, sslPort, payload, registrationTimeUTC: registeredMs };
  // Older versions of Curator reject unknown fields, so write the newer `enabled` only when it is false.
  return JSON.stringify({ ...common, serviceType: 'DYNAMIC', uriSpec: null, ...(enabled ? {} : { enabled }) });
}

/**
 * @param data the node's data. Unknown fields are ignored, as in Curator.
 * @returns null if the data does not describe a callable instance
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

/**
 * A deduplication key. Two instances with the same endpoint are one process whose older registration has not expired
 * yet.
 */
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
