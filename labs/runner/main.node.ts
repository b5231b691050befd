/**
 * The entry point of `npm run lab`.
 *
 *     npm run lab                    list the labs and your progress
 *     npm run lab 11                 grade lab 11; the first run creates your file from the starter
 *     npm run lab 11 hint            a command follows the lab number
 *     npm run lab 11 -- --check u3   flags follow --
 */

import { CommanderError } from 'commander';
import { exitOnBrokenPipe } from '#runtime/node/broken-pipe.node.js';
import { rejoinProperties } from '#runtime/node/typed-commands.node.js';
import { createProgram, initialCwdLab, normalizeArgs, rejectSwallowedLabFlags } from './commands/program.node.js';
import { LabError, loadLabs, projectWorkspace } from './project.node.js';
import { terminalTheme } from './report/terminal.node.js';
import { wrap } from './report/theme.js';
import { warnOfEditedStarters } from './workspace/learner-file.node.js';
import { lastLab } from './workspace/progress.node.js';

exitOnBrokenPipe();
try {
  const labs = await loadLabs();
  process.once('exit', () => warnOfEditedStarters(projectWorkspace, labs));
  const args = rejoinProperties(process.argv.slice(2));
  const cwdLab = initialCwdLab(labs);
  const lab = cwdLab ?? lastLab(projectWorkspace, labs);
  const program = createProgram(labs);
  rejectSwallowedLabFlags(program, args, labs);
  await program.parseAsync(normalizeArgs(args, labs, cwdLab, lab), { from: 'user' });
} catch (error) {
  if (error instanceof LabError) {
    const { width } = terminalTheme({}, process.stderr).terminal;
    console.error(`\n${wrap(error.message, width, false).join('\n')}`);
  } else if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error instanceof CommanderError && error.exitCode === 0 ? 0 : 2;
}
// Exit explicitly: a killed child process or a module's leftover timer could keep the event loop alive.
// A pipe may not have taken all of a long report yet.
process.stdout.write('', () => process.exit());
