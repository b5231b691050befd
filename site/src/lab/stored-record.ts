/** A lab's JSON objects in the browser's local storage, which may be blocked or full. */

export const fileKeyOf = (folder: string): string => `zoowalk.lab.${folder}`;
export const progressKeyOf = (folder: string): string => `zoowalk.progress.${folder}`;

/** @returns an empty record if there is none, or it is damaged */
export function readRecord<Fields>(key: string, json?: string): Partial<Fields> {
  try {
    return { ...JSON.parse(json ?? localStorage.getItem(key) ?? '{}') };
  } catch {
    return {};
  }
}

/**
 * Leaves the other fields as they are stored now, because another tab may have changed them.
 * @returns whether it was saved
 */
export function updateRecord(key: string, change: object): boolean {
  try {
    localStorage.setItem(key, JSON.stringify({ ...readRecord(key), ...change }));
    return true;
  } catch {
    return false;
  }
}
