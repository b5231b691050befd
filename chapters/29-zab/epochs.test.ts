import { describe, expect, test } from 'vitest';
import { InvariantViolation } from '#00-introduction/invariant.js';
import { zxid } from '#06-network-protocol/ids.js';
import { EpochFileError } from '#20-data-files/epoch-file.js';
import { loadEpochs } from '#29-zab/member/load-epochs.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { interceptDisk } from '#tests/fixtures/intercepted-disk.js';
import { proves } from '#tests/harness/proves.js';

const DIRECTORY = '/data/version-2';

function machineWith(files: Record<string, string>, seed = 1): SimulatedMachine {
  const machine = new Simulation({ seed }).machine('server');
  const { disk } = machine.world;
  disk.makeDirectories(DIRECTORY);
  for (const [name, text] of Object.entries(files)) {
    const file = disk.open(`${DIRECTORY}/${name}`, 'create');
    file.writeNow(Buffer.from(text, 'latin1'), 0);
    file.syncNow();
    file.close();
  }
  for (const folder of ['/', '/data', DIRECTORY]) disk.syncDirectory(folder);
  return machine;
}

const load = (machine: SimulatedMachine, lastZxid: bigint) => loadEpochs(machine.world, DIRECTORY, zxid(lastZxid));
const text = (machine: SimulatedMachine, name: string) =>
  machine.world.disk.readFile(`${DIRECTORY}/${name}`).toString();

describe('the current and accepted epochs', () => {
  test('are loaded from two files', () => {
    const epochs = load(machineWith({ currentEpoch: '4', acceptedEpoch: '6\n' }), 0x4_0000_0001n);
    expect([epochs.current, epochs.accepted]).toEqual([4n, 6n]);
    proves('ZB-01');
  });

  test('default to the epoch of the last zxid if the files are missing', () => {
    const machine = machineWith({});
    const epochs = load(machine, 0x7_0000_0003n);
    expect([epochs.current, epochs.accepted]).toEqual([7n, 7n]);
    expect([text(machine, 'currentEpoch'), text(machine, 'acceptedEpoch')]).toEqual(['7', '7']);
    expect(load(machineWith({}), 0n).current).toBe(0n);
    proves('ZB-01', 'FI-1');
  });

  test('are stored as plain decimal numbers', () => {
    const machine = machineWith({ currentEpoch: '4', acceptedEpoch: '4' });
    const epochs = load(machine, 0n);
    epochs.setAccepted(12n);
    epochs.setCurrent(12n);
    expect([text(machine, 'currentEpoch'), text(machine, 'acceptedEpoch')]).toEqual(['12', '12']);
    expect(machine.world.disk.list(DIRECTORY)).toEqual(['acceptedEpoch', 'currentEpoch']);
    proves('ZB-01', 'FI-1', 'FI-3');
  });

  test.each<[Record<string, string>, bigint, string]>([
    [{ currentEpoch: '4', acceptedEpoch: '6' }, 0x5_0000_0001n, 'currentEpoch is 4, but the last zxid, 0x500000001'],
    [
      { currentEpoch: '4', acceptedEpoch: '3' },
      0n,
      'acceptedEpoch is 3, but must not be less than currentEpoch, which is 4',
    ],
    [{ currentEpoch: '4' }, 0x3_0000_0001n, 'acceptedEpoch is 3, but must not be less'],
    [{ currentEpoch: '' }, 0n, `${DIRECTORY}/currentEpoch: "" is not a valid epoch`],
    [{ currentEpoch: '-1' }, 0n, '"-1" is not a valid epoch'],
    [{ currentEpoch: '4', acceptedEpoch: 'abc' }, 0n, `${DIRECTORY}/acceptedEpoch: "abc" is not a valid epoch`],
    [{ currentEpoch: '4', acceptedEpoch: '4', 'currentEpoch.tmp': '4' }, 0x5_0000_0001n, 'currentEpoch is 4, but'],
  ])('%j with the last zxid %s is rejected', (files, lastZxid, message) => {
    expect(() => load(machineWith(files), lastZxid)).toThrow(EpochFileError);
    expect(() => load(machineWith(files), lastZxid)).toThrow(message);
    proves('ZB-01');
  });

  test('are taken from currentEpoch.tmp only if the log is ahead of currentEpoch', () => {
    const files = { currentEpoch: '4', acceptedEpoch: '5', 'currentEpoch.tmp': '5' };
    const machine = machineWith(files);
    expect(load(machine, 0x5_0000_0001n).current).toBe(5n);
    expect(text(machine, 'currentEpoch')).toBe('5');
    expect(load(machineWith(files), 0x4_0000_0001n).current).toBe(4n);
    proves('ZB-01');
  });

  test('never decrease, and the current epoch never exceeds the accepted one', () => {
    const epochs = load(machineWith({ currentEpoch: '4', acceptedEpoch: '5' }), 0n);
    expect(() => epochs.setCurrent(6n)).toThrow(InvariantViolation);
    expect(() => epochs.setCurrent(3n)).toThrow(InvariantViolation);
    expect(() => epochs.setAccepted(4n)).toThrow(InvariantViolation);
    expect([epochs.current, epochs.accepted]).toEqual([4n, 5n]);
  });
});

test('after a power loss the epoch is the old or the new one, and the new one if setCurrent returned', () => {
  const left = new Set<string>();
  for (let seed = 1; seed <= 60; seed++) {
    const machine = machineWith({ currentEpoch: '4', acceptedEpoch: '9' }, seed);
    let callsLeft = Number.POSITIVE_INFINITY;
    const disk = interceptDisk(machine.world.disk, () => {
      if (callsLeft-- <= 0) throw new Error('power loss');
    });
    const epochs = loadEpochs({ disk, log: machine.world.log }, DIRECTORY, zxid(0n));
    callsLeft = seed % 7;
    let isDone = false;
    try {
      epochs.setCurrent(8n);
      isDone = true;
    } catch {
      // The process stops here.
    }
    expect(isDone).toBe(seed % 7 === 6);
    machine.crash();
    machine.restart();
    const { current } = load(machine, 0n);
    if (isDone) expect(current).toBe(8n);
    left.add(`${isDone ? 'done' : 'not done'}: ${current}`);
  }
  expect([...left].sort()).toEqual(['done: 8', 'not done: 4', 'not done: 8']);
});

test('a power loss never leaves the log ahead of the current epoch', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const machine = machineWith({ currentEpoch: '4', acceptedEpoch: '5' }, seed);
    const epochs = load(machine, 0x4_0000_0001n);
    epochs.prepareCurrent(5n);
    // From here on, the log may contain transactions of epoch 5.
    machine.disk.faults.failSyncs = 1;
    expect(() => epochs.setCurrent(5n)).toThrow('EIO');
    machine.crash();
    machine.restart();
    expect(load(machine, 0x5_0000_0001n).current).toBe(5n);
  }
});
