/** `npm run fix-apache`: runs Apache ZooKeeper's servers with the reader's fix for a lost write. */
import { mkdirSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { Argument, Command } from 'commander';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { parseSeconds } from '#runtime/node/option-parsers.node.js';
import { rejectSwallowedFlags } from '#runtime/node/typed-commands.node.js';
import { exitOnInterrupt } from '#tests/processes/exit-on-interrupt.node.js';
import { terminalTheme } from '../../labs/runner/report/terminal.node.js';
import { wrap } from '../../labs/runner/report/theme.js';
import { prepareJava } from '../apache/launcher.node.js';
import { traceApache } from '../apache/trace-apache.node.js';
import { sourcesJarReader } from '../java-sources.node.js';
import { installedVersions } from '../run/record.node.js';
import type { Stage } from '../run/stage.js';
import { type Outcome, VOTERS } from '../scenarios/shared/lost-write.js';
import { addMissingFiles, compile } from './java-files.node.js';
import { TRIALS, type Trial } from './trials.node.js';

interface Options {
  readonly dir: string;
  readonly timeout: number;
}

/** The leader logs its choice of TRUNC only at this level. */
const LOG_TRUNC = { 'org.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.LearnerHandler': 'debug' };

const theme = terminalTheme();
const say = (text: string, indent = ''): void =>
  console.log(indent + wrap(text, theme.terminal.width - indent.length).join(`\n${indent}`));
const shown = (path: string): string => relative('', path);

const program = new Command('npm run fix-apache')
  .usage('[run] -- [options]')
  .description(
    "Gives you two files of Apache ZooKeeper's leader, which can lose an acknowledged write. After that, compiles your " +
      'changes and runs three real servers with them. It needs JDK 25 or later, and Maven for the first download.',
  )
  .addArgument(new Argument('[run]', 'only this one').choices(Object.keys(TRIALS)))
  .option('--dir <directory>', 'where your files are', 'apache-fix')
  .option('--timeout <seconds>', 'the longest wait for a server', parseSeconds, 30)
  .action(run);

exitOnInterrupt();
try {
  await program.parseAsync();
} catch (error) {
  console.error(`fix-apache: ${(error as Error).message}`);
  process.exitCode = 1;
}
process.exit();

async function run(only: string | undefined, { dir, timeout }: Options): Promise<void> {
  rejectSwallowedFlags(program, only === undefined ? 'fix-apache' : `fix-apache ${only}`);
  await prepareJava();
  const [directory, versions] = [resolve(dir), installedVersions()];
  const added = addMissingFiles(directory, sourcesJarReader(versions, say));
  if (added.length > 0) {
    say(`Copied from Apache ZooKeeper ${versions.ZooKeeper}:`);
    for (const path of added) console.log(`  ${shown(path)}`);
    return say('Run the command again to see what they do. site/fix-apache.md has the task.');
  }
  const classes = join(directory, 'zoowalk-output', 'classes');
  removeTree(classes);
  say(`Compiling ${shown(directory)} against Apache ZooKeeper ${versions.ZooKeeper}.`);
  await compile(directory, classes);

  const failed: string[] = [];
  for (const [name, trial] of Object.entries(TRIALS).filter(([name]) => name === (only ?? name))) {
    console.log(`\n${theme.bold(name)}`);
    say(`${trial.title}.`, '  ');
    const logs = join(directory, 'zoowalk-output', name);
    const { isRight, text } = await runTrial(trial, classes, logs, timeout * 1000).then(judge, explainFailure);
    say(`${isRight ? theme.good('ok') : theme.bad('FAILED')}: ${text}`, '  ');
    if (isRight) continue;
    failed.push(name);
    console.log(theme.dim(`  The servers' output is in ${shown(logs)}`));
  }
  console.log();
  say(failed.length > 0 ? `Failed: ${failed.join(', ')}.` : 'No acknowledged write was lost.');
  if (failed.length > 0) process.exitCode = 1;
}

async function runTrial(trial: Trial, patchedClasses: string, logs: string, timeoutMs: number): Promise<Outcome> {
  removeTree(logs);
  mkdirSync(logs, { recursive: true });
  let outcome: Outcome | undefined;
  const run = async (stage: Stage): Promise<void> => {
    outcome = await trial.run(stage);
  };
  // Without steps, the tracer only stalls the threads that the script asks for.
  await traceApache(
    { title: trial.title, setting: '', steps: [], ensemble: { voters: VOTERS }, properties: LOG_TRUNC, run },
    {
      timeoutMs,
      serverOptionsOf: (name) => ({ patchedClasses, logLevel: 'info', logFile: join(logs, `${name}.log`) }),
    },
  );
  return outcome as Outcome;
}

interface Verdict {
  readonly isRight: boolean;
  readonly text: string;
}

function judge({ isAcknowledged, logs, hasSurvived }: Outcome): Verdict {
  const holders = `Logs that had it: ${logs.map((id) => `zoo${id}`).join(', ') || 'none'}.`;
  if (!isAcknowledged)
    return { isRight: true, text: `The write was not acknowledged, so nothing was promised. ${holders}` };
  return { isRight: hasSurvived, text: `The acknowledged write ${hasSurvived ? 'survived' : 'was lost'}. ${holders}` };
}

function explainFailure({ message }: Error): Verdict {
  return { isRight: false, text: `The run did not finish: ${message.split('\n')[0]?.replace(/:? *$/, '.')}` };
}
