/** Describes the state of an ensemble at the end of a scenario. */
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

/** The data of `/payout` on the running servers: `zoo1 has batch=7, but zoo2 and zoo3 have batch=8`. */
export function describeReplicas({ members }: SimulatedEnsemble): string {
  const serversByData = new Map<string, string[]>();
  for (const { machine, peer } of members) {
    if (peer === null) continue;
    const data = String(peer.database.tree.get('/payout')?.data);
    serversByData.set(data, [...(serversByData.get(data) ?? []), machine.name]);
  }
  return [...serversByData].map(([data, names]) => `${formatSubject(names)} ${data}`).join(', but ');
}

function formatSubject(names: readonly string[]): string {
  return names.length === 1 ? `${names[0]} has` : `${names.slice(0, -1).join(', ')} and ${names.at(-1)} have`;
}
