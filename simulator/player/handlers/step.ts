/** What the rules for each kind of entry return, and the queries that they share. */
import type { HandlerSymbol } from '#simulator/player/handlers/handler-table.js';

/** The functions that take part in a step, or the reason why there are none. */
export type Step = StepFunctions | NoHandlerReason;

export interface StepFunctions {
  /** What the receiver of a message runs, or what produces an event. The most instructive function comes first. */
  readonly handlers: readonly HandlerSymbol[];
  /** The function that decided to send the message, where that decision is worth reading. */
  readonly sender?: HandlerSymbol;
  /** An earlier function that led to the step and has no step of its own. */
  readonly cause?: HandlerSymbol;
}

export type NoHandlerReason =
  /** The simulator's own doing, such as a crash or a partition. */
  | 'fault'
  /** A remark of the scenario, or a log line. */
  | 'narration'
  /** The message was lost, or was still in flight when the run ended. */
  | 'undelivered'
  /** The election scenarios replace synchronization with a fake. */
  | 'fake'
  /** No rule matches the entry. */
  | 'unknown';

export function handledBy(...handlers: readonly (HandlerSymbol | undefined)[]): Step {
  const known = handlers.filter((handler) => handler !== undefined);
  return known.length === 0 ? 'unknown' : { handlers: known };
}

/** The first word of an entry's text, which names the operation or the message. */
export const firstWord = (text: string): string => text.split(' ', 1)[0] ?? '';
