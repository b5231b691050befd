import { expect, test } from 'vitest';
import { planSteps } from '../page/plan.js';
import {
  createCommand,
  findUsageError,
  type Options,
  pageOverrides,
  selectedCases,
  selectedNames,
} from './options.node.js';

/** @returns the usage error, or null */
function check(commandLine: string): string | null {
  const command = createCommand()
    .exitOverride()
    .configureOutput({ writeErr() {} });
  try {
    command.parse(commandLine.split(' '), { from: 'user' });
    if (command.args.includes('page')) pageOverrides(command);
  } catch (error) {
    return (error as Error).message;
  }
  const options = command.opts<Options>();
  return findUsageError(selectedNames(command.args, options), options);
}

test.each([
  'get --vs apache,HEAD~1 --node node',
  '--rate 1000',
  'failover --fault one-way',
  'restart --nodes 1000',
  'set fanout --only ceiling --watchers 5,50',
  'restart --vs ceiling',
  'get:10:16 set:1:1:follower --members 3',
  'get:10:1000 --rate 1000',
])('accepts %s', (commandLine) => expect(check(commandLine)).toBeNull());

test.each([
  ['nonsense', 'unknown benchmark'],
  ['restart:1:1', 'unknown benchmark'],
  ['set:1', 'expected sessions:outstanding'],
  ['set:1:1:leader', 'no member is a leader'],
  ['get --vs apache,', 'Expected apache, netty, ceiling or git revisions'],
  ['get --only apache --node node', 'cannot be used with'],
  ['get --fault one-way', 'applies only to failover'],
  ['restart --only echo', 'stores nothing'],
  ['restart --only ceiling', 'runs only the workloads'],
  ['set --only ceiling --members 3', 'standalone'],
  ['fanout --watchers 10,', 'Expected an integer'],
  ['page get', 'cannot be combined'],
  ['page --vs HEAD', '--vs does not apply to page'],
  ['get --resume', 'applies only to page'],
  ['churn --rate 100', 'does not apply to churn'],
  ['delete --rate 100', 'does not apply to delete'],
  ['restart --rate 100', 'does not apply to restart'],
  ['get --rate 5', 'use fewer sessions'],
])('rejects %s', (commandLine, message) => expect(check(commandLine)).toContain(message));

test('a workload that names its own load ignores --load', () => {
  const options = createCommand().parse(['--load', '2:3'], { from: 'user' }).opts<Options>();
  expect(selectedCases(['get', 'startup', 'set:1:4:leader'], options)).toEqual([
    { workload: 'get', load: { sessions: 2, outstanding: 3 } },
    { workload: 'set', load: { sessions: 1, outstanding: 4 }, role: 'leader' },
  ]);
});

test.each(planSteps())('accepts the step %s', (step) => expect(check(step.replace(' -- ', ' '))).toBeNull());

test('only the options on the command line scale the plan of page', () => {
  const command = createCommand().parse('page --save --rounds 2 --warm-up 0 --nodes 5000'.split(' '), { from: 'user' });
  const steps = planSteps(pageOverrides(command));
  expect(steps).toContain('restart -- --vs apache --nodes 5000 --rounds 2');
  expect(steps.find((step) => step.startsWith('set:'))).toMatch(
    /--rounds 2 --seconds 1 --warm-up 0 --first-warm-up 1$/,
  );
});
