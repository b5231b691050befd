/** The capstone's demo: your Zab follows and leads two of Apache's servers (or ours, if it is not installed). */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const YOURS = 3;
const PATH = '/capstone';

await using zoo = await RealEnsemble.plan({ learnerId: YOURS });
console.log(`\nYour Zab joins ${zoo.nameOf(1)} and ${zoo.nameOf(2)} …`);

const write = (id: number, value: string): Promise<unknown> =>
  zoo.request(id, `set ${PATH} to ${value}`, (client) => client.setData(PATH, value));

async function expectValue(id: number, expected: string): Promise<void> {
  const value = await zoo.request(id, `sync, then get ${PATH}`, async (client) => {
    await client.sync(PATH);
    return String((await client.getData(PATH)).data);
  });
  if (value !== expected) throw new Error(`${zoo.nameOf(id)} has "${value}" instead of "${expected}"`);
}

try {
  zoo.section('Servers 1 and 2 start, and commit a write');
  const firstLeader = await zoo.start(1, 2);
  const other = firstLeader === 1 ? 2 : 1;
  await zoo.request(firstLeader, `create ${PATH}`, (client) => client.create(PATH, 'one'));
  zoo.section('Your server joins as a follower');
  await zoo.start(YOURS);
  await expectValue(YOURS, 'one');
  zoo.section(`Server ${other} is killed, so the next write needs your ACK`);
  await zoo.kill(other);
  await write(firstLeader, 'two');
  await expectValue(YOURS, 'two');
  zoo.section(`The leader is killed, and server ${other} restarts. Your history is the most recent, so you lead`);
  await zoo.kill(firstLeader);
  await zoo.start(other);
  await expectValue(other, 'two');
  await write(other, 'three');
  zoo.section('The former leader restarts, and follows your server');
  await zoo.start(firstLeader);
  await expectValue(firstLeader, 'three');
} finally {
  console.log(['', ...zoo.lines(), ''].join('\n'));
}
console.log('Your Zab has followed and led a quorum, and no write was lost.\n');
process.exit(0);
