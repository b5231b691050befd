/** Who did what on a server: an entry of its audit log. */
import { printable } from '#runtime/printable.js';

/** In the order of Apache's fields, and with their names; what does not apply is left out. */
export interface AuditEvent {
  readonly session?: string;
  /** Whom the client has said to be, with commas between several names. Null: the server itself. */
  readonly user: string | null;
  readonly ip?: string | undefined;
  readonly operation: string;
  readonly znode?: string | undefined;
  readonly znode_type?: string | undefined;
  readonly acl?: string | undefined;
  readonly result: 'success' | 'failure' | 'invoked';
}

/**
 * As Apache's server writes it: `session=0x1…	user=w1	ip=…`, with a tab between two fields.
 * @apache audit.AuditEvent
 */
export function formatAuditEvent(event: AuditEvent): string {
  return Object.entries(event)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => `${name}=${printable(String(value))}`)
    .join('\t');
}
