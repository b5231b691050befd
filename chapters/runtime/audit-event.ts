/** An entry in a server's audit log, and its text format. */
import { printable } from '#runtime/printable.js';

/** The fields have Apache's names and order. Fields that do not apply are omitted. */
export interface AuditEvent {
  readonly session?: string;
  /** The client's identities, separated by commas, or null for an action of the server itself. */
  readonly user: string | null;
  readonly ip?: string | undefined;
  readonly operation: string;
  readonly znode?: string | undefined;
  readonly znode_type?: string | undefined;
  readonly acl?: string | undefined;
  readonly result: 'success' | 'failure' | 'invoked';
}

/**
 * Formats an event as Apache's server does: tab-separated fields such as `session=0x1…`, `user=w1` and `ip=…`.
 *
 * @apache audit.AuditEvent
 */
export function formatAuditEvent(event: AuditEvent): string {
  return Object.entries(event)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => `${name}=${printable(String(value))}`)
    .join('\t');
}
