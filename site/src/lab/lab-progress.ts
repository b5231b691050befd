/**
 * A reader's place in a lab, their last grade, their personal bests and the hints that they have seen. These have a key of
 * their own, so that a tab whose checks end does not write the file that another is editing.
 */
import { useCallback, useEffect, useState } from 'react';
import { FIRST_PLACE, type Place } from '../../../labs/runner/grading/place';
import type { Bests } from '../../../labs/runner/grading/records';
import type { Grade } from './LastGrade';
import { fileKeyOf, progressKeyOf, readRecord, updateRecord } from './stored-record';

export interface LabProgress {
  /** The number of hints shown, by gap. */
  readonly hints: Readonly<Record<string, number>>;
  readonly bests: Bests;
  readonly place: Place;
  readonly grade: Grade | null;
}

export function readLabProgress(folder: string): LabProgress {
  // Earlier releases stored these with the file.
  const { hints = {}, bests = {}, place = FIRST_PLACE } = readRecord<LabProgress>(fileKeyOf(folder));
  return { hints, bests, place, grade: null, ...readRecord<LabProgress>(progressKeyOf(folder)) };
}

export function useLabProgress(folder: string): readonly [LabProgress, update: (change: Partial<LabProgress>) => void] {
  const key = progressKeyOf(folder);
  const [progress, setProgress] = useState(() => readLabProgress(folder));
  useEffect(() => {
    const follow = (event: StorageEvent): void => {
      if (event.key === key) setProgress(readLabProgress(folder));
    };
    addEventListener('storage', follow);
    return () => removeEventListener('storage', follow);
  }, [key, folder]);
  const update = useCallback(
    (change: Partial<LabProgress>): void => {
      updateRecord(key, change);
      setProgress((previous) => ({ ...previous, ...change }));
    },
    [key],
  );
  return [progress, update];
}
