/**
 * A stranger's text where people read it: it can neither begin a line of its own nor tell the terminal what to do, nor turn
 * the letters around it.
 */
const UNPRINTABLE = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/** Such characters written out: `\x1b`, `\u2028`. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, (character) => {
    const code = character.charCodeAt(0).toString(16);
    return code.length > 2 ? unicodeEscape(character) : `\\x${code.padStart(2, '0')}`;
  });
}

/** The same in JSON, which only has to write out some of them. Whoever reads it gets the text as it was. */
export function printableJson(value: object): string {
  return JSON.stringify(value).replace(UNPRINTABLE, unicodeEscape);
}

/** For multi-line output such as znode data: keeps newlines and tabs, and escapes other controls and bidi overrides. */
export const escapeControlCharacters = (text: string): string =>
  text.replace(/[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu, unicodeEscape);

const unicodeEscape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
