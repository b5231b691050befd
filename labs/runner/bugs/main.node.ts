/**
 * `npm run bug`: find the bug. A file of the server is wrong in one place; the learner finds a run that shows it, the promise
 * that is broken, and the line, and mends it.
 */
import { Command, CommanderError, InvalidArgumentError } from 'commander';
import { allLabs, LabError, ownWorkspace } from '../project.node.js';
import { terminalPaint } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import { type Desk, type OpenCase, openCase } from './case-state.node.js';
import * as verbs from './commands.node.js';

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
function numberIn(word: string, what: string): number {
  if (/^\d{1,9}$/.test(word)) return Number(word);
  throw new LabError(`"${word}" is no ${what}: that is a whole number.`);
}

/** @throws {LabError} there is no such verb, or its word is missing */
function answer(desk: Desk, open: OpenCase, verb: string, word: string | undefined): string | Promise<string> {
  const { number } = open;
  switch (verb) {
    case 'show':
      return verbs.show(desk, open);
    case 'run':
      return verbs.run(desk, open, word === undefined ? null : numberIn(word, 'seed'));
    case 'promise':
      return verbs.promise(desk, open, word === undefined ? null : numberIn(word, 'promise'));
    case 'line':
      if (word === undefined) throw new LabError(`Which line? npm run bug ${number} line 120`);
      return verbs.line(desk, open, numberIn(word, 'line'));
    case 'test':
      if (word === undefined) throw new LabError(`Which file? npm run bug ${number} test labs/bugs/${number}/test.ts`);
      return verbs.ownTest(desk, open, word);
    case 'mend':
      return verbs.mend(desk, open);
    case 'hint':
      return verbs.hint(desk, open);
    case 'story':
      return verbs.story(desk, open);
    case 'give-up':
      return verbs.giveUp(desk, open);
    case 'reset':
      return verbs.reset(desk, open);
    default:
      throw new LabError(`There is no verb "${verb}". All verbs: npm run bug help`);
  }
}

function caseNumber(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new InvalidArgumentError('A case has a number, and `npm run bug` lists them.');
}

const program = new Command('npm run bug')
  .description('Find the bug: a server that is wrong in one place.')
  .usage('[case] [verb] [word]')
  .argument('[case]', 'its number', caseNumber)
  .argument('[verb]', 'what to do')
  .argument('[word]', 'a seed, a promise, a line, or a file')
  .option('--ascii', 'no signs beyond ASCII')
  .addHelpText('after', HELP)
  .exitOverride()
  .action(async (number: number | undefined, verb: string | undefined, word: string | undefined, { ascii }) => {
    const desk = { workspace: ownWorkspace, labs: await allLabs(), paint: terminalPaint({ ascii }) };
    const text =
      number === undefined ? verbs.list(desk) : await answer(desk, openCase(desk, number), verb ?? 'show', word);
    process.stdout.write(`\n${text}`);
  });

try {
  const args = process.argv.slice(2);
  await program.parseAsync(args[0] === 'help' ? ['--help'] : args, { from: 'user' });
} catch (error) {
  if (error instanceof LabError) {
    console.error(`\n${wrap(error.message, terminalPaint({}, process.stderr).terminal.width, false).join('\n')}`);
  } else if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error instanceof CommanderError && error.exitCode === 0 ? 0 : 2;
}
