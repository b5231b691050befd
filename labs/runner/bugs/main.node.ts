/**
 * The entry point of `npm run bug`. One file has a bug; the learner finds a failing run, the violated invariant and the
 * faulty line, and then fixes it.
 */
import { Command, CommanderError, InvalidArgumentError } from 'commander';
import { LabError, loadLabs, projectWorkspace } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import { type BugContext, type LoadedCase, loadCase } from './case-state.node.js';
import * as commands from './commands.node.js';

const HELP = `
  npm run bug                list the cases and your progress
  npm run bug 3              show the bug report and the file to debug
  npm run bug 3 run          run simulations until one fails
  npm run bug 3 run 17       show the full run with seed 17
  npm run bug 3 test FILE    use your own test, which must throw on the bug
  npm run bug 3 invariant    list the invariants; add a number to answer
  npm run bug 3 line 120     name the faulty line
  npm run bug 3 fix          check your fix with the lab's checks
  npm run bug 3 hint         show the next hint
  npm run bug 3 explain      show the explanation once you have found the bug
  npm run bug 3 give-up      show the explanation now
  npm run bug 3 reset        start the case over

Aliases: promise for invariant, mend for fix, story for explain.
You can add console.log calls to the file; runs show their output.
`;

/** @throws {LabError} if the argument is not a whole number */
function parseNumber(argument: string, label: string): number {
  if (/^\d{1,9}$/.test(argument)) return Number(argument);
  throw new LabError(`Invalid ${label} "${argument}": expected a whole number.`);
}

/** @throws {LabError} if the command is unknown or its argument is missing */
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
    case 'invariant':
    case 'promise':
      return commands.guessInvariant(
        context,
        loadedCase,
        argument === undefined ? null : parseNumber(argument, 'invariant'),
      );
    case 'line':
      if (argument === undefined) throw new LabError(`Missing line number. Example: npm run bug ${number} line 120`);
      return commands.guessLine(context, loadedCase, parseNumber(argument, 'line'));
    case 'test':
      if (argument === undefined)
        throw new LabError(`Missing test file. Example: npm run bug ${number} test labs/bugs/${number}/test.ts`);
      return commands.checkLearnerTest(context, loadedCase, argument);
    case 'fix':
    case 'mend':
      return commands.checkFix(context, loadedCase);
    case 'hint':
      return commands.showHint(context, loadedCase);
    case 'explain':
    case 'story':
      return commands.showExplanation(context, loadedCase);
    case 'give-up':
      return commands.revealSolution(context, loadedCase);
    case 'reset':
      return commands.reset(context, loadedCase);
    default:
      throw new LabError(`Unknown command "${command}". To list the commands: npm run bug help`);
  }
}

function parseCaseNumber(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Expected a case number. To list the cases: npm run bug');
}

const program = new Command('npm run bug')
  .description('Find the bug: debug a server that has exactly one mistake.')
  .usage('[case] [command] [argument]')
  .argument('[case]', 'the case number', parseCaseNumber)
  .argument('[command]', 'one of the commands below')
  .argument('[argument]', 'a seed, an invariant number, a line number or a file')
  .option('--ascii', 'use only ASCII characters')
  .addHelpText('after', HELP)
  .exitOverride()
  .action(async (number: number | undefined, command: string | undefined, argument: string | undefined, { ascii }) => {
    const context = { workspace: projectWorkspace, labs: await loadLabs(), theme: terminalTheme({ ascii }) };
    const loadedCase = number === undefined ? null : loadCase(context, number);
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
