/**
 * Writes Java properties files such as zoo.cfg. Servers read them as ISO 8859-1 and treat a backslash as an escape, so a
 * path such as `C:\Users\Jürgen` cannot be written as it is. The output is ASCII, which any editor preserves.
 */

/** One `key=value` line for each entry. */
export function formatProperties(entries: Readonly<Record<string, string | number>>): string {
  return Object.entries(entries)
    .map(([key, value]) => `${escapeProperty(key).replace(/[ =:#!]/g, '\\$&')}=${escapeProperty(String(value))}\n`)
    .join('');
}

/** Leaves `:` and `=` unescaped, which a value allows, so that `server.N` lines stay readable. */
export function escapeProperty(text: string): string {
  return text
    .replaceAll('\\', '\\\\')
    .replace(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
