/**
 * Finds a scenario's steps, in order, among the breakpoints that Apache's threads hit.
 *
 * A thread stays suspended until its hit has been examined, so a cause is always seen before its effect. Steps that are
 * concurrent are put in order by `waits`. The result therefore depends on the causal order only, and never on timing.
 */
import type { ApacheObservation } from '../recording.js';
import { describeMiss, labelValues, listMisses, type RawValue } from '../run/readings.js';
import { threadNameOf } from '../threads.js';
import type { ApacheProbe, Step } from '../tour.js';
import { hasValuesOf, isThreadOf, stepNumber } from '../trace.js';

/** A thread has stopped at a breakpoint. */
export interface Hit {
  readonly id: number;
  readonly on: string;
  readonly thread: string;
  readonly stack: readonly string[];
  /** One for each probe at this breakpoint. A probe's ID is the index of its step. */
  readonly readings: readonly {
    readonly probe: number;
    readonly depth: number;
    readonly values: readonly RawValue[];
  }[];
}

const JDK_FRAME = /^(?:java|javax|jdk|sun|com\.sun)\.|\$\$Lambda|\.access\$/;

/** The expressions that the tracer reads for a step. */
export function pathsOf({ apache, question }: Step): string[] {
  return [...Object.values(apache?.show ?? {}), ...(question ? [question.print] : [])];
}

export class StepMatcher {
  /** One for each step so far; null where Apache has none. */
  readonly observations: (ApacheObservation | null)[] = [];
  private readonly steps: readonly Step[];
  private readonly resume: (hit: Hit) => void;
  private held: Hit[] = [];
  /** For each step, the calls that were not it, to explain a failure. */
  private readonly misses: string[][];

  constructor(steps: readonly Step[], resume: (hit: Hit) => void) {
    this.steps = steps;
    this.resume = resume;
    this.misses = steps.map(() => []);
    this.skipOwnSteps();
  }

  get isComplete(): boolean {
    return this.observations.length === this.steps.length;
  }

  onHit(hit: Hit): void {
    const doneCount = this.observations.length;
    const remaining = this.advance(hit);
    if (remaining.readings.some(({ probe }) => this.mustWait(probe, remaining))) this.held.push(remaining);
    else this.release(remaining);
    if (this.observations.length === doneCount) return;
    for (const waiting of this.held.splice(0)) this.onHit(waiting);
  }

  /** Says which step is missing, and what happened instead. */
  describeFailure(): string {
    const index = this.observations.length;
    const { on, apache } = this.steps[index] as Step & { apache: ApacheProbe };
    const held = this.held.map(({ on, thread, stack }) => `  ${on}, ${thread}, at ${stack[0]}`);
    const target = apache.calls ?? apache.reads ?? apache.writes;
    const place = target ? `${apache.at} ${apache.calls ? 'calling' : 'using'} ${target}` : apache.at;
    return [
      `Apache ZooKeeper did not reach step ${stepNumber(this.steps, index)}: ${place} on ${on}, thread ${[apache.thread].flat().join(' or ')}.`,
      ...listMisses(this.misses[index] ?? []),
      ...(held.length > 0 ? ['Threads that wait for their turn:', ...held] : []),
    ].join('\n');
  }

  /**
   * Completes as many steps as the hit does: a call site and the method that it calls share a breakpoint.
   * @returns the hit without the readings for those frames, so that one call is never two steps
   */
  private advance(hit: Hit): Hit {
    const index = this.observations.length;
    const observation = this.observe(index, hit);
    if (observation === null) return hit;
    this.observations.push(observation);
    this.skipOwnSteps();
    const usedDepth = hit.readings.find(({ probe }) => probe === index)?.depth;
    return this.advance({ ...hit, readings: hit.readings.filter(({ depth }) => depth !== usedDepth) });
  }

  private mustWait(index: number, hit: Hit): boolean {
    const isAhead = index > this.observations.length;
    return isAhead && this.steps[index]?.apache?.waits === true && this.observe(index, hit) !== null;
  }

  private release(hit: Hit): void {
    for (const { probe, values } of hit.readings) {
      const isEarly = probe > this.observations.length && this.observe(probe, hit) !== null;
      const note = isEarly ? `too early, before step ${stepNumber(this.steps, this.observations.length)}` : null;
      const place = `${hit.on}, thread ${threadNameOf(hit.thread) ?? hit.thread}`;
      this.misses[probe]?.push(describeMiss(place, pathLabels(this.steps[probe] as Step), values, note));
    }
    this.resume(hit);
  }

  /** @returns null unless the hit is that step */
  private observe(index: number, hit: Hit): ApacheObservation | null {
    const step = this.steps[index];
    const reading = hit.readings.find(({ probe }) => probe === index);
    if (!step?.apache || !reading || hit.on !== step.on || !isThreadOf(step.apache, hit.thread)) return null;
    const values = labelValues(Object.keys(step.apache.show ?? {}), reading.values);
    const printed = reading.values.at(-1);
    if (values === null || !hasValuesOf(step.apache, values)) return null;
    const stack = hit.stack.slice(reading.depth).filter((frame) => !JDK_FRAME.test(frame));
    const observation = { thread: hit.thread, stack, values };
    if (step.question === undefined) return observation;
    return typeof printed === 'string' ? { ...observation, printed } : null;
  }

  private skipOwnSteps(): void {
    while (this.steps[this.observations.length]?.apache === null) this.observations.push(null);
  }
}

const pathLabels = ({ apache, question }: Step): string[] => [
  ...Object.keys(apache?.show ?? {}),
  ...(question ? [question.print] : []),
];
