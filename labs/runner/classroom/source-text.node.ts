/** Turns the bytes that a student handed in into source code. */
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/**
 * With LF line endings and no byte order mark.
 * @throws {Error} if the bytes are not text in a known encoding
 */
export function decodeSource(bytes: Uint8Array): string {
  if (bytes.subarray(0, 2).includes(0)) throw new Error('it is binary, or UTF-16 without a byte order mark');
  return legacyHookDecode(bytes).replaceAll('\r\n', '\n');
}

const ENTITIES: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'", nbsp: ' ' };
const MAX_CODE_POINT = 0x10ffff;

/** The text of a page that Canvas or Moodle made from a text box. Canvas adds a title and a heading. */
export function textOfHtml(html: string): string {
  return html
    .replaceAll(/<(title|h1)>[^<]*<\/\1>/g, '')
    .replaceAll(/<br ?\/?>|<\/(?:p|div|li|pre)>/g, '\n')
    .replaceAll(/<[^<>]*>/g, '')
    .replaceAll(/&(?:#(\d+|x[\da-f]+)|(lt|gt|amp|quot|apos|nbsp));/gi, (entity, number?: string, name = '') => {
      if (number === undefined) return ENTITIES[name] ?? entity;
      const codePoint = Number(`0${number}`);
      return codePoint <= MAX_CODE_POINT ? String.fromCodePoint(codePoint) : entity;
    });
}
