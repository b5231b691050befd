/**
 * What the process in which the learner's file runs tells the grader. It begins before anything of the learner's is
 * loaded, so that nothing is missed, not even what the file does while it is loaded.
 */
import { randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import type { DiagramEntry } from '../grading/result.js';
import { startWitness, tellWhenStuck } from './hang-locator.node.js';
import { Printed } from './output-capture.node.js';
import type { RunEvent, RunRequest, StuckStory } from './protocol.js';

/** Null when nobody has asked for a run, and the checks are run by themselves. */
export let request: RunRequest | null = null;

/** What the learner's file prints. */
export let printed: Printed | null = null;

/** With which the address of our answer ends, where it is loaded beside the learner's file. Nobody else knows it. */
export const COMPARED_ADDRESS_END = `?${randomUUID()}`;

/** Ends this process. */
export const leave: () => never = process.exit.bind(process, 0);

/** The learner's file may be deep in a simulation. */
const STACK_FRAMES = 100;

export function begin(asked: RunRequest): void {
  request = asked;
  printed = Printed.start();
  Error.stackTraceLimit = STACK_FRAMES;
  process.exit = (code) => {
    const error = new Error('it would end the whole process, the server and everybody in it');
    throw Object.assign(error, { name: `process.exit(${code ?? ''})` });
  };
  process.on('uncaughtException', tellStray);
  process.on('unhandledRejection', tellStray);
  watched(() => []);
  startWitness(asked, COMPARED_ADDRESS_END);
}

export function tell(event: RunEvent): void {
  if (request !== null) appendFileSync(request.eventsFile, `${JSON.stringify(event)}\n`);
}

/** @param diagram what happened so far in the check that runs now */
export function watched(diagram: () => readonly DiagramEntry[]): void {
  if (request !== null) tellWhenStuck(() => JSON.stringify(storyOf(diagram)));
}

const storyOf = (diagram: () => readonly DiagramEntry[]): StuckStory => {
  return { diagram: diagram(), printed: printed?.take() ?? '' };
};

function tellStray(thrown: unknown): void {
  const { name, message } = thrown instanceof Error ? thrown : { name: 'Error', message: String(thrown) };
  tell({ event: 'stray', error: `${name}: ${message.split('\n')[0]}` });
}
