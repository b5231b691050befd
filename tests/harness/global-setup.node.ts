/** Runs once before Vitest starts its workers, which inherit the environment that it leaves. */
import { realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CLIENT_FLAG_VARIABLES,
  JAVA_FLAG_VARIABLES,
  SERVER_FLAG_VARIABLES,
} from '#07-standalone-startup/config/jvm-flags.js';
import { createTempDirectory } from '#runtime/node/temp-directory.node.js';
import { isBuildCurrent } from '#tests/harness/current-build.node.js';
import { createClassArchive } from '#tests/peers/java.node.js';
import { peers, peersAreSkipped } from '#tests/peers/peers.node.js';

/** The user's settings that Zoowalk, Git or Bash would obey. `HOME` stays, because npm's registry and cache are there. */
const USER_SETTINGS = [
  ...[...JAVA_FLAG_VARIABLES, ...SERVER_FLAG_VARIABLES, ...CLIENT_FLAG_VARIABLES, 'JAVA_OPTS'],
  ...['ZOO(?!WALK_).*', 'ZK_.*', 'JMX.*', 'GIT_(?!EXEC_PATH).*', 'BASH_ENV', 'CDPATH', 'INIT_CWD'],
  ...['LC_.*', 'LANGUAGE', 'FORCE_COLOR', 'COLUMNS'],
];

export async function setup(): Promise<void> {
  isolateFromUser();
  if (!isBuildCurrent()) {
    console.warn('dist/ is missing or out of date, so server processes will start slowly. To fix it: npm run build');
  }
  // The lookup comes first, so that a wrong ZOOWALK_APACHE_HOME fails once instead of in every file.
  if (!peers.apacheServer.isInstalled() || peersAreSkipped()) return;
  await createClassArchive();
}

function isolateFromUser(): void {
  const pattern = new RegExp(`^(${USER_SETTINGS.join('|')})$`);
  for (const name of Object.keys(process.env)) if (pattern.test(name)) delete process.env[name];
  // A test's directory must have no siblings such as `logs` or `bin`, which Apache's scripts reach through `..`.
  const temp = realpathSync(createTempDirectory());
  const gitConfig = join(temp, 'gitconfig');
  writeFileSync(gitConfig, '[user]\nname = Ada\nemail = ada@example.com\n[core]\nexcludesFile =\n');
  Object.assign(process.env, {
    TMPDIR: temp,
    TEMP: temp,
    GIT_CEILING_DIRECTORIES: temp,
    GIT_CONFIG_GLOBAL: gitConfig,
    GIT_CONFIG_NOSYSTEM: '1',
    LANG: 'C.UTF-8',
    TZ: 'UTC',
    // A top-level Bash whose input is a socket, as a child's is, would read ~/.bashrc.
    SHLVL: '2',
  });
  process.umask(0o022);
}
