/** What file names say: whose file it is in a download from Canvas or Moodle, and which file it is a copy of. */

/** A student as a learning management system (LMS) names them. */
export interface LmsStudent {
  /** The part of the file name that the LMS added: `doejane_LATE_3143_207797`. */
  readonly prefix: string;
  readonly name: string;
  /** Canvas's user ID, or Moodle's participant number. Empty for Moodle's default group. */
  readonly id: string;
  readonly isLate: boolean;
  readonly lms: 'canvas' | 'moodle';
}

/** `Jane Doe_12345_assignsubmission_file`: a directory, with a final `_` in older versions, or the start of a file name. */
const MOODLE = /^(?<prefix>(?<name>.*?)(?:_(?<id>\d+))?_assignsubmission_[a-z]+)(?:_|$)/;
/** After the student comes the ID of the attachment and its name, or `text.html` or `link.html`. */
const CANVAS_FILE = String.raw`(?:_\d+(?=_.)|(?=_(?:text|link)\.html$))`;
const CANVAS = new RegExp(String.raw`^(?<prefix>(?<name>.*?)(?<late>_LATE|_late)?_(?<id>[1-9]\d*)${CANVAS_FILE})`);
const CANVAS_ANONYMOUS = new RegExp(`^(?<prefix>(?<late>LATE_)?(?<name>anon)_(?<id>[A-Za-z0-9]+)${CANVAS_FILE})`);

export function parseLmsName(fileName: string): LmsStudent | null {
  const moodle = MOODLE.exec(fileName);
  const groups = (moodle ?? CANVAS_ANONYMOUS.exec(fileName) ?? CANVAS.exec(fileName))?.groups;
  if (groups === undefined) return null;
  const { prefix = '', name = '', id = '', late } = groups;
  return { prefix, name, id, isLate: late !== undefined, lms: moodle === null ? 'canvas' : 'moodle' };
}

/** Code that was pasted into the text box of Moodle or Canvas. */
export const isOnlineText = (fileName: string): boolean => /(?:^|_)(?:onlinetext|\d+_text)\.html$/.test(fileName);

/** `.ts`, and what editors, downloads and backups append to it: `.ts.txt`, `.ts (1)`, `.ts.before-1`. */
export const TYPESCRIPT_EXTENSION = /\.[cm]?tsx?(?:[^a-z]|txt|ts|bak|orig|old|before|copy)*$/i;

/** What browsers, file managers and Canvas append to a name that is taken: ` (1)`, `-1`, ` - Copy`, ` copy 2`. */
const COPY_SUFFIX = String.raw`(?:[-_ ]*(?:\((?:\d+|copy(?: \d+)?)\)|copy)|[-_ ]\d\d?){0,4}`;

/**
 * Whether a name ends with the name of a lab's file, in any spelling, or with that of a copy of it.
 * @param stem without the extension: `bob-ExpiryQueue (1)`
 * @param labFile `expiry-queue.ts`
 * @returns what comes before it, such as `bob`, or the empty string; null if it is another name
 */
export function prefixBefore(stem: string, labFile: string): string | null {
  const words = labFile.replace(/\.ts$/, '').replaceAll('-', '[-_ ]?');
  const match = new RegExp(`(?:^|[-_ .]{1,3})${words}${COPY_SUFFIX}$`, 'i').exec(stem);
  return match === null ? null : stem.slice(0, match.index).replace(/^copy of$/i, '');
}
