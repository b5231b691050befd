/**
 * Runs the checks on an answer that has mutants in it: Stryker has written all of them into one text, and one at a time
 * is switched on. Only the checks that reach its place are run, until one notices it.
 */
import { type Check, selectedChecks } from '../checks/checks.node.js';
import { tell } from './events.node.js';
import type { MutantFate } from './protocol.js';

/** How often the place of each mutant was reached. */
type Hits = Readonly<Record<string, number>>;

/** What Stryker's code looks at, and writes to. */
interface Switchboard {
  activeMutant?: string;
  currentTestId?: string;
  hitCount?: number;
  hitLimit?: number;
  /** By the id of the check; `static` without one, as when the file is loaded. */
  readonly mutantCoverage?: { readonly static: Hits; readonly perTest: Readonly<Record<string, Hits>> };
}

const board: Switchboard = {};
Object.assign(globalThis, { __stryker__: board });

/** Of what the answer itself does: a mutant that goes round more often has no end. */
const MOST_HITS_FACTOR = 100;

/**
 * @param ids those to try; a single one is on while the file is loaded, too
 * @param load loads the checks, and the answer with them
 * @throws {Error} the answer itself fails
 */
export async function tryMutants(ids: readonly string[], load: () => Promise<unknown>): Promise<void> {
  const [first] = ids;
  if (first !== undefined && ids.length === 1) return tryAlone(first, load);
  await load();
  const checks = selectedChecks();
  const atLoad = new Set(Object.keys(board.mutantCoverage?.static ?? {}));
  for (const check of checks) {
    board.currentTestId = check.text.id;
    await expectToPass(check);
  }
  delete board.currentTestId;
  let isAnyNoticed = false;
  for (const id of ids) {
    if (atLoad.has(id)) {
      tell({ event: 'mutant', id, fate: 'at load' });
      continue;
    }
    tell({ event: 'mutant', id, fate: 'begun' });
    const noticed = await isNoticed(id, checks);
    isAnyNoticed ||= noticed;
    tell({ event: 'mutant', id, fate: noticed ? 'noticed' : 'survived' });
  }
  // One that has spoilt something for those after it would make them look noticed.
  if (isAnyNoticed) for (const check of checks) await expectToPass(check);
}

async function tryAlone(id: string, load: () => Promise<unknown>): Promise<void> {
  tell({ event: 'mutant', id, fate: 'begun' });
  board.activeMutant = id;
  let fate: MutantFate = 'survived';
  try {
    await load();
    for (const check of selectedChecks()) await expectToPass(check);
  } catch {
    fate = 'noticed';
  }
  tell({ event: 'mutant', id, fate });
}

async function isNoticed(id: string, checks: readonly Check[]): Promise<boolean> {
  board.activeMutant = id;
  try {
    for (const check of checks) {
      const hits = board.mutantCoverage?.perTest[check.text.id]?.[id] ?? 0;
      if (hits === 0) continue;
      Object.assign(board, { hitCount: 0, hitLimit: hits * MOST_HITS_FACTOR });
      if ((await check.run()).error !== null) return true;
    }
    // A promise that nobody waits for is known to have failed only now.
    await new Promise((resolve) => setImmediate(resolve));
    return false;
  } finally {
    delete board.activeMutant;
  }
}

async function expectToPass({ text, run }: Check): Promise<void> {
  const { error } = await run();
  if (error !== null) throw new Error(`${text.id} fails without a mutant`, { cause: error.thrown });
}
