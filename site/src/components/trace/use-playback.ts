/** A React hook for the player's position. */
import { useMemo, useState } from 'react';
import type { PlayerStep } from '../../../generate/traces';
import { usePlayTimer } from '../play-timer';

export interface Playback {
  /** Without the detail steps, unless the reader has asked for them. */
  readonly shown: readonly PlayerStep[];
  readonly step: PlayerStep;
  /** The index of `step` in `shown`. */
  readonly position: number;
  readonly hasDetail: boolean;
  readonly isPlaying: boolean;
  readonly speed: number;
  readonly seek: (position: number) => void;
  readonly togglePlay: () => void;
  readonly setSpeed: (speed: number) => void;
  readonly setDetail: (hasDetail: boolean) => void;
}

/** Long enough to follow the handoff and read the caption. */
const STEP_MS = 4500;

export function usePlayback(steps: readonly PlayerStep[]): Playback {
  // An index into all steps, so that the detail switch keeps the reader's place.
  const [index, setIndex] = useState(() => steps.findIndex(({ isDetail }) => !isDetail));
  const [hasDetail, setDetail] = useState(false);
  const [speed, setSpeed] = useState(1);
  const shown = useMemo(() => steps.filter(({ isDetail }) => hasDetail || !isDetail), [steps, hasDetail]);
  const position = Math.max(
    0,
    shown.findLastIndex((step) => steps.indexOf(step) <= index),
  );
  const indexAt = (target: number): number =>
    steps.indexOf(shown[Math.max(0, Math.min(target, shown.length - 1))] as PlayerStep);
  const isAtEnd = position === shown.length - 1;
  const next = indexAt(position + 1);
  const [isPlaying, setPlaying] = usePlayTimer(isAtEnd ? null : next, STEP_MS / speed, setIndex);
  return {
    shown,
    position,
    hasDetail,
    isPlaying,
    speed,
    setSpeed,
    setDetail,
    step: shown[position] as PlayerStep,
    seek(target: number): void {
      setPlaying(false);
      setIndex(indexAt(target));
    },
    togglePlay(): void {
      // Move at once: after a wait of a whole step, the button would seem not to work.
      if (!isPlaying) setIndex(isAtEnd ? indexAt(0) : next);
      setPlaying(!isPlaying);
    },
  };
}
