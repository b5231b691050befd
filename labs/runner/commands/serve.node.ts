/** `npm run lab 11 serve`: runs a real server or an ensemble with the learner's file, for any ZooKeeper client. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeConfigFile, parseConfigFile } from '#07-standalone-startup/config/config-entries.js';
import type { Properties } from '#commands/server/property-option.node.js';
import { buildServer } from '../finale/build-server.node.js';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, projectWorkspace, readText } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import { displayPath, ensureLearnerFile } from '../workspace/learner-file.node.js';
import { hasDemo } from './picture.node.js';
import { callerDir, runNode } from './run-node.node.js';
import { SERVE_PLANS } from './serve-plans.js';

export interface ServeFlags {
  readonly with?: readonly Lab[];
  readonly D?: Properties;
  readonly port?: string;
  readonly logFormat?: string;
  readonly listKeys?: boolean;
  readonly test?: boolean;
}

export async function serve(lab: Lab, configFile: string | undefined, flags: ServeFlags): Promise<void> {
  if (!(lab.number in SERVE_PLANS)) throw new LabError(explainNoServer(lab));
  const wanted = [...new Set([lab, ...(flags.with ?? [])])];
  const labs = wanted.filter(({ number }) => number in SERVE_PLANS);
  const args = serverArgs(labs, configFile, flags);
  for (const each of wanted) printWrapped(labs.includes(each) ? describeLearnerFile(each) : explainNoServer(each));
  for (const each of labs) await requireCompiles(each, labs);
  using server = await buildServer(projectWorkspace, labs);
  await runNode([...server.program, ...args]);
}

/** The arguments of the `zoowalk` command that runs the files of all these labs. */
export function serverArgs(labs: readonly Lab[], configFile: string | undefined, flags: ServeFlags): string[] {
  if (flags.listKeys) return ['server', '--list-keys'];
  const plans = labs.map(({ number }) => SERVE_PLANS[number]);
  const defaults: Properties = Object.assign({}, ...plans.map((plan) => plan?.config));
  const given: Properties = { ...flags.D, ...(flags.port && { clientPort: flags.port }) };
  const test = flags.test ? ['--test'] : [];
  const isEnsemble = plans.some((plan) => plan?.isEnsemble);
  const config: Properties = { ...(isEnsemble && configFile !== undefined && readConfig(configFile)), ...given };
  // A configuration that lists the members describes one of them, and the learner starts the others.
  if (!isEnsemble || Object.keys(config).some((key) => /^(server\.|dynamicConfigFile$)/.test(key))) {
    const source = configFile === undefined ? toOptions({ ...defaults, ...given }) : [...toOptions(given), configFile];
    return ['server', ...source, ...(flags.logFormat ? ['--log-format', flags.logFormat] : []), ...test];
  }
  const { clientPort, dataDir, ...keys } = { ...defaults, ...config };
  // The observer gets the first port, to which a client connects by default.
  const members = plans.some((plan) => plan?.hasObserver) ? ['4', '--observers', '1'] : ['3'];
  const port = clientPort === undefined ? [] : ['--port', clientPort];
  const data = ['--data', dataDir ?? `zoowalk-lab-${labs.map(({ number }) => number).join('-')}`];
  return ['ensemble', ...members, ...port, ...data, ...toOptions(keys), ...test];
}

const toOptions = (keys: Properties): string[] => Object.entries(keys).map(([key, value]) => `-D${key}=${value}`);

/** @throws {LabError} */
function readConfig(name: string): Properties {
  try {
    const entries = parseConfigFile({ name, text: decodeConfigFile(readFileSync(resolve(callerDir(), name))) });
    return Object.fromEntries([...entries].map(([key, { value }]) => [key, value]));
  } catch (error) {
    throw new LabError(`Cannot read ${name}: ${(error as Error).message}`);
  }
}

export function explainNoServer(lab: Lab): string {
  const number = Number(lab.number);
  const advice = lab.manifest.isClientSide
    ? `it is client code. To run it against a real server: npm run lab ${number} ${hasDemo(lab) ? 'picture' : 'bench'}`
    : `ZooKeeper does not use its protocol. To run it in the simulator: npm run lab ${number}`;
  return `No server runs the file of lab ${number}, because ${advice}`;
}

function describeLearnerFile(lab: Lab): string {
  ensureLearnerFile(projectWorkspace, lab);
  const path = projectWorkspace.learnerFile(lab);
  const unwritten = unwrittenGaps(readText(path));
  return [
    `Using your ${displayPath(projectWorkspace, path)} instead of ${displayPath(projectWorkspace, projectWorkspace.referenceFile(lab))}.`,
    SERVE_PLANS[lab.number]?.note ?? [],
    unwritten.length > 0
      ? `Not written yet: ${unwritten.join(', ')}. A server fails when it reaches such a gap, and its log names the line.`
      : [],
  ]
    .flat()
    .join('\n');
}

/** @throws {LabError} if the file does not compile, which Node would report less helpfully */
async function requireCompiles(lab: Lab, labs: readonly Lab[]): Promise<void> {
  // Imported lazily: the compiler takes a second to load.
  const { checkTypes } = await import('../grading/types-layer.node.js');
  const obstacle = checkTypes(
    projectWorkspace,
    lab,
    labs.map(({ condition }) => condition),
  );
  if (obstacle !== null) throw new LabError([`${obstacle.title}.`, '', ...obstacle.details].join('\n'));
}

function printWrapped(text: string): void {
  process.stdout.write(`${wrap(text, terminalTheme().terminal.width, false).join('\n')}\n`);
}
