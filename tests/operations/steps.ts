/** The notation for a sequence of operator actions, such as `start:1,2,3 write:100 restart:leader check`. */
import { wrap } from '#runtime/fit-text.js';

export const VOTERS: readonly number[] = [1, 2, 3];
export const OBSERVER = 4;
/** Not a member until the `add` step makes it a voter. */
export const SPARE = 5;

const ARGUMENTS = {
  '': { pattern: /^$/, expected: 'no argument' },
  ID: { pattern: /^([1-5]|leader)$/, expected: 'a member from 1 to 5, or "leader"' },
  IDS: { pattern: /^(?!.*(\d).*\1)([1-5](,[1-5])*|leader)$/, expected: 'distinct members such as 1,3, or "leader"' },
  N: { pattern: /^[1-9]\d{0,4}$/, expected: 'a number from 1 to 99999' },
  'on|off': { pattern: /^(on|off)$/, expected: '"on" or "off"' },
  'KEY=VALUE': { pattern: /^[\w.]+=[\w.-]+$/, expected: 'a setting such as snapCount=100' },
} as const;

/** The argument and the summary of each step. */
const STEPS = {
  set: ['KEY=VALUE', 'put a setting in every zoo.cfg, for the whole sequence'],
  'separate-logs': ['', 'give every member a dataLogDir, for the whole sequence'],
  'quorum-tls': ['', 'use TLS between the members, for the whole sequence; 5 has a host of its own'],
  load: ['on|off', 'whether a client writes during the following steps (default: off)'],
  write: ['N', 'create, update or delete N small znodes'],
  large: ['N', 'overwrite one znode N times with 1 MB'],
  grow: ['N', 'create N znodes of 1 MB'],
  check: ['', 'sync and read the tree of every running member; also ends each sequence'],
  start: ['IDS', 'start members; the first that make a quorum elect the leader'],
  stop: ['IDS', 'stop members with SIGTERM'],
  kill: ['IDS', 'stop members with SIGKILL'],
  restart: ['IDS', 'stop members together, and start them again'],
  swap: ['IDS', 'switch stopped members between Zoowalk and Apache, on the same files'],
  wipe: ['IDS', 'delete the data of stopped members'],
  reset: ['', 'stop all members, and delete all their data'],
  add: ['', 'add voter 5: by reconfig if reconfigEnabled=true, or else by a restart'],
  remove: ['', 'remove voter 5 in the same way, and stop it; it keeps its data'],
  snapshot: ['IDS', 'request /commands/snapshot?streaming=false'],
  purge: ['IDS', "run zoowalk purge or Apache's PurgeTxnLog, retaining three snapshots"],
  'keep-newest': ['IDS', 'delete all but the newest three logs and three snapshots, by ls -t'],
  'keep-needed': ['IDS', 'delete all but the last snapshot and the logs that it needs, by zxid'],
  'backup-download': ['ID', 'download /commands/snapshot'],
  'backup-files': ['ID', "copy a running member's snapshots, and then its logs"],
  'backup-newest': ['ID', 'copy only the newest snapshot, as is done after restarting an ensemble'],
  'restore-files': ['IDS', 'reset, and give these members the files of the last backup'],
  'restore-zero': ['IDS', 'reset, and give these members the last backup as snapshot.0'],
  'restore-each': ['', 'on each member, remove the files and post the backup; snapshot and restart'],
  'restore-leader': ['', 'post the backup to a Zoowalk leader; with an Apache leader, restore-each'],
} as const satisfies Record<string, readonly [keyof typeof ARGUMENTS, string]>;

export type StepName = keyof typeof STEPS;
export const STEP_NAMES = Object.keys(STEPS) as readonly StepName[];

export interface Step {
  readonly name: StepName;
  readonly argument: string;
}

/** The sequence itself is wrong, which says nothing about the servers. */
export class SequenceError extends Error {
  override readonly name = 'SequenceError';
}

/** @throws {SequenceError} */
export function parseSteps(text: string): Step[] {
  return text.trim().split(/\s+/).map(parseStep);
}

export function formatSteps(steps: readonly Step[]): string {
  return steps.map(({ name, argument }) => (argument === '' ? name : `${name}:${argument}`)).join(' ');
}

export function describeSteps(): string {
  const lines = STEP_NAMES.map((name) => {
    const [argument, summary] = STEPS[name];
    const wrapped = wrap(summary, 58).join(`\n${' '.repeat(22)}`);
    return `  ${formatSteps([{ name, argument }]).padEnd(20)}${wrapped}`;
  });
  return lines.join('\n');
}

export const votersAmong = (ids: readonly number[]): number[] => ids.filter((id) => id !== OBSERVER);

export const quorumSize = (members: readonly number[]): number => Math.floor(votersAmong(members).length / 2) + 1;

function parseStep(word: string, index: number): Step {
  const [head, ...rest] = word.split(':');
  const name = STEP_NAMES.find((known) => known === head);
  if (name === undefined) throw new SequenceError(`Step ${index + 1}, "${word}", is unknown; --help lists the steps.`);
  const argument = rest.join(':');
  const { pattern, expected } = ARGUMENTS[STEPS[name][0]];
  if (!pattern.test(argument)) throw new SequenceError(`Step ${index + 1}, "${word}", takes ${expected}.`);
  return { name, argument };
}
