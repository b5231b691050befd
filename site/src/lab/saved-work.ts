/** Gives the editor the reader's saved file, in the names of this release, and asks the browser to keep it. */
import { useEffect, useState, useSyncExternalStore } from 'react';
import type { LabData } from '../../plugins/lab-editor';
import { migrateInWorker } from './migration/migrate-in-worker';
import { type FileState, openFile, type SavedFile } from './saved-file';

export interface SavedWork extends FileState {
  readonly file: SavedFile;
  /** `evictable`: the work is stored, but the browser may erase it. */
  readonly storage: 'persistent' | 'evictable' | 'contested' | 'refused';
  /** True until work that an earlier version of the site saved has been migrated, or that has failed. */
  readonly isMigrating: boolean;
}

export function useSavedWork(lab: LabData): SavedWork {
  const file = openFile(lab);
  const state = useSyncExternalStore(file.subscribe, () => file.state);
  const { text } = state;
  const [isPersistent, setPersistent] = useState(false);
  const [isMigrating, setMigrating] = useState(state.namesVersion !== lab.namesVersion);
  const hasBegun = text !== lab.starter;
  useEffect(() => {
    // Firefox asks the reader, so this waits until there is something to keep. A page without HTTPS has no `storage`.
    if (hasBegun) navigator.storage?.persist().then(setPersistent, () => {});
  }, [hasBegun]);
  useEffect(() => {
    if (!isMigrating || text === lab.starter) return setMigrating(false);
    // If another tab changes the text meanwhile, this starts over.
    let isCanceled = false;
    void migrateInWorker(lab, text, 'storage').then((migrated) => {
      if (isCanceled || file.state.text !== text) return;
      const original = migrated === text ? file.state.original : text;
      // One write stores both texts, so a full storage keeps the original.
      if (migrated !== null) file.edit({ text: migrated, original, namesVersion: lab.namesVersion });
      setMigrating(false);
    });
    return () => {
      isCanceled = true;
    };
  }, [isMigrating, text, lab, file]);
  const saved = isPersistent ? 'persistent' : 'evictable';
  const storage = state.rival !== null ? 'contested' : state.isRefused ? 'refused' : saved;
  return { ...state, file, storage, isMigrating };
}
