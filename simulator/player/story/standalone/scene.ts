/** Draws a standalone server with its znodes, watches and sessions, and its clients with what they know. */
import type { Call } from '#simulator/player/call-recorder.js';
import { formatDuration } from '#simulator/player/captions/phrases.js';
import type { ScenarioRun } from '#simulator/player/scenario-run.js';
import { baseName } from '#simulator/player/short-names.js';
import { exchangeOf, znodeRows } from '#simulator/player/story/clients.js';
import { entriesOf, linkAt } from '#simulator/player/story/moment.js';
import { packetsLike, SERVER, settledFrame } from '#simulator/player/story/standalone/requests.js';
import { isInTouch, sessionsAt } from '#simulator/player/story/standalone/sessions.js';
import type { Card, Link, Row, Scene } from '#simulator/player/story/story.js';

export type Status = Pick<Card, 'state' | 'status'>;

export interface ClientMoment {
  readonly run: ScenarioRun;
  readonly client: string;
  readonly index: number;
  /** Its latest call, if that has succeeded. */
  readonly call: Call | undefined;
}

/** How a story's picture differs from the default. */
export interface Picture {
  readonly heading?: string;
  readonly rows?: (run: ScenarioRun, index: number) => Row[];
  /** What a client makes of its script's calls. Default: only whether the latest is pending or has failed. */
  readonly status?: (moment: ClientMoment) => Status | undefined;
}

export const sceneOf =
  (picture: Picture) =>
  (run: ScenarioRun, index: number): Scene => {
    const { clients, serverLabel = SERVER } = run.scenario;
    const { heading = 'in memory', rows = memoryRows } = picture;
    const server = { name: SERVER, label: serverLabel, kind: 'server', heading, rows: rows(run, index) } as const;
    const clientCard = (name: string): Card => ({
      name,
      label: name,
      kind: 'client',
      heading: '',
      rows: [],
      ...clientStatus(run, name, index, picture),
    });
    return {
      cards: [{ ...server, ...serverStatus(run, index) }, ...clients.map(clientCard)],
      links: clients.map((client) => linkOf(run, client, index)),
    };
  };

function serverStatus(run: ScenarioRun, index: number): Status {
  const { stopped, server } = run.frameAt(index);
  if (stopped.includes(SERVER)) return { state: 'down', status: 'down' };
  if (server !== null) return { state: 'normal', status: 'ZooKeeper' };
  const willServe = run.frames.some((frame, other) => other > index && frame.server !== null);
  return { state: 'waiting', status: willServe ? 'starting' : 'not serving' };
}

function linkOf(run: ScenarioRun, client: string, index: number): Link {
  const frame = run.frameAt(index);
  const isBroken = entriesOf(run, 'break').some(
    (fault) => fault.frame === index && [fault.entry.machine, fault.entry.to].includes(client),
  );
  const link = linkAt(frame, client, SERVER, isInTouch(run, client, index));
  return isBroken ? { ...link, state: 'cut' } : link;
}

function clientStatus(run: ScenarioRun, client: string, index: number, picture: Picture): Status {
  const { stopped, clientStates } = run.frameAt(index);
  const state = clientStates[client];
  if (stopped.includes(client)) return { state: 'down', status: 'down' };
  if (state === undefined) {
    const last = entriesOf(run, 'packet').findLast(({ entry, frame }) => entry.from === client && frame <= index);
    return { state: 'normal', status: last?.entry.packet.kind === 'connectRequest' ? 'connecting' : 'not connected' };
  }
  if (state === 'Expired') return { state: 'failed', status: 'session expired' };
  if (state === 'Closed') return { state: 'normal', status: 'closed' };
  const call = latestCall(run, client, index);
  const end = call && (settledFrame(run, call) ?? Number.POSITIVE_INFINITY) <= index ? call.end : null;
  if (end?.error === 'ConnectionLoss' && state === 'Disconnected') return { state: 'failed', status: end.error };
  if (state === 'Disconnected') return { state: 'waiting', status: 'disconnected' };
  const own = call?.isTyped
    ? undefined
    : picture.status?.({ run, client, index, call: end?.error === null ? call : undefined });
  if (own) return own;
  if (call && !end) return { state: 'waiting', status: 'awaits reply' };
  if (end?.error === 'ConnectionLoss' && end.frame < index) return { state: 'normal', status: 'reconnected' };
  if (end?.error) return { state: 'failed', status: end.error };
  if (!call?.isTyped) return { state: 'normal', status: 'client' };
  return call.method === 'getData'
    ? { state: 'normal', status: `read ${end?.value || 'no data'}` }
    : { state: 'succeeded', status: 'OK' };
}

