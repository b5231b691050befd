/** Three processes that are one ZooKeeper, with the reference in the learner's place. */
import { expect, test } from 'vitest';
import { RealEnsemble } from './real-ensemble.node.js';

test('what your server and its leader say to each other is drawn, and what is asked of them', async () => {
  await using zoo = await RealEnsemble.plan({ learnerId: 1 });
  zoo.section('Yours and another one start');
  expect(await zoo.start(1, 2)).toBe(2);
  expect(await zoo.request(1, 'create /a', (client) => client.create('/a'))).toBe('/a');
  await zoo.start(3);
  await zoo.kill(2);
  expect(await zoo.waitForLeader()).toBe(3);
  const drawn = zoo.lines().map((line) => line.slice(12));
  const told = [
    'ACKEPOCH',
    'REQUEST create ',
    'PROPOSAL 0x100000002 create /a',
    'ACK 0x100000002',
    'COMMIT 0x100000002',
  ];
  const places = ['Yours and another one start', ...told, 'answers: /a', 'is killed'].map((text) =>
    drawn.findIndex((line) => line.includes(text)),
  );
  expect(places).toEqual(places.filter((place) => place >= 0).sort((one, other) => one - other));
  expect(drawn.join('\n')).not.toContain('PING');
});
