/**
 * Runs the checks against mutants. Stryker instruments the answer with all of them, and one is activated at a time.
 * Only the checks that cover a mutant run, until one kills it.
 */
import { type Check, selectedChecks } from '../checks/checks.js';
import { emitEvent } from './events.node.js';
import type { MutantStatus } from './protocol.js';

/** Hit counts by mutant ID. */
type Hits = Readonly<Record<string, number>>;

/** The global state that Stryker's instrumentation reads and writes. */
interface StrykerState {
  activeMutant?: string;
  currentTestId?: string;
  hitCount?: number;
  hitLimit?: number;
  /** `perTest` is keyed by check ID. `static` counts hits outside any check, such as during loading. */
  readonly mutantCoverage?: { readonly static: Hits; readonly perTest: Readonly<Record<string, Hits>> };
}

const stryker: StrykerState = {};
Object.assign(globalThis, { __stryker__: stryker });

/** A mutant that is hit this many times more often than in the unmutated run is considered an infinite loop. */
const HIT_LIMIT_FACTOR = 100;

/** A mutant that only a step of the capstone notices could still get full marks. */
const gradedChecks = (): Check[] => selectedChecks().filter(({ text }) => text.layer !== 'step');

/**
 * @param ids the mutants to try; a single one is also active while the file loads
 * @param load loads the checks, and with them the answer
 * @throws {Error} if the unmutated answer fails
 */
export async function runMutants(ids: readonly string[], load: () => Promise<unknown>): Promise<void> {
  const [first] = ids;
  if (first !== undefined && ids.length === 1) return runSingleMutant(first, load);
  await load();
  const checks = gradedChecks();
  const staticMutants = new Set(Object.keys(stryker.mutantCoverage?.static ?? {}));
  for (const check of checks) {
    stryker.currentTestId = check.text.id;
    await expectToPass(check);
  }
  delete stryker.currentTestId;
  let isAnyKilled = false;
  for (const id of ids) {
    if (staticMutants.has(id)) {
      emitEvent({ event: 'mutant', id, status: 'at load' });
      continue;
    }
    emitEvent({ event: 'mutant', id, status: 'begun' });
    const killed = await isKilled(id, checks);
    isAnyKilled ||= killed;
    emitEvent({ event: 'mutant', id, status: killed ? 'noticed' : 'survived' });
  }
  // Rerun the baseline: a mutant that corrupted shared state would make later ones look killed.
  if (isAnyKilled) for (const check of checks) await expectToPass(check);
}

async function runSingleMutant(id: string, load: () => Promise<unknown>): Promise<void> {
  emitEvent({ event: 'mutant', id, status: 'begun' });
  stryker.activeMutant = id;
  let status: MutantStatus = 'survived';
  try {
    await load();
    for (const check of gradedChecks()) await expectToPass(check);
  } catch {
    status = 'noticed';
  }
  emitEvent({ event: 'mutant', id, status });
}

async function isKilled(id: string, checks: readonly Check[]): Promise<boolean> {
  stryker.activeMutant = id;
  try {
    for (const check of checks) {
      const hits = stryker.mutantCoverage?.perTest[check.text.id]?.[id] ?? 0;
      if (hits === 0) continue;
      Object.assign(stryker, { hitCount: 0, hitLimit: hits * HIT_LIMIT_FACTOR });
      if ((await check.run()).error !== null) return true;
    }
    // Unhandled rejections are reported only on the next turn of the event loop.
    await new Promise((resolve) => setImmediate(resolve));
    return false;
  } finally {
    delete stryker.activeMutant;
  }
}

async function expectToPass({ text, run }: Check): Promise<void> {
  const { error } = await run();
  if (error !== null) throw new Error(`${text.id} fails without a mutant`, { cause: error.thrown });
}
