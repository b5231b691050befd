/** The verbs of `npm run lab`. What they do is in verbs/. */
import { join } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { migrateLearnerFile } from '../migration/learner-files.node.js';
import { findLab, type Lab, LabError, projectRoot, projectWorkspace } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { autograder } from './autograder.node.js';
import { gradeClass } from './class.node.js';
import { doctor } from './doctor.node.js';
import { diff, reset, solution, update } from './file-commands.node.js';
import { gradescope } from './gradescope.node.js';
import { hint } from './hint.node.js';
import { list } from './list.node.js';
import { picture } from './picture.node.js';
import { run, watch } from './run.node.js';
import { serve } from './serve.node.js';
import { wrong } from './wrong.node.js';

/** Those that npm could take for itself. */
export const COMMAND_FLAGS = [
  'json',
  'check',
  'seed',
  'with',
  'seeds',
  'lab',
  'out',
  'spoil',
  'ascii',
  'whole',
  'all',
  'without',
];

const HELP = `
A verb comes after the number, flags come after --:

  npm run lab                        the labs, and how far you are
  npm run lab 11                     grade your file; at first, get the starter
  npm run lab 11 watch               the same, each time the file is saved
  npm run lab 11 hint                the next hint
  npm run lab 11 -- --check u3       one check, with everything that it does
  npm run lab 11 serve               a real server on your file
  npm run lab finale                 three servers on all that you have written, which have to prove themselves
`;

const SERVE_HELP = `
It listens on port 2181, and keeps its data in ./zoowalk-data. To have it otherwise:

  npm run lab 11 serve -- -D clientPort=2182 -D dataDir=/tmp/zoo
  npm run lab 11 serve -- zoo.cfg
`;

/** Those that stand before the number, or have none. */
const GLOBAL_COMMANDS = new Set(['class', 'autograder', 'gradescope', 'finale', 'list', 'doctor', 'help']);

/** What people type after `npm run lab`: the number before the verb, and flags after `--`. */
function formatUsage(command: Command): string {
  const name = command.name();
  if (command.parent === null) return '[number] [verb] -- [options]';
  const args = command.registeredArguments.map((argument) => {
    const text = `${argument.name()}${argument.variadic ? '...' : ''}`;
    return argument.required ? `<${text}>` : `[${text}]`;
  });
  if (GLOBAL_COMMANDS.has(name))
    return ['--', name, ...args, '[options]'].join(' ').replace(/^-- (finale|list|doctor|help)/, '$1 --');
  const subcommand = name === 'run' ? [] : [name];
  return [...args.slice(0, 1), ...subcommand, ...args.slice(1), '-- [options]'].join(' ');
}

