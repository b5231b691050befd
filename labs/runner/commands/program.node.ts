/** Defines the commands, options and help of `npm run lab`. */

import { join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { propertyOption } from '#commands/server/property-option.node.js';
import { numberBetween } from '#runtime/node/option-parsers.node.js';
import { rejectSwallowedFlags } from '#runtime/node/typed-commands.node.js';
import { findLab, type Lab, LabError, namesOf, projectRoot } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { autograder } from './autograder.node.js';
import { debug } from './debug.node.js';
import { doctor } from './doctor.node.js';
import { diff, reset, solution, update } from './file-commands.node.js';
import { hint } from './hint.node.js';
import { list } from './list.node.js';
import { picture } from './picture.node.js';
import { gradeStarted, run, watch } from './run.node.js';
import type { WrongFlags } from './wrong.node.js';

/** Commands that precede the lab number or take none. */
const GLOBAL_COMMANDS = new Set(['class', 'autograder', 'gradescope', 'finale', 'list', 'all', 'doctor', 'help']);

const UNCAPPED = ['--uncapped', 'do not cap an unsafe answer at half of the points'] as const;

const HELP = `
The command follows the lab number, and flags follow --:
  npm run lab                    list the labs and your progress
  npm run lab 11                 grade your file (the first run creates it)
  npm run lab all                grade every lab that you have started
  npm run lab 11 watch           grade your file on every save
  npm run lab 11 hint            show the next hint
  npm run lab 11 -- --check u3   run one check and show its trace
  npm run lab 11 view            watch the last failure in the player
  npm run lab 11 debug           run the last failure under a debugger
  npm run lab 11 serve           run a real server with your file
  npm run lab 11 bench           compare its speed with the reference's
  npm run lab finale             test a real ensemble built from all your files
`;

const SERVE_HELP = `
By default, the server listens on port 2181 and stores its data in
./zoowalk-data. A lab about ensembles starts one, on the ports from 2181 and
in ./zoowalk-lab-NN, unless zoo.cfg lists the members. To change the defaults:

  npm run lab 11 serve -- -D clientPort=2182 -D dataDir=my-data
  npm run lab 11 serve -- zoo.cfg
`;

/** The usage as typed after `npm run lab`: the lab number before the command, and flags after `--`. */
function formatUsage(command: Command): string {
  const name = command.name();
  if (command.parent === null) return '[lab] [command] -- [options]';
  const args = command.registeredArguments.map((argument) => {
    const text = `${argument.name()}${argument.variadic ? '...' : ''}`;
    return argument.required ? `<${text}>` : `[${text}]`;
  });
  if (GLOBAL_COMMANDS.has(name))
    return ['--', name, ...args, '[options]'].join(' ').replace(/^-- (finale|list|all|doctor|help)/, '$1 --');
  const subcommand = name === 'run' ? [] : [name];
  return [...args.slice(0, 1), ...subcommand, ...args.slice(1), '-- [options]'].join(' ');
}

export function createProgram(labs: readonly Lab[]): Command {
  const parseLab = (name: string): Lab => findLab(labs, name);
  const parseLabs = (names: string): Lab[] => names.split(',').map(parseLab);
  const program = new Command('npm run lab')
    .description('The Zoowalk labs: write one file, and run it as part of the whole system.')
    .helpCommand('help [command]', 'show help for a command')
    .addHelpText('after', HELP)
    .configureHelp({
      showGlobalOptions: false,
      sortSubcommands: false,
      commandUsage: (command) => `npm run lab ${formatUsage(command)}`,
      subcommandTerm: (command) => formatUsage(command).replace(' -- [options]', ''),
      helpWidth: terminalTheme().terminal.width,
      minWidthToWrap: 30,
    })
    .exitOverride();
  const addCommand = (name: string, summary: string): Command =>
    program.command(name).description(summary).option('--ascii', 'use only ASCII characters');

  addCommand('list', 'list the labs and your progress')
    .option('--json', 'print JSON')
    .action((options) => list(labs, options));
  addCommand('all', 'grade every lab that you have started, and list them')
    .option('--json', 'print the list as JSON')
    .action(async (options) => {
      process.exitCode = (await gradeStarted(labs)) ? 0 : 1;
      list(labs, options);
    });
  addCommand('run', 'grade your file')
    .argument('<lab>', 'the lab number', parseLab)
    .option('--check <ids>', 'run only these checks, such as u3 or s1,s2', parseCheckIds)
    .option('--seed <number>', 'with --check: replay the simulated run with this seed', parseSeed)
    .option('--all', 'continue after a layer fails')
    .option(...UNCAPPED)
    .option('--fsync-ms <ms>', 'lab 7: measure with this cost of an fsync, without a grade', numberBetween(0.01, 100))
    .option('--whole', 'with --check: show the whole run, however long')
    .option('--with <labs>', 'also use your files from these labs, such as 04,09', parseLabs)
    .option('--json', 'print the result as JSON')
    .action(run);
  addCommand('watch', 'grade your file on every save')
    .argument('<lab>', 'the lab number', parseLab)
    .option('--check <ids>', 'run only these checks', parseCheckIds)
    .action(watch);
  const addReplayCommand = (name: string, summary: string): Command =>
    addCommand(name, summary)
      .argument('<lab>', 'the lab number; default: the lab that you graded last', parseLab)
      .option('--check <id>', 'default: the check that failed last', parseCheckId)
      .option('--seed <number>', 'default: the seed with which the check failed', parseSeed)
      .option('--with <labs>', 'also use your files from these labs', parseLabs);
  addReplayCommand('view', "watch a check's run in the player, paused at the failure").action(async (lab, options) => {
    // Imported lazily: it loads a bundler.
    const { view } = await import('./view.node.js');
    await view(lab, options);
  });
  addReplayCommand('debug', 'run a check without time limits, and wait for a debugger')
    .option(
      '--step <number>',
      'stop at this step of the replay, instead of at the start',
      numberBetween(1, 1e9, { isInteger: true }),
    )
    .option(
      '--port <port>',
      "the inspector's port on 127.0.0.1; 0 for any free one",
      numberBetween(0, 65_535, { isInteger: true }),
      9229,
    )
    .action(debug);
  addCommand('hint', 'show the next hint')
    .argument('<lab>', 'the lab number', parseLab)
    .argument('[gap]', 'such as 11.2; default: the gap that failed last')
    .action(hint);
  addCommand('diff', 'show your changes to the starter').argument('<lab>', 'the lab number', parseLab).action(diff);
  addCommand('reset', 'restore the starter and keep a backup of your file')
    .argument('<lab>', 'the lab number', parseLab)
    .action(reset);
  addCommand('update', 'merge an updated starter into your file')
    .argument('<lab>', 'the lab number', parseLab)
    .action(update);
  addCommand('solution', 'show the solution; needs a pass or --spoil')
    .argument('<lab>', 'the lab number', parseLab)
    .option('--spoil', 'show it even if you have not passed')
    .action(solution);
  addCommand('wrong', 'show how a known wrong answer fails; without a name, list them (needs a pass or --spoil)')
    .argument('<lab>', 'the lab number', parseLab)
    .argument('[name]', 'such as touch-only-later')
    .option('--spoil', 'list them even if you have not passed')
    .action(async (lab: Lab, name: string | undefined, flags: WrongFlags) => {
      const { wrong } = await import('./wrong.node.js');
      await wrong(lab, name, flags);
    });
  addCommand('serve', 'run a real server or an ensemble with your file')
    .argument('<lab>', 'the lab number', parseLab)
    .argument('[zoo.cfg]', 'a configuration file')
    .option('--with <labs>', 'also use your files from these labs', parseLabs)
    .addOption(propertyOption('set a configuration key (repeatable)'))
    .option('--port <port>', 'the same as -D clientPort=PORT')
    .option('--log-format <format>', 'text or json; the members of an ensemble log text')
    .option('--list-keys', 'print every configuration key')
    .option('--test', 'take commands from a test suite, as zoowalk server --test does')
    .addHelpText('after', SERVE_HELP)
    .action(async (lab, configFile, options, command) => {
      await rejectSwallowedServerFlags(command, `${Number(lab.number)} serve`);
      // Imported lazily: it loads a bundler.
      const { serve } = await import('./serve.node.js');
      await serve(lab, configFile, options);
    });
  addCommand('bench', "compare a real server that runs your file with the reference's")
    .argument('<lab>', 'the lab number', parseLab)
    .addOption(
      new Option('--vs <server>', 'also measure this server; lab 7 adds Apache if it is installed').choices([
        'apache',
        'none',
      ]),
    )
    .option(
      '--rounds <count>',
      'how often to measure each (default: for about a minute)',
      numberBetween(1, 100, { isInteger: true }),
    )
    .option('--seconds <seconds>', 'the length of a round (default: 1) or a profile (5)', numberBetween(0.1, 600))
    .addOption(new Option('--profile', 'show where your server spends its time instead').conflicts(['vs', 'rounds']))
    .option('--json', 'print every round as JSON')
    .action(async (lab, options) => {
      // Imported lazily, like the finale.
      const { bench } = await import('./bench.node.js');
      await bench(lab, options);
    });
  addCommand('picture', 'run a demo of your file with real servers (not every lab has one)')
    .argument('<lab>', 'the lab number', parseLab)
    .action(picture);
  addCommand(
    'finale',
    'test three servers built from your files with third-party clients; `finale serve` keeps them running',
  )
    .argument('[serve]')
    .argument('[arguments...]', 'with serve: arguments for `zoowalk ensemble`, such as --port 3000')
    .option('--with <labs>', 'include these labs even if they have not passed', parseLabs)
    .option('--without <labs>', 'exclude these labs, such as 04,09', parseLabs)
    .allowUnknownOption()
    .action(async (mode, args, options, command) => {
      if (mode === 'serve') await rejectSwallowedServerFlags(command, 'finale serve');
      // Imported lazily: it loads a bundler and a client, which no other command needs.
      const { finale } = await import('./finale.node.js');
      await finale(labs, mode, args, options);
    });
  addCommand('doctor', 'diagnose setup problems')
    .option('--json', 'print JSON')
    .action((options) => doctor(labs, options));
  addCommand('class', 'for teachers: grade the submissions of a class and write CSV and JSON')
    .argument('<folder>', 'a download from Canvas or Moodle, or any directory or zip with an entry per student')
    .option('--lab <lab>', 'grade only this lab; default: every lab that a student has a file for', parseLab)
    .option('--seeds <file>', 'secret seeds, separated by spaces or newlines; they add runs to the public ones')
    .option(...UNCAPPED)
    .option(
      '--out <folder>',
      'where to write the grades; default: the submissions directory, or NAME-grades for NAME.zip',
    )
    .action(async (folder, options) => {
      // Imported lazily: comparing answers needs the compiler, which takes a second to load.
      const { gradeClass } = await import('./class.node.js');
      (await import('#tests/processes/exit-on-interrupt.node.js')).exitOnInterrupt();
      await gradeClass(labs, folder, options);
    });
  addCommand('autograder', 'for teachers: generate a Gradescope zip and a workflow for a template repository')
    .argument('<lab>', 'the lab number', parseLab)
    .option('--seeds <file>', 'secret seeds, which add runs to the public ones')
    .option(...UNCAPPED)
    .option('--out <folder>', 'output directory', 'autograder')
    .action(autograder);
  program
    .command('gradescope', { hidden: true })
    .argument('<lab>', 'the lab number', parseLab)
    .argument('<folder>')
    .argument('<results.json>')
    .option('--seeds <file>')
    .option(...UNCAPPED)
    .action(async (lab, folder, resultsFile, options) => {
      const { gradescope } = await import('./gradescope.node.js');
      await gradescope(labs, lab, folder, resultsFile, options);
    });
  return program;
}

/** Call it before parsing: npm leaves a flag's value among the arguments, where it would look like a command. */
export function rejectSwallowedLabFlags(program: Command, args: readonly string[], labs: readonly Lab[]): void {
  const { commands } = program;
  const isCommand = (word: string): boolean => commands.some((command) => command.name() === word);
  const words = args.slice(0, 2).filter((word, at) => isCommand(word) || (at === 0 && isLabName(labs, word)));
  const flags = commands.flatMap(({ options }) => options.flatMap(({ long }) => long ?? []));
  rejectSwallowedFlags(program, ['lab', ...words].join(' '), flags);
}

async function rejectSwallowedServerFlags(command: Command, words: string): Promise<void> {
  // Imported lazily: it loads the server's settings.
  const { propertyFlags } = await import('#commands/server/property-flags.js');
  rejectSwallowedFlags(command, `lab ${words}`, propertyFlags());
}

/**
 * Reorders arguments for the parser: `11 hint` becomes `hint 11`, and `11` becomes `run 11`.
 * @param recentLab for `debug` and `view`, which an editor starts without a lab number
 */
export function normalizeArgs(
  args: readonly string[],
  labs: readonly Lab[],
  cwdLab: Lab | null,
  recentLab = cwdLab,
): string[] {
  const [first, second, ...rest] = args;
  if (!GLOBAL_COMMANDS.has(first ?? '')) rejectPath(args.slice(0, 2), labs);
  const omitsLab = (first === 'debug' || first === 'view') && (second === undefined || second.startsWith('-'));
  if (omitsLab && recentLab !== null) return [first, recentLab.number, ...args.slice(1)];
  if (first === undefined || (first.startsWith('-') && first !== '--help' && first !== '-h')) {
    return cwdLab === null ? ['list', ...args] : ['run', cwdLab.number, ...args];
  }
  if (!isLabName(labs, first)) return [...args];
  findLab(labs, first);
  if (second === undefined || second.startsWith('-')) return ['run', first, ...args.slice(1)];
  return [second, first, ...rest];
}

/** @throws {LabError} with the command that was meant, if a path stands for a lab's number or a command */
function rejectPath(words: readonly string[], labs: readonly Lab[]): void {
  const path = words.find((word) => /[/\\]|\.ts$/.test(word));
  if (path === undefined) return;
  // The file's name comes before the folder's, because lab 7's file is in chapter 12.
  const byFile = labs.find(({ manifest }) => path.includes(manifest.file));
  const lab = byFile ?? labs.find(({ folder }) => path.includes(folder));
  if (lab === undefined) throw new LabError("Give a lab's number instead of a path. To list the labs: npm run lab");
  const command = [
    Number(lab.number),
    ...words.filter((word) => /^[a-z]+$/.test(word) && !namesOf(lab).includes(word)),
  ];
  throw new LabError(`Give the lab's number instead of a path:\n\n    npm run lab ${command.join(' ')}`);
}

/** Whether an argument looks like a lab name. The lab may not exist. */
const isLabName = (labs: readonly Lab[], arg: string): boolean =>
  /^\d+$/.test(arg) || labs.some((lab) => namesOf(lab).includes(arg));

/** The lab in whose directory npm was run. */
export function initialCwdLab(labs: readonly Lab[]): Lab | null {
  const cwd = process.env.INIT_CWD;
  if (cwd === undefined) return null;
  return (
    labs.find(({ folder }) =>
      [join(projectRoot, 'labs', folder), join(projectRoot, 'chapters', folder)].some((path) => cwd.startsWith(path)),
    ) ?? null
  );
}

const parseCheckIds = (text: string): string[] => text.split(',').map(parseCheckId);

function parseCheckId(id: string): string {
  if (/^[usbcemt]\d+$/.test(id)) return id;
  throw new InvalidArgumentError(`"${id}" is not a check ID. Use the IDs in the report, such as u3, s1 or b2.`);
}

function parseSeed(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new InvalidArgumentError('The seed must be a whole number.');
}
