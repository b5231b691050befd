/** `npm run lab doctor`: diagnoses setup problems and says how to fix them. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { type Lab, projectWorkspace, readText } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import { displayPath, hasNewStarter } from '../workspace/learner-file.node.js';
import { findZkCli } from './zk-cli.node.js';

interface Finding {
  readonly what: string;
  readonly state: 'good' | 'bad' | 'note';
  /** The finding, and the fix if there is a problem. */
  readonly text: string;
}

export function doctor(labs: readonly Lab[], flags: { readonly json?: boolean; readonly ascii?: boolean }): void {
  const findings = [
    // scripts/launch.cjs has checked these two.
    good('Node.js', process.versions.node),
    good('packages', 'installed'),
    checkBundle(),
    ...labs.map(checkImportMap),
    ...labs.flatMap(checkLearnerFile),
    checkGit(labs),
    checkZkCli(),
  ];
  process.exitCode = findings.some(({ state }) => state === 'bad') ? 1 : 0;
  if (flags.json) {
    process.stdout.write(`${JSON.stringify(findings, null, 2)}\n`);
    return;
  }
  const theme = terminalTheme(flags);
  const { symbols, terminal } = theme;
  const lines = findings.flatMap(({ what, state, text }) => {
    const symbol = { good: theme.good(symbols.passed), bad: theme.bad(symbols.failed), note: theme.warn(symbols.open) }[
      state
    ];
    return wrap(text, terminal.width - 26).map(
      (line, index) =>
        `  ${index === 0 ? `${symbol} ${what.padEnd(20)}` : ' '.repeat(21 + symbols.passed.length)} ${line}`,
    );
  });
  process.stdout.write(`\n${lines.join('\n')}\n`);
}

const good = (what: string, text: string): Finding => ({ what, state: 'good', text });
const bad = (what: string, text: string): Finding => ({ what, state: 'bad', text });
const note = (what: string, text: string): Finding => ({ what, state: 'note', text });

function checkBundle(): Finding {
  return existsSync(projectWorkspace.path('dist', 'zoowalk.js'))
    ? good('dist/', 'built; `npm run cli` needs it')
    : bad('dist/', 'not built, but `npm run cli` needs it: run npm run build');
}

/** Without this entry, the reference would run instead of the learner's file. */
function checkImportMap(lab: Lab): Finding {
  const { imports } = JSON.parse(readText(projectWorkspace.path('package.json'))) as {
    imports: Record<string, unknown>;
  };
  const entry = imports[lab.specifier] as Record<string, string> | undefined;
  return entry?.[lab.condition] === `./labs/${lab.folder}/${lab.manifest.file}`
    ? good(`lab ${lab.number}`, `${lab.specifier} resolves to your file`)
    : bad(`lab ${lab.number}`, `package.json does not map ${lab.specifier} to your file: run npm run labs:generate`);
}

function checkLearnerFile(lab: Lab): Finding[] {
  const path = projectWorkspace.learnerFile(lab);
  if (!existsSync(path)) return [];
  const name = displayPath(projectWorkspace, path);
  if (hasNewStarter(projectWorkspace, lab)) {
    return [note('your file', `${name}: the starter has changed; run npm run lab ${Number(lab.number)} update`)];
  }
  return readText(path).includes('<<<<<<<')
    ? [bad('your file', `${name} has unresolved merge conflicts between <<<<<<< and >>>>>>>`)]
    : [good('your file', name)];
}

/** A push submits nothing if git ignores the file. */
function checkGit(labs: readonly Lab[]): Finding {
  const paths = labs.map((lab) => displayPath(projectWorkspace, projectWorkspace.learnerFile(lab)));
  const { status, stdout } = spawnSync('git', ['check-ignore', ...paths], {
    cwd: projectWorkspace.root,
    encoding: 'utf8',
  });
  if (status === 1) return good('git', '`git add -A` includes your lab files');
  if (status !== 0) return note('git', 'skipped: not a git repository, or git is not installed');
  const [first] = stdout.split('\n');
  return note('git', `ignores ${first}, so a commit leaves it out; \`git check-ignore -v FILE\` shows the rule`);
}

function checkZkCli(): Finding {
  const path = findZkCli();
  return path !== null
    ? good('zkCli.sh', `${path} can connect to \`serve\``)
    : note('zkCli.sh', 'not found; any ZooKeeper client can connect to `serve`, such as `npm run cli`');
}
