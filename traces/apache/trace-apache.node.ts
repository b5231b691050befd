/** Runs a scenario on Apache ZooKeeper under the tracer. */
import { setTimeout as delay } from 'node:timers/promises';
import { deferred } from '#runtime/deferred.js';
import type { ApacheObservation } from '../recording.js';
import { RealStage } from '../run/real-stage.node.js';
import type { Scenario } from '../scenario.js';
import { apacheLauncher, type Debugger, type ServerOptionsOf, STALL_METHODS } from './launcher.node.js';
import { type Hit, pathsOf, StepMatcher } from './step-matcher.js';
import { Tracer } from './tracer.node.js';

export interface TraceOptions {
  /** The longest wait for one step or one command. */
  readonly timeoutMs: number;
  /** Delays threads at random, which exposes a step that follows the previous one only by luck. */
  readonly jitter?: boolean;
  readonly serverOptionsOf?: ServerOptionsOf;
}

const JITTER_MS = 300;
/** The other probes have the indexes of their steps. */
const STALL_PROBE = -1;

/**
 * @returns an observation for each step; null where Apache has none
 * @throws {Error} (as a rejection) if a step is not reached in its order and on its thread
 */
export async function traceApache(scenario: Scenario, options: TraceOptions): Promise<(ApacheObservation | null)[]> {
  const { steps } = scenario;
  const matcher = new StepMatcher(steps, (hit) => tracer.resume(hit));
  const stalls = new Map<string, Promise<void>>();
  const onHit = async (hit: Hit): Promise<void> => {
    if (hit.readings.some(({ probe }) => probe === STALL_PROBE)) await stalls.get(hit.on);
    matcher.onHit(hit);
  };
  const onDelayedHit = (hit: Hit): void => void delay(Math.random() ** 4 * JITTER_MS, hit).then(onHit);
  await using tracer = new Tracer(options.jitter ? onDelayedHit : onHit);
  const controls: Debugger = {
    agentOption: (process) => tracer.agentOption(process),
    pause: (process) => tracer.suspend(process),
    async stall(process, part) {
      const { promise, resolve } = deferred();
      stalls.set(process, promise);
      await tracer.addProbe(STALL_PROBE, { at: STALL_METHODS[part] }, []);
      return resolve;
    },
    async record() {
      for (const [index, step] of steps.entries())
        if (step.apache) await tracer.addProbe(index, step.apache, pathsOf(step));
    },
  };
  const launcher = apacheLauncher(scenario, controls, options.serverOptionsOf);
  await using stage = await RealStage.create(scenario, launcher, options.timeoutMs);
  try {
    await scenario.run(stage);
    await stage.until('all steps are done', () => Promise.race([tracer.failed, matcher.isComplete]));
  } catch (error) {
    if (matcher.isComplete) throw error;
    throw new Error(`${(error as Error).message.trimEnd()}\n${matcher.describeFailure()}`);
  }
  return matcher.observations;
}
