/**
 * The audit log: who has changed something, or has tried to. Each server tells what its own clients have asked for, when they
 * are answered. Reads are not in it.
 *
 * @apache audit.AuditHelper, audit.ZKAuditProvider
 */
import { type AuditEvent, formatAuditEvent } from '#00-introduction/audit-event.js';
import type { Log } from '#00-introduction/world.js';
import type { TxnResult } from '#01-data-model/apply-txn.js';
import type { AccessControl, Identities } from '#03-acl/access-control.js';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex, type SessionId } from '#06-network-protocol/ids.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { formatPerms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Session } from '#11-session-buckets/session-tracker.js';

/** A client chooses its names, and they stand in a line for each step of each of its writes. Each is cut by itself: none hides another. */
const MAX_NAME_CHARACTERS = 256;

export interface AuditSettings {
  /** Whether there is an audit log (`audit.enable`). */
  readonly auditEnabled: boolean;
}

const OPERATIONS: ReadonlyMap<number, string> = new Map([
  [OpCode.create, 'create'],
  [OpCode.create2, 'create'],
  [OpCode.createContainer, 'create'],
  [OpCode.createTTL, 'create'],
  [OpCode.delete, 'delete'],
  [OpCode.setData, 'setData'],
  [OpCode.setACL, 'setAcl'],
  [OpCode.reconfig, 'reconfig'],
]);

/** `persistent_sequential`, by the number that a request has for it. */
const NODE_TYPES: ReadonlyMap<unknown, string> = new Map(
  Object.entries(CreateMode).map(([name, mode]) => [
    mode,
    name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
  ]),
);

/** A request, as far as the log tells of it. */
interface Request {
  readonly session: Session;
  readonly identities: Identities;
  readonly operation: { readonly opcode: number };
  readonly record: unknown;
}

/** What the records have of which the log tells. */
interface AuditedFields {
  readonly path?: string | null;
  readonly flags?: number;
  readonly acl?: readonly ACL[] | null;
}

export class AuditLog {
  private readonly log: Log;
  private readonly access: AccessControl;

  constructor(log: Log, access: AccessControl) {
    this.log = log;
    this.access = access;
  }

  /** A write of a client is done, or has failed. */
  logRequest(request: Request, result: TxnResult): void {
    const { opcode } = request.operation;
    if (opcode !== OpCode.multi) this.logOperation(request, opcode, request.record, result);
    else if (result.error !== ErrorCode.OK)
      this.logClientEvent(request, { operation: 'multiOperation', result: 'failure' });
    else {
      const steps = request.record as readonly MultiStep[];
      for (const [i, { type, record }] of steps.entries()) {
        this.logOperation(request, type, record, result.steps[i] ?? result);
      }
    }
  }

  /** A session is over, and these are gone with it. */
  logSessionClose(id: SessionId, paths: Iterable<string>): void {
    const operation = 'ephemeralZNodeDeletionOnSessionCloseOrExpire';
    for (const znode of paths) {
      this.write({ session: `0x${hex(id)}`, user: null, operation, znode, result: 'success' });
    }
  }

  private logOperation(
    request: Request,
    opcode: number,
    record: unknown,
    { error, path: resultPath }: TxnResult,
  ): void {
    const operation = OPERATIONS.get(opcode);
    if (operation === undefined) return;
    const { path, flags, acl } = record as AuditedFields;
    const succeeded = error === ErrorCode.OK;
    this.logClientEvent(request, {
      operation,
      // Of a node with a number, the client has not sent the whole name.
      znode: succeeded ? resultPath : (path ?? undefined),
      znode_type: NODE_TYPES.get(flags),
      acl: opcode === OpCode.setACL ? (acl ?? []).map((entry) => this.formatAclEntry(entry)).join(',') : undefined,
      result: succeeded ? 'success' : 'failure',
    });
  }

  private logClientEvent({ session, identities }: Request, details: Omit<AuditEvent, 'session' | 'user' | 'ip'>): void {
    const users = identities
      .map((identity) => this.access.userName(identity).slice(0, MAX_NAME_CHARACTERS))
      .filter((name) => name.trim() !== '');
    const ip = identities.find(({ scheme }) => scheme === 'ip')?.id ?? undefined;
    this.write({ session: `0x${hex(session.id)}`, user: users.join(','), ip, ...details });
  }

  /** From the hash of a password one can guess it. The id of `auth` means nothing, and many write their password there. */
  private formatAclEntry({ perms, id }: ACL): string {
    const maskedId = id.scheme === 'digest' ? `${this.access.userName(id)}:x` : id.id;
    return `${id.scheme}:${id.scheme === 'auth' ? '' : maskedId}:${formatPerms(perms)}`;
  }

  private write(event: AuditEvent): void {
    writeAuditEvent(this.log, event);
  }
}

/** The server itself starts, or is to stop. */
export function auditServerEvent(
  log: Log,
  settings: AuditSettings,
  operation: 'serverStart' | 'serverStop',
  result: AuditEvent['result'],
): void {
  if (settings.auditEnabled) writeAuditEvent(log, { user: null, operation, result });
}

function writeAuditEvent(log: Log, event: AuditEvent): void {
  if (log.audit) log.audit(event);
  else log.info(formatAuditEvent(event));
}
