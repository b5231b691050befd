/** What the bug scenarios share. Each runs the same script on deliberately broken servers or on the real ones. */
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import { ENSEMBLE_DEFECTS } from '#simulator/cluster/ensemble/ensemble-defects.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

/** @param report part of the `apache` field of an entry in `ENSEMBLE_DEFECTS` */
export function bugChoice(report: string): Pick<EnsembleScenario, 'choices' | 'roles'> {
  const defect = ENSEMBLE_DEFECTS.find(({ apache }) => apache?.includes(report));
  if (defect === undefined) throw new Error(`no defect reproduces ${report}`);
  return {
    choices: { servers: ['with the bug', 'fixed'] },
    roles: (choice) => (choice('servers') === 'fixed' ? createServerRoles : defect.roles),
  };
}

/** Lets the run record a frame, so that the reader sees a result before the fault that follows it. */
export const NEXT_FRAME_MS = 0;

/** Between a crash and the restart, so that the reader sees the servers while they are down. */
export const DOWNTIME_MS = 100;
