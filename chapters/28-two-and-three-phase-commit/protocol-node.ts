/**
 * One of a few machines that speak a small protocol with each other. What the protocol needs of its machine is a clock, a way to
 * the others, and a place where something lasts. Nothing else is left of it, so that a protocol is what one can read on a page.
 */
import type { Clock } from '#00-introduction/world.js';

export interface Party<Letter> {
  /** What it is about, for people who look on: `has promised, and waits`. */
  readonly doing: string;
  receive(from: string, letter: Letter): void;
}

export interface Surroundings<Letter, Entry> {
  readonly name: string;
  readonly clock: Clock;
  /** It arrives later, or never; nobody is told of that. What is sent to one machine arrives in its order. */
  send(to: string, letter: Letter): void;
  /** Settles when a power cut can't take the entry away any more. */
  keep(entry: Entry): Promise<void>;
  /** What it has kept in earlier lives, oldest first. */
  readonly kept: readonly Entry[];
}
