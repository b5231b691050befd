/**
 * What a reader can do in the Playground, and the link that repeats it. A run is determined by its actions and their
 * times in milliseconds: `?servers=3&do=0+type+w1+create+/payout&do=900+kill+zoo3&at=5000`.
 *
 * The site's build loads this file, so it imports nothing.
 */

export const SHELLS = ['w1', 'w2'] as const;

export interface Action {
  readonly kind: (typeof KINDS)[number];
  readonly machine: string;
  /** The line to `type` or `complete`, the other end of a link to `cut` or `join`, or the servers of a shell to `start`. */
  readonly text: string;
}

export interface TimedAction extends Action {
  readonly atMs: number;
}

export interface PlaygroundLink {
  /** One is a standalone server. */
  readonly servers: 1 | 3;
  readonly actions: readonly TimedAction[];
  /** The time at which the page opens. */
  readonly atMs: number;
  readonly isPaused: boolean;
  /** The name of the exercise that the page offers. */
  readonly exercise: string | null;
  /** The steps that it offers otherwise, which come from a transcript in the book. */
  readonly steps: readonly Action[];
}

export const NEW_RUN: PlaygroundLink = {
  servers: 3,
  actions: [],
  atMs: 0,
  isPaused: false,
  exercise: null,
  steps: [],
};

/** How long a `pause` lasts: longer than a session timeout or `syncLimit`, so that the others give up on the process. */
export const PAUSE_MS = 15_000;
export const MAX_RUN_MS = 3_600_000;
export const MAX_LINE_LENGTH = 1000;
/** Web servers refuse longer addresses. It also bounds the number of actions. */
export const MAX_QUERY_LENGTH = 8000;

/** A link has been truncated or edited. */
export class PlaygroundLinkError extends Error {
  override readonly name = 'PlaygroundLinkError';
}

const SHELL_KINDS = ['type', 'complete', 'interrupt'] as const;
const KINDS = [...SHELL_KINDS, 'kill', 'start', 'pause', 'partition', 'heal', 'cut', 'join'] as const;

export const serverNames = (count: number): string[] => Array.from({ length: count }, (_, index) => `zoo${index + 1}`);

/** `type w1 create /payout` */
export const formatAction = ({ kind, machine, text }: Action): string => `${kind} ${machine}${text && ` ${text}`}`;

/** @throws {PlaygroundLinkError} unless it is an action on a run with that many servers */
export function parseAction(source: string, servers = 3): Action {
  const [, name, machine = '', text = ''] = /^(\w+) (\w+)(?: (.+))?$/s.exec(source) ?? [];
  const kind = KINDS.find((each) => each === name);
  const isForShell = SHELL_KINDS.some((each) => each === kind);
  const machines: string[] = [...SHELLS, ...(isForShell ? [] : serverNames(servers))];
  const hasOtherEnd = (kind !== 'cut' && kind !== 'join') || (machines.includes(text) && text !== machine);
  if (kind === undefined || !machines.includes(machine) || !hasOtherEnd || text.length > MAX_LINE_LENGTH)
    throw new PlaygroundLinkError('it has an action that is not valid');
  return { kind, machine, text };
}

/** @returns a query, which may be too long to be read again */
export function writePlaygroundLink(link: PlaygroundLink): string {
  const { servers, actions, atMs, isPaused, exercise, steps } = link;
  const parameters = new URLSearchParams({ servers: String(servers) });
  if (exercise !== null) parameters.set('try', exercise);
  for (const step of steps) parameters.append('offer', formatAction(step));
  for (const action of actions) parameters.append('do', `${action.atMs} ${formatAction(action)}`);
  if (atMs > 0) parameters.set('at', String(atMs));
  if (isPaused) parameters.set('paused', '1');
  return `?${parameters}`.replaceAll('%2F', '/');
}

/** @throws {PlaygroundLinkError} */
export function readPlaygroundLink(query: string): PlaygroundLink {
  if (query.length > MAX_QUERY_LENGTH) throw new PlaygroundLinkError('it is too long');
  const parameters = new URLSearchParams(query);
  const servers = Number(parameters.get('servers') ?? NEW_RUN.servers);
  if (servers !== 1 && servers !== 3) throw new PlaygroundLinkError('it must have 1 or 3 servers');
  const parseTimed = (source: string): TimedAction => {
    const [time = '', ...words] = source.split(' ');
    return { atMs: parseTime(time), ...parseAction(words.join(' '), servers) };
  };
  return {
    servers,
    actions: parameters.getAll('do').map(parseTimed),
    atMs: parseTime(parameters.get('at') ?? '0'),
    isPaused: parameters.has('paused'),
    exercise: parameters.get('try'),
    steps: parameters.getAll('offer').map((source) => parseAction(source, servers)),
  };
}

/** The commands in pasted or printed text. If some lines start with the book's prompt `>`, the others are output. */
export function commandsOf(text: string): string[] {
  const lines = text.split(/\r?\n/).map((line) => line.trim());
  const prompted = lines.filter((line) => line.startsWith('> ')).map((line) => line.slice(2));
  return prompted.length > 0 ? prompted : lines.filter((line) => line !== '');
}

function parseTime(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= MAX_RUN_MS) return Number(text);
  throw new PlaygroundLinkError('it has a time that is not valid');
}