/** The last call that the client's current process has sent. */
function latestCall(run: ScenarioRun, client: string, index: number): Call | undefined {
  const since = run.frames.findLastIndex((frame, other) => other <= index && !(client in frame.clientStates));
  return run.allCalls.findLast(
    (call) =>
      call.client === client &&
      call.method !== 'sync' &&
      call.startFrame > since &&
      call.startFrame <= index &&
      (exchangeOf(run, call).request?.frame ?? call.startFrame) <= index,
  );
}

export const memoryRows = (run: ScenarioRun, index: number): Row[] => [
  ...treeRows(run, index),
  ...watchRows(run, index),
  ...sessionRows(run, index),
];

/** The znodes, followed by those that disappeared last. */
export function treeRows(run: ScenarioRun, index: number): Row[] {
  const { server } = run.frameAt(index);
  if (server === null) return [];
  const rows = znodeRows(server);
  const isGone = ({ path }: { readonly path: string }): boolean => !rows.some(({ key }) => key === path);
  const last = run.frames.findLastIndex((frame, other) => other < index && frame.server?.znodes.some(isGone));
  if (last === -1) return rows;
  const note = run.frameAt(last + 1).server === null ? 'lost' : 'deleted';
  const gone = run.frameAt(last).server?.znodes.filter(isGone) ?? [];
  return [...rows, ...gone.map(({ path }): Row => ({ key: path, text: path, note, tone: 'removed' }))];
}

export function watchRows(run: ScenarioRun, index: number): Row[] {
  const watches = run.frameAt(index).server?.watches ?? [];
  return [...new Set(watches.map(({ path }) => path))].map((watched) => ({
    key: `watch ${watched}`,
    text: `watch on ${watched.length > 20 ? baseName(watched) : watched}`,
    note: `for ${[...new Set(watches.filter(({ path }) => path === watched).map(({ client }) => client))].sort().join(', ')}`,
    tone: 'pending',
  }));
}

/**
 * The sessions whose clients are out of touch.
 * @param followed a client whose session is shown in any case
 */
export function sessionRows(run: ScenarioRun, index: number, followed?: string): Row[] {
  const frame = run.frameAt(index);
  if (frame.server === null) return [];
  const wasClosed = (name: string): boolean =>
    packetsLike(run, 'closeSession').some(({ entry }) => entry.from === name);
  const sessionsOf = (name: string, at = frame) => sessionsAt(at).filter(({ client }) => client === name);
  return run.scenario.clients.flatMap((client): Row[] => {
    const row = { key: `session ${client}`, text: `session of ${client}` };
    const [session, newer] = sessionsOf(client);
    if (session === undefined) {
      const hasEnded =
        client === followed && run.frames.slice(0, Math.max(0, index)).some((at) => sessionsOf(client, at)[0]);
      return hasEnded ? [{ ...row, note: wasClosed(client) ? 'ended' : 'expired', tone: 'removed' }] : [];
    }
    if (isInTouch(run, client, index) && !newer)
      return client === followed ? [{ ...row, note: 'alive', tone: 'good' }] : [];
    const text = newer ? `old ${row.text}` : row.text;
    return [{ ...row, text, note: `expires in ${formatDuration(session.dueInMs)}`, tone: 'bad' }];
  });
}
