/**
 * `npm run bug`: find the bug. A file of the server is wrong in one place; the learner finds a run that shows it, the promise
 * that is broken, and the line, and mends it.
 */
import { Command, CommanderError, InvalidArgumentError } from 'commander';
import { migrateCaseFile } from '../migration/learner-files.node.js';
import { LabError, loadLabs, projectWorkspace } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import { type BugContext, caseFilePath, type LoadedCase, loadCase } from './case-state.node.js';
import * as commands from './commands.node.js';

const HELP = `
  npm run bug                  the cases, and how far you are
  npm run bug 3                what users complain of, and the file that is wrong
  npm run bug 3 run            simulated runs with the file, until one shows it
  npm run bug 3 run 17         the run with seed 17
  npm run bug 3 test FILE      or a test of your own: a program that throws when it finds the bug
  npm run bug 3 promise        which promises there are; with a number, your answer
  npm run bug 3 line 120       your answer: the line of the file
  npm run bug 3 mend           when you have mended the file: the checks of its lab
  npm run bug 3 hint           the next hint
  npm run bug 3 give-up        the whole story; when you have found it: story
  npm run bug 3 reset          begin anew

Print what you like with console.log in the file: the runs show it.
`;

/** @throws {LabError} it is no whole number */
function parseNumber(argument: string, label: string): number {
  if (/^\d{1,9}$/.test(argument)) return Number(argument);
  throw new LabError(`"${argument}" is no ${label}: that is a whole number.`);
}

/** @throws {LabError} there is no such verb, or its word is missing */
function dispatch(
  context: BugContext,
  loadedCase: LoadedCase,
  command: string,
  argument: string | undefined,
): string | Promise<string> {
  const { number } = loadedCase;
  switch (command) {
    case 'show':
      return commands.showCase(context, loadedCase);
    case 'run':
      return commands.runSimulation(context, loadedCase, argument === undefined ? null : parseNumber(argument, 'seed'));
    case 'promise':
      return commands.guessInvariant(
        context,
        loadedCase,
        argument === undefined ? null : parseNumber(argument, 'promise'),
      );
    case 'line':
      if (argument === undefined) throw new LabError(`Which line? npm run bug ${number} line 120`);
      return commands.guessLine(context, loadedCase, parseNumber(argument, 'line'));
    case 'test':
      if (argument === undefined)
        throw new LabError(`Which file? npm run bug ${number} test labs/bugs/${number}/test.ts`);
      return commands.checkLearnerTest(context, loadedCase, argument);
    case 'mend':
      return commands.checkFix(context, loadedCase);
    case 'hint':
      return commands.showHint(context, loadedCase);
    case 'story':
      return commands.showExplanation(context, loadedCase);
    case 'give-up':
      return commands.revealSolution(context, loadedCase);
    case 'reset':
      return commands.reset(context, loadedCase);
    default:
      throw new LabError(`There is no verb "${command}". All verbs: npm run bug help`);
  }
}

function parseCaseNumber(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new InvalidArgumentError('A case has a number, and `npm run bug` lists them.');
}

const program = new Command('npm run bug')
  .description('Find the bug: a server that is wrong in one place.')
  .usage('[case] [verb] [word]')
  .argument('[case]', 'its number', parseCaseNumber)
  .argument('[verb]', 'what to do')
  .argument('[word]', 'a seed, a promise, a line, or a file')
  .option('--ascii', 'no signs beyond ASCII')
  .addHelpText('after', HELP)
  .exitOverride()
  .action(async (number: number | undefined, command: string | undefined, argument: string | undefined, { ascii }) => {
    const context = { workspace: projectWorkspace, labs: await loadLabs(), theme: terminalTheme({ ascii }) };
    const loadedCase = number === undefined ? null : loadCase(context, number);
    const notice =
      loadedCase && (await migrateCaseFile(projectWorkspace, loadedCase.lab, caseFilePath(context, loadedCase)));
    if (notice !== null) console.error(notice);
    const text =
      loadedCase === null
        ? commands.listCases(context)
        : await dispatch(context, loadedCase, command ?? 'show', argument);
    process.stdout.write(`\n${text}`);
  });

try {
  const args = process.argv.slice(2);
  await program.parseAsync(args[0] === 'help' ? ['--help'] : args, { from: 'user' });
} catch (error) {
  if (error instanceof LabError) {
    console.error(`\n${wrap(error.message, terminalTheme({}, process.stderr).terminal.width, false).join('\n')}`);
  } else if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error instanceof CommanderError && error.exitCode === 0 ? 0 : 2;
}
