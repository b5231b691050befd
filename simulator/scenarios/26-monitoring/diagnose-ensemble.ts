/** A scenario with four ensembles, whose faults the reader diagnoses from the servers' latency metrics. */

import { metrics } from '#26-monitoring/metrics.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { diagnoseEnsembleStory } from '#simulator/scenarios/26-monitoring/diagnose-ensemble-story.js';

/** The number of writes per client. */
const WRITES = 3;
const REPORTED_METRICS = [/^max_updatelatency$/, /^max_\d_ack_latency$/, /^max_fsynctime$/];

function slowDisk(zoo: SimulatedEnsemble): void {
  zoo.member(1).machine.disk.faults.syncMs = [30, 90];
}

const CASES: Readonly<
  Record<string, { readonly injectFault: (zoo: SimulatedEnsemble) => void; readonly diagnosis: string }>
> = {
  A: { injectFault: slowDisk, diagnosis: 'zoo1 has a slow disk, but the other two form a quorum without it' },
  B: {
    injectFault({ simulation: { network } }) {
      for (const other of ['zoo2', 'zoo3']) {
        network.setLatency('zoo1', other, [25, 35]);
        network.setLatency(other, 'zoo1', [25, 35]);
      }
    },
    diagnosis: 'zoo1 has high network latency, which only its own clients notice',
  },
  C: {
    injectFault(zoo) {
      slowDisk(zoo);
      zoo.member(2).crash();
    },
    diagnosis: 'zoo2 is down, so every write waits for the slow disk of zoo1',
  },
  D: { injectFault: () => {}, diagnosis: 'nothing is wrong' },
};

export const diagnoseEnsemble: EnsembleStory = {
  title: 'Diagnosing an ensemble from its metrics',
  description:
    'w1 writes through zoo1, then w2 writes through zoo3, the leader. At the end, each server reports its maximum latencies in milliseconds. Choose a case and find the fault.',
  clients: { w1: 1, w2: 3 },
  choices: { case: Object.keys(CASES) },
  story: diagnoseEnsembleStory,
  async run({ zoo, choice, client, wait, narrate }) {
    const selected = CASES[choice('case')];
    selected?.injectFault(zoo);
    for (let write = 1; write <= WRITES; write++) {
      for (const name of ['w1', 'w2']) {
        await client(name).getData('/payout');
        await client(name).setData('/payout', `batch=${7 + write}`);
      }
    }
    // A slow disk that the quorum did not wait for is still in its fsync.
    await wait(200);
    for (const pattern of REPORTED_METRICS) {
      for (const { machine, peer } of zoo.members) {
        const reported = peer?.server ? metrics(peer.server).filter(([name]) => pattern.test(name)) : [];
        if (reported.length > 0) narrate(machine.name, reported.map((metric) => metric.join(' ')).join(', '));
      }
      // Each metric gets a frame of its own.
      await wait(0);
    }
    return selected?.diagnosis ?? '';
  },
};
