/** Members that the server now uses, and that a file written for a released starter may lack. */

interface AddedMember {
  readonly className: string;
  readonly name: string;
  readonly text: string;
}

/** Each is empty, because the learner may have replaced the starter's tables. */
const ADDED_MEMBERS: readonly AddedMember[] = [
  {
    className: 'WatchManager',
    name: 'entries',
    text: `  /** For diagnostics. \`npm run lab 2 update\` replaces this with the starter's version. */
  entries(): Iterable<[path: string, watchers: ReadonlyMap<Watcher, number>]> {
    return [];
  }`,
  },
  {
    className: 'Proposals',
    name: 'ackedZxids',
    text: `  /** A leader that leaves picks its successor from this. While it is empty, an election does. */
  readonly ackedZxids = new Map<ServerId, Zxid>();`,
  },
];

/** Returns any other file as it is. */
export const addMissingMembers = (source: string): string => ADDED_MEMBERS.reduce(addMember, source);

function addMember(source: string, { className, name, text }: AddedMember): string {
  const declaration = new RegExp(`^[ \\t]*(?:(?:public|private|protected|readonly|get) )*\\*?${name} *[(<:=]`, 'm');
  if (declaration.test(source)) return source;
  const classHead = new RegExp(`^export class ${className}\\b[^{]*\\{(\\r?\\n)`, 'm');
  return source.replace(classHead, (head, newline: string) => head + `${text}\n\n`.replaceAll('\n', newline));
}
