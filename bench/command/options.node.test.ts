import { expect, test } from 'vitest';
import { createCommand, findUsageError, type Options, selectedNames } from './options.node.js';

/** @returns the usage error, or null */
function check(commandLine: string): string | null {
  const command = createCommand()
    .exitOverride()
    .configureOutput({ writeErr() {} });
  try {
    command.parse(commandLine.split(' '), { from: 'user' });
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
])('accepts %s', (commandLine) => expect(check(commandLine)).toBeNull());

test.each([
  ['nonsense', 'unknown benchmark'],
  ['get --vs apache,', 'Expected apache, ceiling or git revisions'],
  ['get --only apache --node node', 'cannot be used with'],
  ['get --fault one-way', 'applies only to failover'],
  ['restart --only echo', 'stores nothing'],
  ['restart --only ceiling', 'runs only the workloads'],
  ['set --only ceiling --members 3', 'standalone'],
  ['fanout --watchers 10,', 'Expected an integer'],
  ['churn --rate 100', 'does not apply to churn'],
  ['delete --rate 100', 'does not apply to delete'],
  ['restart --rate 100', 'does not apply to restart'],
  ['get --rate 5', 'use fewer sessions'],
])('rejects %s', (commandLine, message) => expect(check(commandLine)).toContain(message));
