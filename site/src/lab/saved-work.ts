/** Keeps a reader's file and the hints that they have seen in the browser's local storage. */
import { useCallback, useEffect, useRef, useState } from 'react';

export interface Work {
  /** Null while it is the starter, so that a reader who has not begun gets an updated starter. */
  readonly source: string | null;
  /** The number of hints shown, by gap. */
  readonly hints: Readonly<Record<string, number>>;
}

export interface SavedWork {
  readonly work: Work;
  /** False if the browser has refused to store it. */
  readonly isSaved: boolean;
  update(change: Partial<Work>): void;
}

export function useSavedWork(folder: string): SavedWork {
  const key = `zoowalk.lab.${folder}`;
  const [work, setWork] = useState(() => read(key));
  const [isSaved, setSaved] = useState(true);
  const latest = useRef(work);
  useEffect(() => {
    // Follow another tab's edits, or the next keystroke here would overwrite them.
    const onStorage = (event: StorageEvent): void => {
      if (event.key !== key) return;
      latest.current = read(key);
      setWork(latest.current);
    };
    addEventListener('storage', onStorage);
    return () => removeEventListener('storage', onStorage);
  }, [key]);
  const update = useCallback(
    (change: Partial<Work>): void => {
      latest.current = { ...latest.current, ...change };
      setWork(latest.current);
      setSaved(write(key, latest.current));
    },
    [key],
  );
  return { work, isSaved, update };
}

function read(key: string): Work {
  try {
    const { source, hints } = JSON.parse(localStorage.getItem(key) ?? '{}');
    return { source: typeof source === 'string' ? source : null, hints: { ...hints } };
  } catch {
    return { source: null, hints: {} };
  }
}

function write(key: string, work: Work): boolean {
  try {
    localStorage.setItem(key, JSON.stringify(work));
    return true;
  } catch {
    return false;
  }
}
