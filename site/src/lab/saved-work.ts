/** Gives the editor the reader's saved file, and asks the browser to keep it. */
import { useEffect, useState, useSyncExternalStore } from 'react';
import type { LabData } from '../../plugins/lab-editor';
import { type FileState, openFile, type SavedFile } from './saved-file';

export interface SavedWork extends FileState {
  readonly file: SavedFile;
  /** `evictable`: the work is stored, but the browser may erase it. */
  readonly storage: 'persistent' | 'evictable' | 'contested' | 'refused';
}

export function useSavedWork(lab: LabData): SavedWork {
  const file = openFile(lab);
  const state = useSyncExternalStore(file.subscribe, () => file.state);
  const [isPersistent, setPersistent] = useState(false);
  const hasBegun = state.text !== lab.starter;
  useEffect(() => {
    // Firefox asks the reader, so this waits until there is something to keep. A page without HTTPS has no `storage`.
    if (hasBegun) navigator.storage?.persist().then(setPersistent, () => {});
  }, [hasBegun]);
  const saved = isPersistent ? 'persistent' : 'evictable';
  const storage = state.rival !== null ? 'contested' : state.isRefused ? 'refused' : saved;
  return { ...state, file, storage };
}