/** @param labs all that there are */
export function createProgram(labs: readonly Lab[]): Command {
  const parseLab = (name: string): Lab => findLab(labs, name);
  const parseLabs = (names: string): Lab[] => names.split(',').map(parseLab);
  const program = new Command('npm run lab')
    .description('The labs of Zoowalk: your file takes the place of ours, in the whole system.')
    .helpCommand('help [verb]', 'what a verb does')
    .addHelpText('after', HELP)
    .configureHelp({
      showGlobalOptions: false,
      sortSubcommands: false,
      commandUsage: (command) => `npm run lab ${formatUsage(command)}`,
      subcommandTerm: (command) => formatUsage(command).replace(' -- [options]', ''),
      helpWidth: terminalTheme().terminal.width,
    })
    .hook('preAction', async (_, command) => {
      for (const lab of labsToMigrate(command, labs)) {
        const notice = await migrateLearnerFile(projectWorkspace, lab);
        // On stderr, so that the output of --json stays JSON.
        if (notice !== null) console.error(notice);
      }
    })
    .exitOverride();
  const addCommand = (name: string, summary: string): Command =>
    program.command(name).description(summary).option('--ascii', 'no signs beyond ASCII');

  addCommand('list', 'the labs, and how far you are')
    .option('--json', 'as JSON')
    .action((options) => list(labs, options));
  addCommand('run', 'grade your file')
    .argument('<lab>', 'its number', parseLab)
    .option('--check <ids>', 'only these checks, such as u3 or s1,s2', parseCheckIds)
    .option('--seed <number>', 'with --check: one simulated run, shown from beginning to end', parseSeed)
    .option('--all', 'go on after a layer that fails')
    .option('--whole', 'with --check: all of a run, however long it is')
    .option('--with <labs>', 'other labs of yours to run at the same time, such as 04,09', parseLabs)
    .option('--json', 'the result as JSON')
    .action(run);
  addCommand('watch', 'grade your file each time that it is saved')
    .argument('<lab>', 'its number', parseLab)
    .option('--check <ids>', 'only these checks', parseCheckIds)
    .action(watch);
  addCommand('hint', 'the next hint')
    .argument('<lab>', 'its number', parseLab)
    .argument('[gap]', 'such as 11.2; without it, the gap that failed last')
    .action(hint);
  addCommand('diff', 'what you have changed in the starter').argument('<lab>', 'its number', parseLab).action(diff);
  addCommand('reset', 'begin anew; your file is kept under another name')
    .argument('<lab>', 'its number', parseLab)
    .action(reset);
  addCommand('update', 'take the changes of a new starter into your file')
    .argument('<lab>', 'its number', parseLab)
    .action(update);
  addCommand('solution', 'how we did it; after a pass, or with --spoil')
    .argument('<lab>', 'its number', parseLab)
    .option('--spoil', 'show it before you have passed')
    .action(solution);
  addCommand('wrong', 'how a known misconception fails; without a name, which there are, after a pass or with --spoil')
    .argument('<lab>', 'its number', parseLab)
    .argument('[name]', 'such as touch-only-later')
    .option('--spoil', 'list them before you have passed')
    .action(wrong);
  addCommand('serve', 'the real server, with your file in it')
    .argument('<lab>', 'its number', parseLab)
    .argument('[zoo.cfg...]', 'arguments for `zoowalk server`')
    .option('--with <labs>', 'other labs of yours that take part', parseLabs)
    .allowUnknownOption()
    .addHelpText('after', SERVE_HELP)
    .action(serve);
  addCommand('picture', 'what your file does among real servers, for labs that have a picture')
    .argument('<lab>', 'its number', parseLab)
    .action(picture);
  addCommand(
    'finale',
    'three servers on all that you have solved, for clients of other people; `finale serve` lets them stay up',
  )
    .argument('[serve]')
    .argument('[arguments...]', 'with serve: those of `zoowalk ensemble`, such as --port 3000')
    .option('--with <labs>', 'also these, though they have not passed', parseLabs)
    .option('--without <labs>', 'without these, such as 04,09', parseLabs)
    .allowUnknownOption()
    .action(async (mode, args, options) => {
      // Only now: it loads a bundler and a client, for which no other verb has to wait.
      const { finale } = await import('./finale.node.js');
      await finale(labs, mode, args, options);
    });
  addCommand('doctor', 'what is not as it should be on this machine')
    .option('--json', 'as JSON')
    .action((options) => doctor(labs, options));
  addCommand('class', 'for teachers: grade a folder of submissions to CSV and JSON')
    .argument('<folder>', 'a folder or a file for each submission')
    .option('--lab <lab>', 'which lab, when the names of the files do not tell', parseLab)
    .option('--seeds <file>', 'your own seeds for the simulated runs, numbers with spaces or lines between')
    .option('--out <folder>', 'where grades.csv and grades.json go; default: beside the submissions')
    .action((folder, options) => gradeClass(labs, folder, options));
  addCommand('autograder', 'for teachers: a Gradescope zip and a GitHub Classroom workflow')
    .argument('<lab>', 'its number', parseLab)
    .option('--seeds <file>', 'your own seeds for the simulated runs')
    .option('--out <folder>', 'where they go', 'autograder')
    .action(autograder);
  program
    .command('gradescope', { hidden: true })
    .argument('<lab>', 'its number', parseLab)
    .argument('<folder>')
    .argument('<results.json>')
    .option('--seeds <file>')
    .action(gradescope);
  return program;
}

/** The labs in which a command reads the learner's file. `watch` migrates on every save instead. */
function labsToMigrate(command: Command, labs: readonly Lab[]): readonly Lab[] {
  if (['list', 'finale', 'doctor'].includes(command.name())) return labs;
  if (GLOBAL_COMMANDS.has(command.name()) || command.name() === 'watch') return [];
  return [command.processedArgs[0] as Lab, ...(command.opts<{ with?: Lab[] }>().with ?? [])];
}

/** The number comes first when people type: `11 hint` is `hint 11`, and `11` is `run 11`. */
export function normalizeArgs(args: readonly string[], labs: readonly Lab[], cwdLab: Lab | null): string[] {
  const [first, second, ...rest] = args;
  if (first === undefined || (first.startsWith('-') && first !== '--help' && first !== '-h')) {
    return cwdLab === null ? ['list', ...args] : ['run', cwdLab.number, ...args];
  }
  if (!isLabName(labs, first)) return [...args];
  findLab(labs, first);
  if (second === undefined || second.startsWith('-')) return ['run', first, ...args.slice(1)];
  return [second, first, ...rest];
}

/** Whether a word names a lab, though maybe one that there is not. */
export const isLabName = (labs: readonly Lab[], arg: string): boolean =>
  /^\d+$/.test(arg) || labs.some(({ folder }) => folder === arg || folder.slice(3) === arg);

/** The lab in whose folder npm was called. */
export function initialCwdLab(labs: readonly Lab[]): Lab | null {
  const cwd = process.env.INIT_CWD;
  if (cwd === undefined) return null;
  return (
    labs.find(({ folder }) =>
      [join(projectRoot, 'labs', folder), join(projectRoot, 'chapters', folder)].some((path) => cwd.startsWith(path)),
    ) ?? null
  );
}

function parseCheckIds(text: string): string[] {
  const ids = text.split(',');
  const invalid = ids.find((id) => !/^[usbc]\d+$/.test(id));
  if (invalid !== undefined)
    throw new InvalidArgumentError(`"${invalid}" is no check; the table of a run has them: u3, s1, b2.`);
  return ids;
}

function parseSeed(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new InvalidArgumentError('A seed is a whole number.');
}

export { LabError };
