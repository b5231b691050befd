/** The timer behind the Play button of every player. */
import { useEffect, useState } from 'react';

/**
 * While playing, moves to `next` after a delay. Playback stops at the end.
 * @param next null at the end
 * @param moveTo must keep its identity, like a state setter, because a new function restarts the delay
 * @returns whether it is playing, and a function that starts or stops it
 */
export function usePlayTimer(
  next: number | null,
  delayMs: number,
  moveTo: (position: number) => void,
): [boolean, (isPlaying: boolean) => void] {
  const [wantsToPlay, setPlaying] = useState(false);
  useEffect(() => {
    if (!wantsToPlay) return;
    if (next === null) {
      setPlaying(false);
      return;
    }
    const timer = setTimeout(() => moveTo(next), delayMs);
    return () => clearTimeout(timer);
  }, [wantsToPlay, next, delayMs, moveTo]);
  return [wantsToPlay && next !== null, setPlaying];
}
