/** Runs a sequence of operator actions on a new ensemble, up to the first failure. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Backups } from '#tests/operations/backups.node.js';
import { checkTrees } from '#tests/operations/check-trees.node.js';
import { Deployment, type Program } from '#tests/operations/deployment.node.js';
import { formatSteps, SequenceError, type Step, type StepName } from '#tests/operations/steps.js';
import { keepNeeded, keepNewest, purge, requestSnapshot, shell } from '#tests/operations/tools.node.js';
import type { Outcome } from '#tests/operations/verdict.js';
import { Writer } from '#tests/operations/writer.node.js';

export interface RunOptions {
  readonly program: Program;
  /** The start of the path of the directory in which a failure is saved. */
  readonly outputPrefix: string;
  readonly onStep: (description: string) => void;
}

/** @throws {SequenceError} (as a rejection) if a step is impossible in the state that the earlier ones leave */
export async function runSequence(
  steps: readonly Step[],
  { program, outputPrefix, onStep }: RunOptions,
): Promise<Outcome> {
  await using deployment = await Deployment.plan(steps, program);
  const writer = new Writer(deployment);
  using backups = new Backups(deployment, writer);
  const actions = actionsOn(deployment, writer, backups);
  const checked: readonly Step[] = steps.at(-1)?.name === 'check' ? steps : [...steps, { name: 'check', argument: '' }];
  const timeline: string[] = [];
  let failure: Outcome['failure'] = null;
  for (const [index, step] of checked.entries()) {
    const during = `step ${index + 1}, ${formatSteps([step])}`;
    onStep(during);
    timeline.push(`${new Date().toISOString()} ${during}`);
    try {
      await actions[step.name](step.argument);
    } catch (error) {
      if (error instanceof SequenceError) throw new SequenceError(`Cannot run ${during}: ${error.message}.`);
      const { message, stack = '' } = error as Error;
      const savedIn = await save(deployment, backups, [...timeline, stack], outputPrefix);
      failure = { index, message: `${during}: ${message}`, savedIn };
      break;
    }
  }
  return { acknowledgedWrites: writer.acknowledgedWrites, refusedRestores: backups.refusedRestores, failure };
}

type Action = (argument: string) => unknown;

/** Checks and restores never run under load: a check needs a tree that stands still, and clients are blocked during a restore. */
function actionsOn(deployment: Deployment, writer: Writer, backups: Backups): Record<StepName, Action> {
  let isLoadOn = false;
  const underLoad =
    (action: Action): Action =>
    (argument) =>
      isLoadOn ? writer.writeDuring(async () => void (await action(argument))) : action(argument);
  const onAll =
    (action: (ids: number[]) => unknown): Action =>
    async (argument) =>
      action(argument === 'leader' ? [await deployment.waitForLeader()] : argument.split(',').map(Number));
  const onEach = (action: (id: number) => unknown): Action => onAll((ids) => Promise.all(ids.map(action)));
  const alreadyPlanned = (): void => {};
  return {
    set: alreadyPlanned,
    'separate-logs': alreadyPlanned,
    'quorum-tls': alreadyPlanned,
    load: (state) => {
      isLoadOn = state === 'on';
    },
    write: (count) => writer.writeSmall(Number(count)),
    large: (count) => writer.writeLarge(Number(count), 'one znode'),
    grow: (count) => writer.writeLarge(Number(count), 'new znodes'),
    check: () => checkTrees(deployment, writer.expected),
    start: underLoad(onAll((ids) => deployment.start(ids))),
    stop: underLoad(onAll((ids) => deployment.stop(ids))),
    kill: underLoad(onAll((ids) => deployment.stop(ids, 'SIGKILL'))),
    restart: underLoad(onAll((ids) => deployment.restart(ids))),
    swap: onAll((ids) => deployment.swap(ids)),
    wipe: onAll((ids) => deployment.wipe(ids)),
    reset: () => backups.reset(),
    add: underLoad(() => deployment.addSpare()),
    remove: underLoad(() => deployment.removeSpare()),
    snapshot: underLoad(onEach((id) => requestSnapshot(deployment, id, false))),
    purge: underLoad(onEach((id) => purge(deployment, id))),
    'keep-newest': underLoad(onEach((id) => keepNewest(deployment, id))),
    'keep-needed': underLoad(onEach((id) => keepNeeded(deployment, id))),
    'backup-download': underLoad(onEach((id) => backups.download(id))),
    'backup-files': underLoad(onEach((id) => backups.copyLiveFiles(id))),
    'backup-newest': onEach((id) => backups.copyNewestSnapshot(id)),
    'restore-files': onAll((ids) => backups.restoreFiles(ids)),
    'restore-zero': onAll((ids) => backups.restoreAsSnapshotZero(ids)),
    'restore-each': () => backups.restoreByCommand('each'),
    'restore-leader': () => backups.restoreByCommand('leader'),
  };
}

/** @returns the directory that holds the timeline, the server logs, the data directories and the backups */
async function save(
  deployment: Deployment,
  backups: Backups,
  timeline: readonly string[],
  prefix: string,
): Promise<string> {
  await deployment.terminate(deployment.members, 'SIGKILL');
  mkdirSync(dirname(prefix), { recursive: true });
  const directory = mkdtempSync(prefix);
  writeFileSync(join(directory, 'steps.log'), `${timeline.join('\n')}\n`);
  for (const [id, log] of deployment.logs) writeFileSync(join(directory, `${id}.log`), log);
  await shell('cp -Rp "$@"', ...deployment.members.map((id) => deployment.dataDir(id)), directory);
  await shell('cp -Rp "$@"', backups.directory, join(directory, 'backups'));
  return directory;
}
