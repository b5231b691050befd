/** A React hook that steps through a run frame by frame, plays it, and applies the reader's actions. */
import { type Caption, captionEntry, captionStep } from '@simulator/player/captions/captions.js';
import { useState } from 'react';
import { usePlayTimer } from '../../play-timer';
import { type Action, type Inputs, type Run, type RunLoader, withAction } from '../use-run';

export interface PacketPosition {
  readonly run: Run;
  readonly inputs: Inputs;
  readonly load: RunLoader['load'];
  /** The current frame. */
  readonly cursor: number;
  /** A state setter. */
  readonly onCursor: (frame: number) => void;
}

export interface PacketPlayback {
  readonly caption: Caption;
  /** The selected entry, or the one that the frame is about. */
  readonly activeIndex: number;
  readonly isPlaying: boolean;
  readonly speed: number;
  readonly onSpeed: (speed: number) => void;
  readonly onSeek: (frame: number) => void;
  readonly onPlay: () => void;
  readonly onSelect: (entryIndex: number) => void;
  /** Applies an action at the current frame, and plays the result. */
  readonly onAct: (action: Action) => void;
  /** Rewinds to when a standalone server's packet was sent, and searches for a connection break that drops it. */
  readonly onDrop: (entryIndex: number) => Promise<void>;
}

/** How long a frame is shown. It is shortened if playback would exceed `MAX_PLAYBACK_MS`. */
const STEP_MS = 900;
const MAX_PLAYBACK_MS = 60_000;
/** Long enough to read the caption of a turning point. */
const KEY_STEP_MS = 2000;
/** The maximum number of random outcomes to try for a connection break that drops the message. */
const MAX_REDRAWS = 24;

export function usePackets({ run, inputs, load, cursor, onCursor }: PacketPosition): PacketPlayback {
  const last = run.frames.length - 1;
  const [speed, onSpeed] = useState(1);
  const [selection, setSelection] = useState<{ run: Run; cursor: number; entryIndex: number } | null>(null);
  const caption = captionOf(
    run,
    cursor,
    selection?.run === run && selection.cursor === cursor ? selection.entryIndex : -1,
  );
  const delayMs = (caption.isKeyStep ? KEY_STEP_MS : Math.min(STEP_MS, MAX_PLAYBACK_MS / last)) / speed;
  const [isPlaying, setPlaying] = usePlayTimer(cursor < last ? cursor + 1 : null, delayMs, onCursor);
  const apply = async (action: Action, afterFrame: number): Promise<Run | null> => {
    let result: Run | null = null;
    setPlaying(false);
    await load(withAction(inputs, afterFrame, action), (newRun) => {
      result = newRun;
      onCursor(afterFrame + 1);
      setPlaying(true);
    });
    return result;
  };
  return {
    caption,
    isPlaying,
    speed,
    onSpeed,
    activeIndex: caption.entryIndex === -1 ? (run.frames[cursor]?.entryCount ?? 0) - 1 : caption.entryIndex,
    onSeek(frame): void {
      setPlaying(false);
      setSelection(null);
      onCursor(Math.max(0, Math.min(frame, last)));
    },
    onPlay(): void {
      if (cursor === last) onCursor(0);
      setSelection(null);
      setPlaying(!isPlaying);
    },
    onSelect(entryIndex): void {
      setPlaying(false);
      setSelection({ run, cursor, entryIndex });
    },
    onAct: (action) => void apply(action, cursor),
    async onDrop(entryIndex): Promise<void> {
      const message = run.entries[entryIndex];
      const sentAt = run.frames.findIndex(({ entryCount }) => entryCount > entryIndex);
      if (message?.kind !== 'packet' || sentAt === -1) return;
      const client = message.from === 'server' ? message.to : message.from;
      for (let redraws = 0; redraws < MAX_REDRAWS; redraws++) {
        const replayed = (await apply({ kind: 'break', client, redraws }, sentAt))?.entries[entryIndex];
        if (replayed?.kind !== 'packet' || replayed.arrivedMs === null) return;
      }
    },
  };
}

/** The last frame has the story's ending. */
function captionOf(run: Run, cursor: number, selected: number): Caption {
  const entry = run.entries[selected];
  if (entry !== undefined) return { text: captionEntry(entry), entryIndex: selected, isKeyStep: false };
  const caption = captionStep(run, cursor);
  const ending = run.story.steps.at(-1);
  if (ending === undefined || cursor < run.frames.length - 1) return caption;
  return { ...caption, text: `${ending.what} ${ending.why}`.trim(), isKeyStep: true };
}
