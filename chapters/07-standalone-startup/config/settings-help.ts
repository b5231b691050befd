/** Formats the list of settings that `zoowalk server --list-keys` prints. */

import { settings } from '#07-standalone-startup/config/server-settings.js';
import type { SettingSpec } from '#07-standalone-startup/config/setting.js';

const INTRODUCTION = `Each key is shown with its default. Set it in zoo.cfg (snapCount=1000) or on the
command line (-DsnapCount=1000), which overrides the file. As in Apache
ZooKeeper, -Dzookeeper.snapCount=1000 also works, but the file overrides it.
Keys shown with -D can only be set on the command line.
`;

/** @param ensembleSettings listed after the settings common to all servers */
export function formatSettingsHelp(ensembleSettings: readonly SettingSpec<unknown>[] = []): string {
  return [INTRODUCTION, ...[...settings().map(([, setting]) => setting), ...ensembleSettings].map(formatSetting)].join(
    '\n',
  );
}

function formatSetting({
  key,
  property,
  isMultiValued,
  type,
  default: defaultValue,
  doc,
}: SettingSpec<unknown>): string {
  const name = `${key ?? `-D${property}`}${isMultiValued ? '.N' : ''}`;
  const title = defaultValue === null ? `${name}  (required)` : `${name}=${defaultValue}`;
  return `${title}\n${wrapAndIndent(doc)}${wrapAndIndent(`Allowed: ${type.allowed}.`)}`;
}

const WIDTH = 80;
const INDENT = '    ';

/** Word-wraps text for an 80-column terminal. */
function wrapAndIndent(text: string): string {
  const lines = [''];
  for (const word of text.split(' ')) {
    const line = lines.at(-1) ?? '';
    if (INDENT.length + line.length + 1 + word.length > WIDTH) lines.push(word);
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`;
  }
  return lines.map((line) => `${INDENT}${line}\n`).join('');
}
