/**
 * A run, told in a few steps. It opens with a question, shows one idea per step, and ends on its outcome. It is plain
 * data, so that a worker can send it to the page that draws it.
 */

export interface Story {
  /** The first step asks the question, and the last one answers it. */
  readonly steps: readonly StoryStep[];
}

export interface Caption {
  /** What happened, in one sentence. */
  readonly what: string;
  /** Why it matters, in one or two sentences. It may be empty. */
  readonly why: string;
}

export interface StoryStep extends Caption {
  /** `question`, `ending`, or the kind of the moment that it tells. */
  readonly kind: string;
  /** The frame that it shows. Its packets are the entries since the previous step's frame, which may be the same. */
  readonly frame: number;
  readonly scene: Scene;
  /** The messages that it is about, in the order in which they were sent. At most one for each direction of a link. */
  readonly arrows: readonly Arrow[];
  /** The machines that it is about. */
  readonly focus: readonly string[];
  /** The entry whose code explains it best; -1 if there is none. */
  readonly entryIndex: number;
  /** How the run came to its scene. Without it, the picture shows the scene from the start. */
  readonly replay?: Replay;
}

/** What the picture needs of a step. */
export type PictureStep = Pick<StoryStep, 'frame' | 'scene' | 'arrows' | 'focus' | 'replay'>;

/** The part of a run between two steps, which the picture plays in slow motion. */
export interface Replay {
  /** Oldest first. The last one has the step's own scene. */
  readonly snapshots: readonly Snapshot[];
  /** The messages that change a card, but are not among the step's arrows. They leave no trace in the picture. */
  readonly traffic: readonly Arrow[];
}

export interface Snapshot {
  readonly frame: number;
  readonly atMs: number;
  readonly scene: Scene;
  readonly timeouts: readonly Timeout[];
}

/** A deadline at which a server will act, unless it hears from another machine first. */
export interface Timeout {
  readonly machine: string;
  /** What it will do: `gives up`, `drops zoo1` */
  readonly action: string;
  /** The end of the text of the row that it belongs to, if the card has such a row: `session of w1` */
  readonly subject?: string;
  readonly startMs: number;
  readonly dueMs: number;
}

/** The state of all machines at one step. Every scene of a story has the same cards, in the same order. */
export interface Scene {
  readonly cards: readonly Card[];
  readonly links: readonly Link[];
}

/** One machine. */
export interface Card {
  readonly name: string;
  readonly label: string;
  readonly kind: 'server' | 'client';
  /** `waiting`: it runs, but cannot do its job yet, like a server in an election or a client without a reply. */
  readonly state: 'leader' | 'normal' | 'waiting' | 'succeeded' | 'failed' | 'paused' | 'down';
  /** `leader, epoch 1`, `ConnectionLoss` */
  readonly status: string;
  /** What the rows list: `log`, `znodes`. Empty if the card never has rows. */
  readonly heading: string;
  readonly rows: readonly Row[];
}

/** One line of a card: a transaction, a znode or a vote. */
export interface Row {
  /** Identifies the row from step to step, so that the picture can highlight what changed. */
  readonly key: string;
  /** `batch=8` */
  readonly text: string;
  /** `on disk` */
  readonly note: string;
  readonly tone: 'plain' | 'pending' | 'good' | 'bad' | 'removed';
}

export interface Link {
  readonly from: string;
  readonly to: string;
  /** `idle`: the network works, but there is no connection. */
  readonly state: 'connected' | 'idle' | 'cut';
}

export interface Arrow {
  readonly from: string;
  readonly to: string;
  /** `PROPOSAL`, `set batch=8` */
  readonly label: string;
  readonly tone: 'request' | 'reply' | 'failure' | 'event';
  /** Whether a fault keeps it from arriving. */
  readonly isLost: boolean;
  /** Whether it has yet to arrive, where that matters to the story. */
  readonly isUnderWay?: boolean;
  /** The times of its packet. An arrow that only illustrates a step has neither, and a lost one does not arrive. */
  readonly sentMs?: number;
  readonly arrivedMs?: number;
}
