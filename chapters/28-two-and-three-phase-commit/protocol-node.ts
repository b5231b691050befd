/**
 * One of a few machines that speak a small protocol with each other. What the protocol needs of its machine is a clock, a way to
 * the others, and a place where something lasts. Nothing else is left of it, so that a protocol is what one can read on a page.
 */
import type { Clock } from '#00-introduction/world.js';

export interface ProtocolNode<Message> {
  /** What it is about, for people who look on: `has promised, and waits`. */
  readonly status: string;
  receive(from: string, message: Message): void;
}

export interface NodeDependencies<Message, Entry> {
  readonly name: string;
  readonly clock: Clock;
  /** It arrives later, or never; nobody is told of that. What is sent to one machine arrives in its order. */
  send(to: string, message: Message): void;
  /** Settles when a power cut can't take the entry away any more. */
  persist(entry: Entry): Promise<void>;
  /** What it has kept in earlier lives, oldest first. */
  readonly recoveredEntries: readonly Entry[];
}
