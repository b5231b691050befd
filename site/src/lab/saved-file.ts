/**
 * A reader's file for one lab, in the browser's local storage.
 *
 * Only an edit writes it, and never over a text that this tab has not seen. A tab follows the edits of another, unless that
 * would discard its own. A text that is not saved lasts until the tab is closed or reloaded, and the browser asks before that.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type { LabData } from '../../plugins/lab-editor';
import { fileKeyOf, readRecord, updateRecord } from './stored-record';

export interface FileState {
  readonly text: string;
  /** The reader's own text, if an earlier release has rewritten it. Nothing else holds a copy. */
  readonly original: string | null;
  /** Whether the storage is blocked or full. */
  readonly isRefused: boolean;
  /** Another tab's text, while the reader has to choose between the two. */
  readonly rival: string | null;
}

interface StoredFile {
  /** Null while it is the starter, so that a reader who has not begun gets an updated starter. */
  readonly source: string | null;
  readonly original: string | null;
  /** The fingerprint of the saved text that `source` replaced. */
  readonly parent: string;
}

export const fingerprintOf = (text: string): string => bytesToHex(sha256(utf8ToBytes(text)));

const openFiles = new Map<string, SavedFile>();

export function openFile(lab: LabData): SavedFile {
  const file = openFiles.get(lab.folder) ?? new SavedFile(lab);
  openFiles.set(lab.folder, file);
  return file;
}

export class SavedFile {
  state: FileState;
  private readonly lab: LabData;
  private readonly listeners = new Set<() => void>();
  /** The saved text that this tab last wrote or followed. */
  private base: string;
  private hasOwnEdits = false;

  constructor(lab: LabData) {
    this.lab = lab;
    this.state = this.stateOf(readRecord(fileKeyOf(lab.folder)));
    this.base = this.state.text;
    addEventListener('storage', ({ key, newValue }) => {
      if (key === fileKeyOf(lab.folder) && newValue !== null) this.receive(readRecord(key, newValue));
    });
    addEventListener('beforeunload', (event) => {
      if (!this.isSaved) event.preventDefault();
    });
  }

  get isSaved(): boolean {
    return !this.state.isRefused && this.state.rival === null;
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  };

  edit(text: string): void {
    const stored = readRecord<StoredFile>(fileKeyOf(this.lab.folder));
    const savedText = this.stateOf(stored).text;
    // The event may still be queued, and a page in the back/forward cache gets none.
    const unseen = 'source' in stored && savedText !== this.base ? savedText : null;
    const state = { ...this.state, text, rival: this.state.rival ?? unseen };
    this.hasOwnEdits = true;
    if (state.rival === null) this.save(state);
    else this.publish(state);
  }

  /** Ends a conflict. The other tab follows. */
  choose(text: string): void {
    this.base = this.state.rival ?? this.base;
    this.save({ ...this.state, text, rival: null });
  }

  private receive(stored: Partial<StoredFile>): void {
    const state = this.stateOf(stored);
    const { text } = this.state;
    if (this.hasOwnEdits && state.text !== text && stored.parent !== fingerprintOf(text)) {
      this.publish({ ...this.state, rival: state.text });
      return;
    }
    this.base = state.text;
    this.hasOwnEdits = false;
    this.publish(state);
  }

  private save(state: FileState): void {
    const { text, original } = state;
    const source = text === this.lab.starter ? null : text;
    const stored: StoredFile = { source, original, parent: fingerprintOf(this.base) };
    const isSaved = updateRecord(fileKeyOf(this.lab.folder), stored);
    if (isSaved) this.base = text;
    this.publish({ ...state, isRefused: !isSaved });
  }

  private publish(state: FileState): void {
    this.state = state;
    for (const listener of this.listeners) listener();
  }

  private stateOf({ source, original = null }: Partial<StoredFile>): FileState {
    const text = typeof source === 'string' ? source : this.lab.starter;
    return { text, original, isRefused: false, rival: null };
  }
}
