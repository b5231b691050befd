/** The object passed to a check. It records calls to the learner's code and provides the assertions. */
import { isDeepStrictEqual } from 'node:util';
import type { Trace } from '../grading/result.js';
import type { SafetyInvariant } from '../grading/safety.js';
import type { RunState } from '../player/recording.js';
import { formatValue } from '../report/format-value.js';
import { type CallListener, formatArguments, recordCalls, recordFunctionCalls } from './call-recorder.js';
import { formatStep, type Position, type Step, StepLog } from './step-log.js';

/** A failed assertion about the learner's code. */
export class Mismatch extends Error {
  override readonly name = 'Mismatch';
  /** The value that was checked; null if it is the result of the last call. */
  readonly subject: string | null;
  readonly expected: string;
  readonly got: string;
  /** The safety invariant, if the failure violates one. See `Attempt.safety`. */
  violated: SafetyInvariant | undefined;
  /** The tick of the call whose result was checked, if that is certain. */
  callTick: number | null = null;

  constructor(subject: string | null, lastCall: string | undefined, expected: string, got: string) {
    super(`${subject ?? lastCall ?? 'the result'}: expected ${expected}, got ${got}`);
    this.subject = subject;
    this.expected = expected;
    this.got = got;
  }
}

type Assertions = Pick<Attempt, 'equal' | 'assert' | 'fail'>;

export class Attempt {
  readonly log = new StepLog();
  /**
   * Counts the recorded steps, the prints and the simulator's events. A tick identifies a moment of a run, and is the same each time
   * the run is repeated.
   */
  tick = 0;
  /** Called at the start of each tick. */
  onTick: (tick: number) => void = () => {};
  /** The line of the learner's file that is running. It is slow, so only a replay sets it. */
  currentLine: () => number | undefined = () => undefined;
  /** For a check that models servers without the simulator: their state for the player, and the one that is acting. */
  model: { readonly state: () => RunState; actor: string } | null = null;
  /** Where the run that is reported begins. */
  protected startTick = 0;
  /** Where the work that is in progress began. */
  protected causeTick = 0;
  /** The latest call at each nesting depth, outermost first. */
  private lastCallAtDepth: string[] = [];
  /** The tick of the call that has just returned; null once anything else is recorded. */
  private returnedTick: number | null = null;
  /** The number of calls in progress. It is positive inside a callback from the learner's code. */
  private depth = 0;
  private isRecordingPaused = false;
  private readonly onCall: (call: string) => void;
  /** Whether the trace shows every call, however many there are. */
  keepsAllCalls = false;
  /** Matches the calls that would bury the others in a long trace. */
  routineCalls: RegExp | null = null;

  /** @param onCall receives each call as soon as it is recorded */
  constructor(onCall: (call: string) => void = () => {}) {
    this.onCall = onCall;
  }

  // ------------------------------------------------------------------------------------- recording

  /** Instantiates a class of the learner's, and records every call on the instance. */
  construct<A extends unknown[], T extends object>(name: string, type: new (...args: A) => T, ...args: A): T {
    this.record(`${name} = new ${type.name}(${formatArguments(args)})`);
    return recordCalls(name, new type(...args), this.enterCall);
  }

  /** Wraps a function of the learner's to record its calls. */
  function<F extends (...args: never[]) => unknown>(name: string, fn: F): F {
    return recordFunctionCalls(name, fn, this.enterCall);
  }

  /**
   * Records a step for the report. Steps inside a call are indented.
   * @param message what the model's acting server receives in this step
   */
  record(description: string, message?: Step['message']): void {
    if (this.isRecordingPaused) return;
    this.returnedTick = null;
    this.nextTick();
    this.causeTick = this.tick;
    const line = this.currentLine();
    const step: Step = { kind: 'call', text: description, depth: this.depth, line, message, ...this.position() };
    this.lastCallAtDepth = [...this.lastCallAtDepth.slice(0, this.depth), description];
    this.log.add(step);
    this.onCall(formatStep(step));
  }

