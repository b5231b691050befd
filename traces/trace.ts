/** Joins a tour with a recording of it. The result is plain data, which the terminal and the site's player draw. */
import { frameName, frameUrl, type JavaFrame, parseFrame, type Versions } from './java-frame.js';
import type { ApacheObservation, RecordedStep, Recording, ZoowalkObservation } from './recording.js';
import { type ThreadName, threadNameOf } from './threads.js';
import type { ApacheProbe, Handoff, Question, Step, Tour, ZoowalkProbe } from './tour.js';
import type { Values } from './values.js';

export interface Trace {
  readonly name: string;
  readonly title: string;
  readonly setting: string;
  readonly versions: Versions;
  readonly steps: readonly TraceStep[];
}

export interface TraceStep {
  /** `4`, or `4a` for a detail that follows it. */
  readonly number: string;
  readonly on: string;
  readonly caption: string;
  readonly isDetail: boolean;
  readonly apache: ApacheStep | null;
  readonly ours: ZoowalkStep | null;
  readonly difference: string | null;
  readonly question: (Question & { readonly printed: string }) | null;
}

export interface ApacheStep {
  readonly thread: ThreadName;
  readonly javaThread: string;
  readonly via: Handoff | null;
  /** The step's own frame, and then its callers. */
  readonly stack: readonly [LinkedFrame, ...LinkedFrame[]];
  readonly values: Values;
}

export interface LinkedFrame extends JavaFrame {
  readonly name: string;
  readonly url: string | null;
}

export interface ZoowalkStep extends ZoowalkObservation {
  readonly symbol: string;
  /** From the project's root. */
  readonly path: string;
}

/** @throws {Error} if the tour has changed since the recording */
export function joinTrace(name: string, tour: Tour, { versions, steps }: Recording): Trace {
  const stale = tour.steps.findIndex((step, index) => !isRecordingOf(step, steps[index]));
  if (stale >= 0 || steps.length !== tour.steps.length) {
    const place = stale >= 0 ? `step ${stepNumber(tour.steps, stale)}` : 'the number of steps';
    throw new Error(
      `the recording of "${name}" differs from its scenario in ${place}; run: npm run trace ${name} -- --save`,
    );
  }
  return {
    name,
    title: tour.title,
    setting: tour.setting,
    versions,
    steps: tour.steps.map((step, index) => ({
      number: stepNumber(tour.steps, index),
      ...joinStep(step, steps[index] as RecordedStep, versions),
    })),
  };
}

export function stepNumber(steps: readonly Step[], index: number): string {
  const isMain = steps.slice(0, index + 1).map(({ isDetail }) => !isDetail);
  const detailCount = index - isMain.lastIndexOf(true);
  return `${isMain.filter(Boolean).length}${detailCount === 0 ? '' : (9 + detailCount).toString(36)}`;
}

function joinStep(step: Step, { apache, ours }: RecordedStep, versions: Versions): Omit<TraceStep, 'number'> {
  return {
    on: step.on,
    caption: step.caption,
    isDetail: step.isDetail ?? false,
    apache: step.apache && apache && joinApache(step.apache, apache, versions),
    ours: step.ours && ours && { ...ours, symbol: step.ours.at, path: `chapters/${step.ours.file}` },
    difference: step.difference ?? null,
    question: step.question ? { ...step.question, printed: apache?.printed ?? '' } : null,
  };
}

function joinApache(
  { via }: ApacheProbe,
  { thread, stack, values }: ApacheObservation,
  versions: Versions,
): ApacheStep {
  const frames = stack
    .map(parseFrame)
    .map((frame) => ({ ...frame, name: frameName(frame), url: frameUrl(frame, versions) }));
  return {
    thread: threadNameOf(thread) as ThreadName,
    javaThread: thread,
    via: via ?? null,
    stack: frames as [LinkedFrame, ...LinkedFrame[]],
    values,
  };
}

/** Where a step stops, and what it reads there. A recording is valid only for the same text. */
export function probesOf({ apache, ours, question }: Step): string {
  const parts = [
    ...(apache ? [apache.at, apache.calls, apache.reads, apache.writes, ...Object.values(apache.show ?? {})] : []),
    question?.print,
    ...(ours ? [ours.at, ours.calls, ours.before, ...Object.values(ours.show ?? {})] : []),
  ];
  return parts.map((part) => part ?? '').join('|');
}

function isRecordingOf(step: Step, recorded: RecordedStep | undefined): boolean {
  if (recorded?.on !== step.on || recorded.probes !== probesOf(step)) return false;
  const { apache, ours } = recorded;
  return (
    (step.apache && apache ? isApacheRecordingOf(step.apache, apache) : step.apache === apache) &&
    (step.ours && ours ? hasValuesOf(step.ours, ours.values) : step.ours === ours)
  );
}

function isApacheRecordingOf(probe: ApacheProbe, { thread, values }: ApacheObservation): boolean {
  return isThreadOf(probe, thread) && hasValuesOf(probe, values);
}

export function isThreadOf(probe: ApacheProbe, javaThread: string): boolean {
  return [probe.thread].flat().some((name) => name === threadNameOf(javaThread));
}

/** Whether the values are those that the probe shows, and identify the call that it is looking for. */
export function hasValuesOf({ show = {}, when = {} }: ApacheProbe | ZoowalkProbe, values: Values): boolean {
  return (
    Object.keys(show).join() === Object.keys(values).join() &&
    Object.entries(when).every(([label, allowed]) => [allowed].flat().includes(values[label] ?? ''))
  );
}
