/** Runs a real ensemble with the reference as the learner's file. */
import { expect, test } from 'vitest';
import { RealEnsemble } from './real-ensemble.node.js';

test("the diagram shows client requests and the traffic between the learner's server and its leader", async () => {
  await using zoo = await RealEnsemble.plan({ learnerId: 1 });
  zoo.section('Your server and one other start');
  expect(await zoo.start(1, 2)).toBe(2);
  expect(await zoo.request(1, 'create /a', (client) => client.create('/a'))).toBe('/a');
  await zoo.start(3);
  await zoo.kill(2);
  expect(await zoo.waitForLeader()).toBe(3);
  const drawn = zoo.lines().map((line) => line.slice(12));
  const messages = [
    'ACKEPOCH',
    'REQUEST create ',
    'PROPOSAL 0x100000002 create /a',
    'ACK 0x100000002',
    'COMMIT 0x100000002',
  ];
  const positions = ['Your server and one other start', ...messages, 'replies: /a', 'is killed'].map((text) =>
    drawn.findIndex((line) => line.includes(text)),
  );
  expect(positions).toEqual(positions.filter((place) => place >= 0).sort((one, other) => one - other));
  expect(drawn.join('\n')).not.toContain('PING');
});
