/**
 * The interface between a small message-passing protocol and its machine. A node gets only a clock, a network and
 * stable storage, which keeps each protocol short enough to read on one page.
 */
import type { Clock } from '#00-introduction/world.js';

export interface ProtocolNode<Message> {
  /** A short description of the node's state for display, such as `in doubt about batch=7`. */
  readonly status: string;
  receive(from: string, message: Message): void;
}

export interface NodeDependencies<Message, Entry> {
  readonly name: string;
  readonly clock: Clock;
  /** Sends a message. It may be delayed, or lost without notice. Messages to the same node arrive in order. */
  send(to: string, message: Message): void;
  /** Appends an entry to the node's log, and resolves once it is durable. Appends complete in order. */
  persist(entry: Entry): Promise<void>;
  /** The entries persisted before this start, oldest first. */
  readonly recoveredEntries: readonly Entry[];
}
