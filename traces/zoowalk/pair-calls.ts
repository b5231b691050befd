/**
 * Picks the call in Zoowalk that corresponds to each step. The steps are in Apache's order, from which Zoowalk may
 * deviate, so a step gets the next matching call in its process if there is one, and otherwise the closest earlier one.
 */
import type { ZoowalkObservation } from '../recording.js';
import { describeMiss, labelValues, listMisses } from '../run/readings.js';
import type { Step, ZoowalkProbe } from '../tour.js';
import { hasValuesOf, stepNumber } from '../trace.js';
import type { Call } from './probe.node.js';

/** @throws {Error} if a step has no matching call */
export function pairCalls(steps: readonly Step[], calls: readonly Call[]): (ZoowalkObservation | null)[] {
  const positions = new Map<string, number>();
  const failures: string[] = [];
  const observations = steps.map(({ on, ours }, step) => {
    if (ours === null) return null;
    const matches = calls.flatMap((call, position) => {
      const values = call.step === step && call.on === on ? labelValues(labelsOf(ours), call.values) : null;
      return values && hasValuesOf(ours, values) ? { position, stack: call.stack, values } : [];
    });
    const match = matches.find(({ position }) => position > (positions.get(on) ?? -1)) ?? matches.at(-1);
    if (match === undefined) {
      failures.push(describeFailure(steps, step, ours, calls));
      return null;
    }
    positions.set(on, match.position);
    return { stack: match.stack, values: match.values };
  });
  if (failures.length > 0) throw new Error(failures.join('\n'));
  return observations;
}

const labelsOf = ({ show = {} }: ZoowalkProbe): string[] => Object.keys(show);

function describeFailure(steps: readonly Step[], step: number, probe: ZoowalkProbe, calls: readonly Call[]): string {
  const misses = calls
    .filter((call) => call.step === step)
    .map((call) => describeMiss(call.on, labelsOf(probe), call.values, null));
  const place = `${probe.at} on ${steps[step]?.on}`;
  return [`Zoowalk did not reach step ${stepNumber(steps, step)}: ${place}.`, ...listMisses(misses)].join('\n');
}
