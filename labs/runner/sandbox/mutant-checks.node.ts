/**
 * Runs the checks on an answer that has mutants in it: Stryker has written all of them into one text, and one at a time
 * is switched on. Only the checks that reach its place are run, until one notices it.
 */
import { type Check, selectedChecks } from '../checks/checks.node.js';
import { emitEvent } from './events.node.js';
import type { MutantStatus } from './protocol.js';

/** How often the place of each mutant was reached. */
type Hits = Readonly<Record<string, number>>;

/** What Stryker's code looks at, and writes to. */
interface StrykerState {
  activeMutant?: string;
  currentTestId?: string;
  hitCount?: number;
  hitLimit?: number;
  /** By the id of the check; `static` without one, as when the file is loaded. */
  readonly mutantCoverage?: { readonly static: Hits; readonly perTest: Readonly<Record<string, Hits>> };
}

const stryker: StrykerState = {};
Object.assign(globalThis, { __stryker__: stryker });

/** Of what the answer itself does: a mutant that goes round more often has no end. */
const HIT_LIMIT_FACTOR = 100;

/**
 * @param ids those to try; a single one is on while the file is loaded, too
 * @param load loads the checks, and the answer with them
 * @throws {Error} the answer itself fails
 */
export async function runMutants(ids: readonly string[], load: () => Promise<unknown>): Promise<void> {
  const [first] = ids;
  if (first !== undefined && ids.length === 1) return runSingleMutant(first, load);
  await load();
  const checks = selectedChecks();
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
  // One that has spoilt something for those after it would make them look noticed.
  if (isAnyKilled) for (const check of checks) await expectToPass(check);
}

async function runSingleMutant(id: string, load: () => Promise<unknown>): Promise<void> {
  emitEvent({ event: 'mutant', id, status: 'begun' });
  stryker.activeMutant = id;
  let status: MutantStatus = 'survived';
  try {
    await load();
    for (const check of selectedChecks()) await expectToPass(check);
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
    // A promise that nobody waits for is known to have failed only now.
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
