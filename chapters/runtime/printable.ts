/**
 * Escapes untrusted text for logs and terminals, so that it cannot inject lines, terminal escape sequences or
 * bidirectional overrides.
 */
const UNPRINTABLE = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/** Replaces control characters with escapes such as `\x1b` and `\u2028`. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, (character) => {
    const code = character.charCodeAt(0).toString(16);
    return code.length > 2 ? unicodeEscape(character) : `\\x${code.padStart(2, '0')}`;
  });
}

/**
 * Like `JSON.stringify`, but also escapes the control characters that JSON allows. The result parses to the same value.
 */
export function printableJson(value: object | string): string {
  return JSON.stringify(value).replace(UNPRINTABLE, unicodeEscape);
}

/** For multi-line output such as znode data: keeps newlines and tabs, and escapes other controls and bidi overrides. */
export const escapeControlCharacters = (text: string): string =>
  text.replace(/[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu, unicodeEscape);

const unicodeEscape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
