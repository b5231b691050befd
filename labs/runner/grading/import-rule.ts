/**
 * What a learner's file may import: the modules that its starter imports, and the lab library. importable-names.txt lists
 * the names in them that every release must keep.
 */
import { importedModules, moduleOf } from '../modules.js';

/**
 * Adding a module is a promise to keep its exports. labs/README.md has the same list. It includes the modules that an
 * editor suggests for a name which a starter imports from elsewhere.
 */
export const LAB_LIBRARY: readonly string[] = [
  '#00-introduction/invariant.js',
  '#00-introduction/world.js',
  '#05-jute/records/data.js',
  '#06-network-protocol/error-codes.js',
  '#06-network-protocol/ids.js',
  '#06-network-protocol/transactions/txn.js',
  '#10-client-cnxn/requests/expected-errors.js',
  '#14-leader-election/servers/server-id.js',
  '#29-zab/quorum-packets.js',
  '#runtime/deferred.js',
  '#runtime/fifo.js',
  '#runtime/network-error.js',
  'node:buffer',
  'buffer',
];

const RULE = '// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).\n';

/** States the rule after the file's header comment. */
export const withImportRule = (starter: string): string => starter.replace('*/\n', `*/\n${RULE}`);

/** The modules that at least one lab's file may import, sorted. */
export function importableModules(starters: readonly string[]): string[] {
  const library = LAB_LIBRARY.flatMap((specifier) => moduleOf(specifier) ?? []);
  return [...new Set([...library, ...starters.flatMap(importedModules)])].sort();
}
