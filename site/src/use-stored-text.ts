import { useStorageSlot } from '@docusaurus/theme-common';

/** A reader's choice in the browser's local storage. Docusaurus ignores a refusal, so a checkbox would just stay as it is. */
export function useStoredText(
  key: string,
): readonly [text: string | null, store: (change: (text: string | null) => string | null) => void] {
  const [stored, slot] = useStorageSlot(key);
  const store = (change: (text: string | null) => string | null): void => {
    // Another tab may have changed it since this one was drawn.
    const text = change(slot.get());
    if (text === null) slot.del();
    else slot.set(text);
    if (slot.get() !== text) alert('This browser cannot save your choice: its storage is blocked or full.');
  };
  return [stored, store];
}
