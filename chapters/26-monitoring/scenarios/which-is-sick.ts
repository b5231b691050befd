/** Four ensembles that a reader finds the trouble of, from what their servers measure. */

import { metrics } from '#26-monitoring/metrics.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

/** Of each client. */
const WRITES = 3;
const REPORTED_METRICS = /^max_(updatelatency|fsynctime|\d_ack_latency)$/;

function slowDisk(zoo: SimulatedEnsemble): void {
  zoo.member(1).machine.disk.faults.syncMs = [30, 90];
}

const CASES: Readonly<
  Record<string, { readonly injectFault: (zoo: SimulatedEnsemble) => void; readonly diagnosis: string }>
> = {
  A: { injectFault: slowDisk, diagnosis: 'the disk of zoo1 is slow, and nobody waits for it' },
  B: {
    injectFault({ simulation: { network } }) {
      for (const other of ['zoo2', 'zoo3']) {
        network.setLatency('zoo1', other, [25, 35]);
        network.setLatency(other, 'zoo1', [25, 35]);
      }
    },
    diagnosis: 'zoo1 is far away, and its clients wait for the line',
  },
  C: {
    injectFault(zoo) {
      slowDisk(zoo);
      zoo.member(2).crash();
    },
    diagnosis: 'zoo2 is away, and everybody waits for the slow disk of zoo1',
  },
  D: { injectFault: () => {}, diagnosis: 'nothing is wrong' },
};

export const whichIsSick: EnsembleScenario = {
  title: 'What ails it?',
  description:
    'w1 writes through zoo1, then w2 through zoo3, which leads. At the end the servers say the longest times that they have measured, in milliseconds. Choose a patient.',
  clients: { w1: 1, w2: 3 },
  choices: { patient: Object.keys(CASES) },
  async run({ zoo, choice, client, wait, narrate }) {
    const patient = CASES[choice('patient')];
    patient?.injectFault(zoo);
    for (let write = 1; write <= WRITES; write++) {
      for (const name of ['w1', 'w2']) {
        await client(name).getData('/payout');
        await client(name).setData('/payout', `batch=${7 + write}`);
      }
    }
    // A disk that nobody waits for has not finished yet.
    await wait(200);
    for (const { machine, peer } of zoo.members) {
      const reported = peer?.server ? metrics(peer.server).filter(([name]) => REPORTED_METRICS.test(name)) : [];
      if (reported.length > 0) narrate(machine.name, reported.map((metric) => metric.join(' ')).join(', '));
    }
    return patient?.diagnosis ?? '';
  },
};
