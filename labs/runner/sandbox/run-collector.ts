/** Builds the result of a run of the checks from its events, even if the run was terminated. */
import type { CheckResult, SourceLocation, Trace } from '../grading/result.js';
import { type HangEvent, MEMORY_LIMIT_MB, type RunEvent, type TerminationReason } from './protocol.js';

export interface CheckRun {
  /** All checks in file order; empty if the file could not be loaded. */
  readonly checks: readonly CheckResult[];
  /** The absolute paths of the loaded files; empty if the process exited before reporting them. */
  readonly modules: readonly string[];
  /** Why the checks could not be loaded. */
  readonly loadFailure: {
    readonly reason: TerminationReason | 'error';
    readonly summary: string;
    readonly place: SourceLocation | null;
  } | null;
  /** Errors outside any check, such as unhandled rejections. */
  readonly strayErrors: readonly string[];
}

/** One mistake can cause an error in every simulated run. */
const MAX_STRAY_ERRORS = 5;

export class RunCollector {
  readonly checks = new Map<string, CheckResult>();
  private running: RunningCheck | null = null;
  private stuck: HangEvent | null = null;
  private loadError: CheckRun['loadFailure'] = null;
  private modules: readonly string[] = [];
  private readonly strayErrors = new Set<string>();

  /** False at the first simulated check of a capstone, whose later stages have unit checks too. */
  get hasRunUnitChecks(): boolean {
    return [...this.checks.values()].every(({ layer, state }) => layer !== 'unit' || state !== 'not run');
  }

  add(event: RunEvent): void {
    switch (event.event) {
      case 'check':
        this.checks.set(event.check.id, event.check);
        break;
      case 'start':
        this.running = { id: event.id, sent: [], seed: null };
        break;
      case 'sent':
        this.running?.sent.push(event.call);
        break;
      case 'seed':
        if (this.running) this.running.seed = event.seed;
        if (this.running && event.isSecretSeed) this.running.isSecretSeed = true;
        break;
      case 'end':
        this.checks.set(event.check.id, event.check);
        this.running = null;
        break;
      case 'stuck':
        this.stuck = event;
        break;
      case 'unloadable':
        this.loadError = { reason: 'error', summary: event.summary, place: event.place };
        break;
      case 'stray':
        if (this.strayErrors.size < MAX_STRAY_ERRORS) this.strayErrors.add(event.error);
        break;
      case 'modules':
        this.modules = event.paths;
    }
  }

  /**
   * @param killReason why the process was terminated; null if it exited on its own
   * @param killMessage replaces the usual explanation of that reason
   */
  finish(killReason: TerminationReason | null, killMessage?: string): CheckRun {
    const { checks, running, stuck, modules } = this;
    const reason = killReason ?? (stuck === null ? 'crash' : 'hang');
    const message = killMessage ?? TERMINATION_MESSAGES[reason];
    if (running !== null) {
      const check = checks.get(running.id) as CheckResult;
      const failure = terminationFailure(reason, message, running, stuck);
      checks.set(running.id, {
        ...check,
        state: 'failed',
        failure,
        ...(running.isSecretSeed && { isSecretSeed: true }),
      });
    }
    const loadFailure =
      checks.size > 0 ? null : (this.loadError ?? { reason, summary: message, place: stuck?.place ?? null });
    const strayErrors = running === null ? [...this.strayErrors] : [];
    return { checks: [...checks.values()], modules, loadFailure, strayErrors };
  }
}

/** A check that has started but not finished. */
interface RunningCheck {
  readonly id: string;
  readonly sent: string[];
  seed: number | null;
  isSecretSeed?: true;
}

const TERMINATION_MESSAGES: Record<TerminationReason, string> = {
  hang: 'it never returns: your code loops or waits forever',
  memory: `it uses more than ${MEMORY_LIMIT_MB} MB of memory`,
  crash: 'the process exited unexpectedly',
};

function terminationFailure(
  reason: TerminationReason,
  message: string,
  { sent, seed }: RunningCheck,
  stuck: HangEvent | null,
): CheckResult['failure'] {
  const trace = JSON.parse(stuck?.diagnostics ?? 'null') as Trace | null;
  const lastCall = sent.at(-1)?.trim();
  const summary = lastCall === undefined || seed !== null ? message : `${lastCall}: ${message}`;
  return {
    kind: reason,
    summary,
    subject: null,
    expected: 'it returns',
    got: message,
    place: stuck?.place ?? null,
    ...(trace ?? { sent: sent.slice(-16), diagram: [], printed: '' }),
    seed,
  };
}
