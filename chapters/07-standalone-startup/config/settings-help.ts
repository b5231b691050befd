/** Formats the list of settings that `zoowalk server --list-keys` prints. */

import { settings } from '#07-standalone-startup/config/server-settings.js';
import type { SettingSpec } from '#07-standalone-startup/config/setting.js';
import { wrap } from '#runtime/fit-text.js';

const WIDTH = 80;

const INTRODUCTION = `Each key is shown with its default. Set it in zoo.cfg (snapCount=1000) or on the
command line (-DsnapCount=1000), which overrides the file. As in Apache
ZooKeeper, -Dzookeeper.snapCount=1000 also works, but the file overrides it.
Keys shown with -D can only be set on the command line. Without a zoo.cfg,
the addresses default to localhost instead of 0.0.0.0.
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
  return [title, ...wrap(`    ${doc}\n    Allowed: ${type.allowed}.`, WIDTH, false), ''].join('\n');
}
