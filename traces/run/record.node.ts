/** Runs a scenario on both implementations, one after the other, and pairs their steps. */
import { artifactVersion } from '#tests/peers/jars.node.js';
import { type TraceOptions, traceApache } from '../apache/trace-apache.node.js';
import type { Versions } from '../java-frame.js';
import type { Recording } from '../recording.js';
import type { Scenario } from '../scenario.js';
import { probesOf } from '../trace.js';
import { traceZoowalk } from '../zoowalk/trace-zoowalk.node.js';

export async function recordScenario(
  scenario: Scenario,
  options: TraceOptions,
  onProgress: (activity: string) => void = () => {},
): Promise<Recording> {
  const versions = installedVersions();
  onProgress('Tracing Zoowalk');
  const ours = await traceZoowalk(scenario, options.timeoutMs);
  onProgress(`Tracing Apache ZooKeeper ${versions.ZooKeeper}`);
  const apache = await traceApache(scenario, options);
  const steps = scenario.steps.map((step, index) => ({
    on: step.on,
    probes: probesOf(step),
    apache: apache[index] ?? null,
    ours: ours[index] ?? null,
  }));
  return { versions, steps };
}

export function installedVersions(): Versions {
  const [zooKeeper, curator] = ['zookeeper', 'curator-recipes'].map((artifact) => artifactVersion(artifact));
  return { ...(zooKeeper && { ZooKeeper: zooKeeper }), ...(curator && { Curator: curator }) };
}
