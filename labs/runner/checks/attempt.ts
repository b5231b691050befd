/** One attempt to break the learner's code: what a check is handed. It notes what is done, and says what was expected. */
import { isDeepStrictEqual } from 'node:util';
import type { Trace } from '../grading/result.js';
import { elideMiddle, formatValue } from '../report/format-value.js';
import { type CallListener, formatArguments, recordCalls, recordFunctionCalls } from './call-recorder.js';

/** The learner's code did not do what it should. */
export class Mismatch extends Error {
  override readonly name = 'Mismatch';
  /** What was looked at; null when it is the result of what was done last. */
  readonly subject: string | null;
  readonly expected: string;
  readonly got: string;

  /** @param lastCall what was done last */
  constructor(subject: string | null, lastCall: string | undefined, expected: string, got: string) {
    super(`${subject ?? lastCall ?? 'the result'}: expected ${expected}, got ${got}`);
    this.subject = subject;
    this.expected = expected;
    this.got = got;
  }
}

/** So many of the calls are shown at the start, and at the end. */
const HEAD_CALLS = 6;
const TAIL_CALLS = 10;
const INDENT = '  ';

export class Attempt {
  private readonly calls: string[] = [];
  /** What was done last within each call that has not come back, the outermost first. */
  private lastCallAtDepth: string[] = [];
  /** How many calls have not come back: what is done now, a callback of the learner's code does. */
  private depth = 0;
  private isRecordingPaused = false;
  private readonly onCall: (call: string) => void;

  /** @param onCall is told of everything that is done, at once */
  constructor(onCall: (call: string) => void = () => {}) {
    this.onCall = onCall;
  }

  // ------------------------------------------------------------------------------------- what is done

  /** A new object of the learner's class; everything that is called on it is noted. */
  construct<A extends unknown[], T extends object>(name: string, type: new (...args: A) => T, ...args: A): T {
    this.record(`${name} = new ${type.name}(${formatArguments(args)})`);
    return recordCalls(name, new type(...args), this.enterCall);
  }

  /** A function of the learner's; its calls are noted. */
  function<F extends (...args: never[]) => unknown>(name: string, fn: F): F {
    return recordFunctionCalls(name, fn, this.enterCall);
  }

  /** Notes something that happens, for the report. What happens within a call is indented. */
  record(description: string): void {
    if (this.isRecordingPaused) return;
    const line = INDENT.repeat(this.depth) + description;
    this.lastCallAtDepth = [...this.lastCallAtDepth.slice(0, this.depth), description];
    this.calls.push(line);
    this.onCall(line);
  }

  /** Does something that is not noted: looking at what has become of it all. */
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
    this.depth++;
    return () => {
      this.depth--;
    };
  };

  /** What the last value came from: not a call within the last one. */
  protected get lastCall(): string | undefined {
    return this.lastCallAtDepth[this.depth];
  }

  // ---------------------------------------------------------------------------------- what is expected

  /**
   * @param what what the value is, if the last call does not say it
   * @throws {Mismatch} it is another value
   */
  equal<T>(got: T, expected: T, subject?: string): void {
    if (isDeepStrictEqual(got, expected)) return;
    this.fail(formatValue(expected), formatValue(got), subject);
  }

  /** @throws {Mismatch} it is not so */
  assert(condition: boolean, expected: string, got: string): void {
    if (!condition) this.fail(expected, got);
  }

  /** @throws {Mismatch} `run` throws nothing, or something else */
  throws(run: () => unknown, type: new (...args: never[]) => Error, subject?: string): void {
    let result: unknown;
    try {
      result = run();
    } catch (error) {
      if (error instanceof type) return;
      // What goes wrong in the learner's file is told with its place.
      throw error;
    }
    this.fail(`it throws ${type.name}`, `no error, but ${formatValue(result)}`, subject);
  }

  /** @throws {Mismatch} always */
  fail(expected: string, got: string, subject?: string): never {
    throw new Mismatch(subject ?? null, this.lastCall, expected, got);
  }

  trace(): Omit<Trace, 'printed'> {
    return { sent: elideMiddle(this.calls, HEAD_CALLS, TAIL_CALLS), seed: null, diagram: [] };
  }
}

/** For what is done thousands of times before it is told: nothing is noted, and nothing stands before the learner's code. */
export class SilentAttempt extends Attempt {
  override construct<A extends unknown[], T extends object>(_name: string, type: new (...args: A) => T, ...args: A): T {
    return new type(...args);
  }

  override function<F extends (...args: never[]) => unknown>(_name: string, fn: F): F {
    return fn;
  }

  override record(): void {}
}
