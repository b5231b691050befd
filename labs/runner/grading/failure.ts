/** From what was thrown in a check to what the learner is told. */
import { Mismatch } from '../checks/attempt.js';
import { formatError } from '../report/format-value.js';
import type { Failure, SourceLocation, Trace } from './result.js';
import { parseUnwritten } from './unwritten.js';

/** @param learnerFile to find the place in the stack; null when it is not known */
export function toFailure(thrown: unknown, trace: Trace, learnerFile: string | null): Failure {
  const place = locateInStack(thrown, learnerFile);
  const failure = (kind: Failure['kind'], summary: string, expected: string | null, got: string): Failure => {
    return { ...trace, kind, summary, subject: null, expected, got, place };
  };
  if (thrown instanceof Mismatch)
    return {
      ...failure('wrong', thrown.message, thrown.expected, thrown.got),
      subject: thrown.subject,
      place: null,
    };
  const unwritten = thrown instanceof Error ? parseUnwritten(thrown.message) : null;
  if (unwritten) {
    const description = `gap ${unwritten.id} is not written yet: ${unwritten.symbol}`;
    return { ...failure('unwritten', description, null, description), unwritten };
  }
  // By its name: whoever runs unit checks does not load the simulator.
  if (thrown instanceof Error && thrown.name === 'SimulationError') {
    const description = summarizeHang(thrown.message);
    return failure('hang', description, 'the run goes on to its end', description);
  }
  const description = formatError(thrown);
  return failure('error', description, null, description);
}

/** The topmost line of the stack that is in the learner's file. */
export function locateInStack(thrown: unknown, learnerFile: string | null): SourceLocation | null {
  if (learnerFile === null || !(thrown instanceof Error) || thrown.stack === undefined) return null;
  const file = toPosixPath(learnerFile);
  for (const line of thrown.stack.split('\n').map(normalizeFrame)) {
    const at = line.lastIndexOf(file);
    const match = at < 0 ? null : /^:(\d+):(\d+)/.exec(line.slice(at + file.length));
    if (match) return { line: Number(match[1]), column: Number(match[2]) };
  }
  return null;
}

const toPosixPath = (text: string): string => text.replaceAll('\\', '/');

/** A stack frame names its file by a path or by a URL, in which spaces and non-ASCII letters are percent-encoded. */
function normalizeFrame(frame: string): string {
  try {
    return toPosixPath(frame.replace(/file:\/\/\S+/, decodeURIComponent));
  } catch {
    return frame;
  }
}

/**
 * What a run that has no end is busy with.
 * @param message of the simulation: what it waited for, then the last events, a line each
 */
function summarizeHang(message: string): string {
  const [firstLine = '', ...events] = message.split('\n');
  const description = firstLine.replace(/ \(seed \d+, ([\d.]+) ms of simulated time\).*$/, ', at $1 ms');
  const counts = new Map<string, number>();
  for (const event of events) {
    const name = event.replace(/^\s*[\d.]+ ms\s+/, '');
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  const last = [...counts].map(([name, count]) => `${count} times "${name}"`).join(', ');
  return last === '' ? description : `${description}; the last ${events.length}: ${last}`;
}
