/**
 * Stores a run in a URL's query, so that it can be shared. A run is determined by its inputs, so they are all that the
 * link needs: `?run=three-servers&seed=7&story=2&actions=[[0,{"kind":"kill","server":3}]]`. With `step` in place of
 * `story`, it opens the packets at that frame.
 */
import type { RunOptions, ScheduledAction } from '#simulator/player/stepped-run.js';

export interface RunLink {
  readonly scenario: string;
  readonly inputs: Required<RunOptions<unknown>>;
  readonly mode: 'story' | 'packets';
  /** The index of the story's step, or of the frame whose packets are shown. */
  readonly step: number;
  /** The tab that is open; null for the default. */
  readonly view: string | null;
}

/** A link has been truncated or edited. */
export class RunLinkError extends Error {
  override readonly name = 'RunLinkError';
}

const PARAMETERS = ['run', 'seed', 'story', 'step', 'view', 'choices', 'actions'] as const;
const MAX_ACTIONS = 200;
export const MAX_TEXT_LENGTH = 1000;
/** Bounds every duration, so that a link cannot keep the reader's browser busy for long. */
const MAX_NUMBER = 60_000;

/** The fields that each kind of action must have. */
const ACTION_FIELDS: Readonly<Record<string, Readonly<Record<string, 'string' | 'number'>>>> = {
  wait: { durationMs: 'number' },
  freeze: { server: 'number', forMs: 'number' },
  operation: { client: 'string', line: 'string' },
  break: { client: 'string', redraws: 'number' },
  'cut link': { from: 'string', to: 'string' },
  'heal link': { from: 'string', to: 'string' },
};

/** @returns `query` with the link's parameters in place of any earlier link's */
export function writeRunLink(query: string, { scenario, inputs, mode, step, view }: RunLink): string {
  const parameters = new URLSearchParams(query);
  for (const name of PARAMETERS) parameters.delete(name);
  parameters.set('run', scenario);
  parameters.set('seed', String(inputs.seed));
  parameters.set(mode === 'story' ? 'story' : 'step', String(step));
  if (view !== null) parameters.set('view', view);
  if (Object.keys(inputs.choices).length > 0) parameters.set('choices', JSON.stringify(inputs.choices));
  const actions = inputs.actions.map(({ afterFrame, action }) => [afterFrame, action]);
  if (actions.length > 0) parameters.set('actions', JSON.stringify(actions));
  return `?${parameters}`;
}

/** The scenario that a query links to; null if it holds no run. */
export const linkedScenario = (query: string): string | null => new URLSearchParams(query).get('run');

/**
 * @returns null if the query holds no run
 * @throws {RunLinkError}
 */
export function readRunLink(query: string): RunLink | null {
  const parameters = new URLSearchParams(query);
  const scenario = parameters.get('run');
  if (scenario === null) return null;
  const read = <T>(name: string, fallback: string, isValid: (value: unknown) => value is T): T => {
    const value = parseJson(parameters.get(name) ?? fallback);
    if (!isValid(value)) throw new RunLinkError(`its "${name}" parameter is not valid`);
    return value;
  };
  const actions = read('actions', '[]', isActionList).map(
    ([afterFrame, action]): ScheduledAction<unknown> => ({ afterFrame, action }),
  );
  // Only the packets have tabs.
  const mode = !parameters.has('story') && (parameters.has('step') || parameters.has('view')) ? 'packets' : 'story';
  return {
    scenario,
    inputs: { seed: read('seed', '', isCount), choices: read('choices', '{}', isChoices), actions },
    mode,
    step: read(mode === 'story' ? 'story' : 'step', '0', isCount),
    view: parameters.get('view'),
  };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

const isText = (value: unknown): value is string => typeof value === 'string' && value.length <= MAX_TEXT_LENGTH;

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const isChoices = (value: unknown): value is Readonly<Record<string, string>> =>
  isRecord(value) && Object.values(value).every(isText);

const isActionList = (value: unknown): value is [number, unknown][] =>
  Array.isArray(value) &&
  value.length <= MAX_ACTIONS &&
  value.every((item) => Array.isArray(item) && isCount(item[0]) && isAction(item[1]));

function isAction(value: unknown): boolean {
  if (!isRecord(value) || !isText(value.kind)) return false;
  const required = Object.hasOwn(ACTION_FIELDS, value.kind) ? ACTION_FIELDS[value.kind] : {};
  return (
    Object.values(value).every((field) => isText(field) || (isCount(field) && field <= MAX_NUMBER)) &&
    Object.entries(required ?? {}).every(([name, type]) => typeof value[name] === type)
  );
}
