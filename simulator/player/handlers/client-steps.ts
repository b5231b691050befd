/** The handlers of the packets between clients and servers. */
import type { CreateRequest, WatcherEvent } from '#05-jute/records/proto.js';
import { isCreateMode, isEphemeral } from '#06-network-protocol/znode/create-mode.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';
import type { EnsembleEntry } from '#simulator/player/ensemble-run.js';
import type { HandlerSymbol } from '#simulator/player/handlers/handler-table.js';
import { firstWord, handledBy, type Step } from '#simulator/player/handlers/step.js';

/** The function that prepares or answers each operation, by the name of its opcode. */
export const OPERATION_HANDLERS: Readonly<Record<string, HandlerSymbol>> = {
  create: 'prepareCreate',
  create2: 'prepareCreate',
  createContainer: 'prepareCreate',
  createTTL: 'createTtl.prepare',
  delete: 'deleteNode.prepare',
  setData: 'setData.prepare',
  setACL: 'setAcl.prepare',
  multi: 'multi.prepare',
  reconfig: 'reconfig.prepare',
  closeSession: 'closeSession.prepare',
  exists: 'exists.writeReply',
  getData: 'getData.writeReply',
  getChildren2: 'getChildren2.writeReply',
  getACL: 'getAcl.writeReply',
  getAllChildrenNumber: 'getAllChildrenNumber.writeReply',
  getEphemerals: 'getEphemerals.writeReply',
  multiRead: 'multiRead.writeReply',
  whoAmI: 'whoAmI.writeReply',
  sync: 'sync.writeReply',
  setWatches: 'setWatches',
  setWatches2: 'setWatches',
  addWatch: 'addWatch.writeReply',
  checkWatches: 'checkWatches.writeReply',
  removeWatches: 'removeWatches.writeReply',
  ping: 'SessionTracker.touch',
  auth: 'CnxnAuth.authenticate',
};

export function clientStep(entry: PacketEntry, entries: readonly EnsembleEntry[], isEnsemble: boolean): Step {
  switch (entry.packet.kind) {
    case 'connectRequest':
      // A server that is not serving closes the connection before it considers the request.
      return handledBy(isAnswered(entry, entries) ? 'decideHandshake' : 'ServerCnxn.handleConnectRequest');
    case 'connectResponse':
      return handledBy('ClientCnxn.onConnectResponse');
    case 'request':
      return requestStep(entry, entries, isEnsemble);
    case 'reply':
      // The replies to ping and auth have fixed xids, and match no outstanding request.
      return handledBy(firstWord(entry.text) === 'reply' ? 'OutstandingRequests.receive' : 'ClientCnxn.receiveFrame');
    case 'event':
      return eventStep(entry, entries);
    default:
      return 'unknown';
  }
}

/** Whether a client has sent one of these operations by this time. */
export const wasRequested = (operations: readonly string[], entries: readonly EnsembleEntry[], atMs: number): boolean =>
  requestsUntil(entries, atMs).some(({ text }) => operations.includes(firstWord(text)));

function requestStep(entry: PacketEntry, entries: readonly EnsembleEntry[], isEnsemble: boolean): Step {
  const operation = firstWord(entry.text);
  const handler = OPERATION_HANDLERS[operation];
  // The leader prepares a forwarded write in the step of the REQUEST packet.
  if (isForwarded(entry, entries)) return handledBy('LearnerRequestChain.submit');
  if (isEnsemble && operation === 'sync') return handledBy('Proposals.readBarrier');
  // A read waits for the earlier writes of its session, so it may never run.
  const isAbandonedRead = handler?.endsWith('.writeReply') && !isAnswered(entry, entries);
  return handledBy(isAbandonedRead ? 'ZooKeeperServer.submit' : handler);
}

/** Whether the receiver sends this operation to its leader before its role changes. */
function isForwarded({ to, arrivedMs, text }: PacketEntry, entries: readonly EnsembleEntry[]): boolean {
  const next = entries.find((other) => {
    if (other.atMs < (arrivedMs ?? 0)) return false;
    if (other.kind === 'role') return other.machine === to;
    return other.kind === 'quorum' && other.from === to && other.text === `REQUEST ${firstWord(text)}`;
  });
  return next?.kind === 'quorum';
}

function eventStep(entry: PacketEntry, entries: readonly EnsembleEntry[]): Step {
  const handlers = ['ClientWatchRegistry.materialize'] as const;
  // The events that a client missed while it was disconnected precede the reply to setWatches.
  const lastRestore = entries
    .slice(0, entries.indexOf(entry))
    .findLast(
      (other) => other.kind === 'packet' && other.connection === entry.connection && other.text.includes('setWatches'),
    );
  if (lastRestore?.text.startsWith('setWatches')) return { handlers, sender: 'setWatches' };
  const cause = isDeletedByExpiry(entry, entries) ? ({ cause: 'PrimaryChain.expire' } as const) : {};
  return { handlers, sender: 'WatchManager.trigger', ...cause };
}

/** Whether the event reports the deletion of an ephemeral node that no client can have requested. */
function isDeletedByExpiry({ text, atMs, packet }: PacketEntry, entries: readonly EnsembleEntry[]): boolean {
  if (!text.startsWith('event NodeDeleted') || wasRequested(['closeSession', 'multi'], entries, atMs)) return false;
  const deletedPath = (packet.details.record as WatcherEvent).path ?? '';
  const lastChange = requestsUntil(entries, atMs).findLast((request) => {
    const { path } = (request.packet.details.record ?? {}) as { readonly path?: string };
    // The name of a sequential node starts with the requested path.
    return request.text.startsWith('create')
      ? deletedPath.startsWith(path ?? '')
      : request.text.startsWith('delete') && path === deletedPath;
  });
  const { flags = 0 } = (lastChange?.packet.details.record ?? {}) as Partial<CreateRequest>;
  return isCreateMode(flags) && isEphemeral(flags);
}

/** A ConnectRequest and its response both lack a header, so they match as well. */
const isAnswered = ({ connection, to, packet }: PacketEntry, entries: readonly EnsembleEntry[]): boolean =>
  entries.some(
    (other) =>
      other.kind === 'packet' &&
      other.connection === connection &&
      other.from === to &&
      other.packet.details.header?.xid === packet.details.header?.xid,
  );

const requestsUntil = (entries: readonly EnsembleEntry[], atMs: number): PacketEntry[] =>
  entries.filter(
    (entry): entry is PacketEntry => entry.kind === 'packet' && entry.packet.kind === 'request' && entry.atMs <= atMs,
  );
