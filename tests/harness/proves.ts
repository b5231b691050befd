/**
 * Provides `proves('FR-05')`, which declares the facts that a test verifies. A proof counts only if the test passes,
 * and only for the server that it ran against: Apache, Zoowalk, or none for a unit test.
 *
 * The coverage table is built from these calls at run time, so there is no separate list to maintain.
 */
import { closestMatch } from 'leven';
import { TestRunner } from 'vitest';
import { type Fact, readFacts } from '#tests/harness/facts.node.js';

declare module 'vitest' {
  interface TaskMeta {
    /** IDs of facts that the test proves if it passes. */
    proves?: string[];
    /** The server that the test ran against, if any: see `describeServers`. */
    server?: string;
  }
}

/**
 * Call this in the test body, where the fact is checked. If only one server version takes a branch, call it in that
 * branch.
 *
 * @throws {Error} if no `facts.md` defines an ID, or if called outside a test
 */
export function proves(...ids: string[]): void {
  const test = TestRunner.getCurrentTest();
  if (!test) throw new Error(`proves(${ids.join(', ')}) was called outside a test`);
  const knownFacts = factsById();
  for (const id of ids) {
    if (!knownFacts.has(id))
      throw new Error(`unknown fact ${id}; the nearest ID is ${nearestId(id, knownFacts.keys())}`);
  }
  test.meta.proves = [...(test.meta.proves ?? []), ...ids];
}

let facts: ReadonlyMap<string, Fact> | null = null;

function factsById(): ReadonlyMap<string, Fact> {
  facts ??= readFacts();
  return facts;
}

/** Returns the ID with the smallest edit distance. */
export function nearestId(id: string, ids: Iterable<string>): string {
  return closestMatch(id, [...ids]) ?? '(none)';
}