  /** Records console output of the learner's code. */
  print(text: string, line?: number): void {
    this.nextTick();
    // A call that is not wrapped, or that has returned a promise, is no longer in progress.
    this.log.add({ kind: 'print', text, depth: Math.max(1, this.depth), line, ...this.position() });
    // A print has a tick to itself, so the player shows the state at that very moment.
    this.nextTick();
  }

  /** Call this after searching for a failure with silent attempts, before repeating the run that fails. */
  discardSearch(): void {
    this.log.discardPrints();
    this.nextTick();
    this.startTick = this.tick;
  }

  protected nextTick(): void {
    this.onTick(++this.tick);
  }

  position(): Position {
    return { tick: this.tick, machine: this.model?.actor ?? '', atMs: 0, afterEntries: 0 };
  }

  /** Inspects state without recording the calls that this takes. */
  withoutRecording<T>(read: () => T): T {
    this.isRecordingPaused = true;
    try {
      return read();
    } finally {
      this.isRecordingPaused = false;
    }
  }

  private readonly enterCall: CallListener = (call) => {
    this.record(call);
    const tick = this.isRecordingPaused ? null : this.tick;
    this.depth++;
    return () => {
      this.depth--;
      this.returnedTick = tick;
    };
  };

  /** The call that produced the latest value, ignoring calls nested in it. */
  protected get lastCall(): string | undefined {
    return this.lastCallAtDepth[this.depth];
  }

  // ---------------------------------------------------------------------------------- assertions

  /**
   * @param subject describes the value, if the last call does not
   * @throws {Mismatch} if the values differ
   */
  equal<T>(got: T, expected: T, subject?: string): void {
    if (isDeepStrictEqual(got, expected)) return;
    this.fail(formatValue(expected), formatValue(got), subject);
  }

  /** @throws {Mismatch} if the condition is false */
  assert(condition: boolean, expected: string, got: string): void {
    if (!condition) this.fail(expected, got);
  }

  /** @throws {Mismatch} if `run` does not throw; an error of another type is rethrown */
  throws(run: () => unknown, type: new (...args: never[]) => Error, subject?: string): void {
    let result: unknown;
    try {
      result = run();
    } catch (error) {
      if (error instanceof type) return;
      // Rethrown so that the report can show its location in the learner's file.
      throw error;
    }
    this.fail(`it throws ${type.name}`, `no error, but ${formatValue(result)}`, subject);
  }

  /** @throws {Mismatch} always */
  fail(expected: string, got: string, subject?: string): never {
    const mismatch = new Mismatch(subject ?? null, this.lastCall, expected, got);
    if (subject === undefined) mismatch.callTick = this.returnedTick;
    throw mismatch;
  }

  /**
   * Assertions whose failure violates a safety invariant, which caps the grade. They must fail only on the harm itself:
   * assert that a lock has at most one holder here, and that it has a holder at all with an ordinary assertion.
   * @param invariant undefined gives ordinary assertions
   */
  safety(invariant: SafetyInvariant | undefined): Assertions {
    const mark = <T>(assertion: () => T): T => {
      try {
        return assertion();
      } catch (error) {
        if (error instanceof Mismatch) error.violated = invariant;
        throw error;
      }
    };
    return {
      equal: (...args) => mark(() => this.equal(...args)),
      assert: (...args) => mark(() => this.assert(...args)),
      fail: (...args) => mark(() => this.fail(...args)),
    };
  }

  trace(): Trace {
    const { log } = this;
    return {
      sent: log.isReplay ? log.steps.map(formatStep) : log.summarize(this.keepsAllCalls, this.routineCalls),
      seed: null,
      diagram: [],
      printed: log.printed,
      ...(this.model !== null && { isPlayable: true }),
      ...(log.isReplay && { stopTicks: [this.startTick, ...log.steps.map(({ tick }) => tick)] }),
    };
  }
}

/**
 * An attempt that records nothing and adds no proxies, for steps that run thousands of times before any is reported.
 */
export class SilentAttempt extends Attempt {
  override construct<A extends unknown[], T extends object>(_name: string, type: new (...args: A) => T, ...args: A): T {
    return new type(...args);
  }

  override function<F extends (...args: never[]) => unknown>(_name: string, fn: F): F {
    return fn;
  }

  override record(): void {}
}
