/** Finds the messages, faults and changes of state in a small protocol's run, and groups them into steps. */
import type { ProtocolEntry } from '#simulator/cluster/protocols/simulated-nodes.js';
import { listNames } from '#simulator/player/captions/phrases.js';
import type { NodeFrame, ProtocolRun } from '#simulator/player/protocol-run.js';
import {
  arrowOf,
  elapsedMs,
  entriesOf,
  findChanges,
  type Located,
  type Change as ServerChange,
} from '#simulator/player/story/moment.js';
import type { Arrow } from '#simulator/player/story/story.js';

export type Message = Located<Extract<ProtocolEntry, { kind: 'protocolMessage' }>>;

export type Change = ServerChange<NodeFrame>;

export interface Burst<Item> {
  /** The frame of its last item. */
  readonly frame: number;
  readonly first: Item;
  readonly items: readonly Item[];
}

/** Longer than a round trip, and shorter than any timeout. */
export const BURST_MS = 15;

export const lastFrameOf = ({ frames }: ProtocolRun): number => frames.length - 1;

export const messagesOf = (run: ProtocolRun, pattern: RegExp): Message[] =>
  entriesOf(run, 'protocolMessage').filter(({ entry }) => pattern.test(entry.text));

/** The matching messages that the node had received by this frame. */
export const receivedBy = (run: ProtocolRun, name: string, pattern: RegExp, frame: number): Message[] =>
  messagesOf(run, pattern).filter(
    ({ entry: { to, arrivedMs } }) => to === name && arrivedMs !== null && arrivedMs <= run.frameAt(frame).atMs,
  );

export const changesOf = (run: ProtocolRun, matches: (before: NodeFrame, after: NodeFrame) => boolean): Change[] =>
  findChanges(run, ({ nodes }) => nodes, matches);

/** How many faults and repairs came before this frame. */
const faultsBefore = (run: ProtocolRun, frame: number): number =>
  entriesOf(run, 'crash', 'restart', 'partition', 'heal').filter((fault) => fault.frame < frame).length;

/** Groups the items with the same key that follow each other closely, with no fault between them. */
export function burstsOf<Item extends { readonly frame: number }>(
  run: ProtocolRun,
  items: readonly Item[],
  keyOf: (item: Item) => unknown = () => null,
): Burst<Item>[] {
  const bursts: Burst<Item>[] = [];
  for (const item of items) {
    const index = bursts.findLastIndex(
      ({ first }) =>
        elapsedMs(run, first.frame, item.frame) < BURST_MS &&
        keyOf(first) === keyOf(item) &&
        faultsBefore(run, first.frame) === faultsBefore(run, item.frame),
    );
    const { first = item, items: earlier = [] } = bursts[index] ?? {};
    bursts[index === -1 ? bursts.length : index] = { frame: item.frame, first, items: [...earlier, item] };
  }
  return bursts;
}

/** Leaves out retries: after each fault, only the first burst with each key is told. */
export function withoutRetries<Item>(
  run: ProtocolRun,
  bursts: readonly Burst<Item>[],
  keyOf: (item: Item) => string = () => '',
): Burst<Item>[] {
  const keys = bursts.map(({ frame, first }) => `${faultsBefore(run, frame)} ${keyOf(first)}`);
  return bursts.filter((_, index) => keys.indexOf(keys[index] ?? '') === index);
}

export const sendersOf = (messages: readonly Message[]): string[] =>
  [...new Set(messages.map(({ entry }) => entry.from))].sort();

export const namesOf = (nodes: readonly NodeFrame[]): string[] => nodes.map(({ name }) => name).sort();

export const listNodes = (nodes: readonly NodeFrame[]): string => listNames(namesOf(nodes));

/** @param label default: the message's first word */
export const arrowsOf = (
  run: ProtocolRun,
  messages: readonly Message[],
  tone: Arrow['tone'],
  label?: string,
): Arrow[] => messages.map((message) => arrowOf(run, message, label ?? message.entry.text.replace(/[ ,].*/, ''), tone));
