/** Keeps a reader's file, their place, their personal bests and the hints that they have seen in the browser's local storage. */
import { useCallback, useEffect, useRef, useState } from 'react';
import { FIRST_PLACE, type Place, placeAfter } from '../../../labs/runner/grading/place';
import type { Bests } from '../../../labs/runner/grading/records';
import type { GradeResult } from '../../../labs/runner/grading/result';
import type { LabData } from '../../plugins/lab-editor';
import { migrateInWorker } from './migration/migrate-in-worker';

export interface Work {
  /** Null while it is the starter, so that a reader who has not begun gets an updated starter. */
  readonly source: string | null;
  /** The `namesVersion` of the site for which `source` was written or migrated; null if unknown. */
  readonly namesVersion: string | null;
  /** What `source` was before its last migration. */
  readonly original: string | null;
  /** The number of hints shown, by gap. */
  readonly hints: Readonly<Record<string, number>>;
  readonly bests: Bests;
  readonly place: Place;
}

export interface SavedWork {
  readonly work: Work;
  /** `evictable`: the work is stored, but the browser may erase it. */
  readonly storage: 'persistent' | 'evictable' | 'refused';
  /** True until work that an earlier version of the site saved has been migrated, or that has failed. */
  readonly isMigrating: boolean;
  update(change: Partial<Work>): void;
  /** Moves the reader's place according to a finished run. */
  record(result: Pick<GradeResult, 'checks'>): void;
}

export function useSavedWork(lab: LabData): SavedWork {
  const key = `zoowalk.lab.${lab.folder}`;
  const [work, setWork] = useState(() => read(key, lab));
  const [isSaved, setSaved] = useState(true);
  const [isPersistent, setPersistent] = useState(false);
  const [isMigrating, setMigrating] = useState(work.namesVersion !== lab.namesVersion);
  const latest = useRef(work);
  useEffect(() => {
    // Follow another tab's edits, or the next keystroke here would overwrite them.
    const onStorage = (event: StorageEvent): void => {
      if (event.key !== key) return;
      latest.current = read(key, lab);
      setWork(latest.current);
    };
    addEventListener('storage', onStorage);
    return () => removeEventListener('storage', onStorage);
  }, [key, lab]);
  const update = useCallback(
    (change: Partial<Work>): void => {
      latest.current = { ...latest.current, ...change };
      setWork(latest.current);
      setSaved(write(key, latest.current));
    },
    [key],
  );
  const record: SavedWork['record'] = useCallback(
    (result) => update({ place: placeAfter(result, latest.current.place) }),
    [update],
  );
  const { source } = work;
  const hasBegun = source !== null;
  useEffect(() => {
    // Firefox asks the reader, so this waits until there is something to keep. A page without HTTPS has no `storage`.
    if (hasBegun) navigator.storage?.persist().then(setPersistent, () => {});
  }, [hasBegun]);
  useEffect(() => {
    if (!isMigrating || source === null) return setMigrating(false);
    // If another tab changes the source meanwhile, this starts over.
    let isCanceled = false;
    void migrateInWorker(lab, source, 'storage').then((migrated) => {
      if (isCanceled || latest.current.source !== source) return;
      const original = migrated === source ? latest.current.original : source;
      // One write stores both texts, so a full storage keeps the original.
      if (migrated !== null) update({ source: migrated, original, namesVersion: lab.namesVersion });
      setMigrating(false);
    });
    return () => {
      isCanceled = true;
    };
  }, [isMigrating, source, lab, update]);
  return {
    work,
    storage: isSaved ? (isPersistent ? 'persistent' : 'evictable') : 'refused',
    isMigrating,
    update,
    record,
  };
}

function read(key: string, lab: LabData): Work {
  try {
    const stored = JSON.parse(localStorage.getItem(key) ?? '{}');
    const source = stringOrNull(stored.source);
    const namesVersion = source === null ? lab.namesVersion : stringOrNull(stored.namesVersion);
    const original = stringOrNull(stored.original);
    const place = { ...FIRST_PLACE, ...stored.place };
    return { source, namesVersion, original, hints: { ...stored.hints }, bests: { ...stored.bests }, place };
  } catch {
    return { source: null, namesVersion: lab.namesVersion, original: null, hints: {}, bests: {}, place: FIRST_PLACE };
  }
}

const stringOrNull = (value: unknown): string | null => (typeof value === 'string' ? value : null);

function write(key: string, work: Work): boolean {
  try {
    localStorage.setItem(key, JSON.stringify(work));
    return true;
  } catch {
    return false;
  }
}
