/** Starts an ensemble of Zoowalk or Apache servers. */
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { createScratchDir } from '../scratch-dir.node.js';
import type { BenchServer } from './bench-server.node.js';
import { type Competitor, isApache, nameOf, programOf, transportOf } from './competitors.node.js';
import type { TlsSetup } from './tls.node.js';
import type { Role, Topology } from './topology.js';

export type EnsembleKind = Exclude<Competitor, 'echo' | 'ceiling'>;

/** Smaller than a standalone server's heap, so that all members fit in memory. */
const APACHE_HEAP_MB = 2048;
/** The limit for all members combined. */
const APACHE_TOTAL_HEAP_MB = 8192;
export const ENSEMBLE_TIMING = { tickTimeMs: 2000, syncLimit: 5 } as const;
const CONFIG = {
  standaloneEnabled: 'false',
  tickTime: String(ENSEMBLE_TIMING.tickTimeMs),
  initLimit: '10',
  syncLimit: String(ENSEMBLE_TIMING.syncLimit),
  maxClientCnxns: '0',
};

/** @throws {Error} (as a rejection) if the ensemble is not serving within a minute; the message includes the logs */
export async function startEnsemble(kind: EnsembleKind, topology: Topology, tls?: TlsSetup): Promise<BenchServer> {
  const startMs = performance.now();
  const ensemble = await planEnsemble(topology, tls?.config);
  await startMembers(kind, ensemble);
  const startUpMs = performance.now() - startMs;
  const members = [...ensemble.members.values()].map(({ id, clientPort }) => ({
    pid: ensemble.pidOf(id),
    port: clientPort,
  }));
  const stop = (): Promise<void> => ensemble[Symbol.asyncDispose]();
  return {
    kind: nameOf(kind),
    members,
    dataDir: null,
    caCert: tls?.caCert,
    startUpMs,
    portOf: (role) => portOf(ensemble, role),
    lastOutput: () => ensemble.logText().split('\n').slice(-10).join('\n'),
    stop,
  };
}

/** @throws {Error} (as a rejection) if no member has this role */
async function portOf(ensemble: EnsembleUnderTest, role: Role): Promise<number> {
  await ensemble.waitUntilServing();
  for (const { id, clientPort } of ensemble.members.values()) {
    if ((await ensemble.modeOf(id)) === role) return clientPort;
  }
  throw new Error(`no member of the ensemble reports "Mode: ${role}"\n${ensemble.logText()}`);
}

/** Returns the members of an ensemble, none of which is running yet. */
export function planEnsemble(
  { voters, observers }: Topology,
  config: Readonly<Record<string, string>> = {},
): Promise<EnsembleUnderTest> {
  const ids = Array.from({ length: voters + observers }, (_, index) => index + 1);
  return EnsembleUnderTest.plan(
    ids.slice(0, voters),
    ids.slice(voters),
    { ...CONFIG, ...config },
    [],
    createScratchDir('ensemble'),
  );
}

/** @returns the leader's ID, once all members are serving */
export async function startMembers(kind: EnsembleKind, ensemble: EnsembleUnderTest): Promise<number> {
  const ids = [...ensemble.members.keys()];
  const heapMb = Math.min(APACHE_HEAP_MB, Math.floor(APACHE_TOTAL_HEAP_MB / ids.length));
  const apache = { heapMb, javaOptions: [], logLevel: 'error' } as const;
  const { nodePath, bundle } = programOf(kind);
  // Log messages differ between revisions, so any output counts as a start.
  const zoowalk = { nodePath, program: [bundle], startedPattern: /\S/ };
  await Promise.all(
    ids.map((id) =>
      isApache(kind)
        ? ensemble.startApache(id, { ...apache, properties: transportOf(kind) })
        : ensemble.startZoowalk(id, zoowalk),
    ),
  );
  return ensemble.waitUntilServing();
}
