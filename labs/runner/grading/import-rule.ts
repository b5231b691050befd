/**
 * What a learner's file may import. Every release must keep those modules working, so the list is short: what the starter
 * imports, and the lab library. The rule is a line of the starter. A file from an earlier starter lacks that line, and may
 * still import any module.
 */

/** Adding a module is a promise to keep its exports, or to migrate them. labs/README.md has the same list. */
export const LAB_LIBRARY: readonly string[] = [
  '#00-introduction/invariant.js',
  '#00-introduction/world.js',
  '#05-jute/records/data.js',
  '#06-network-protocol/error-codes.js',
  '#06-network-protocol/ids.js',
  '#06-network-protocol/transactions/txn.js',
  '#14-leader-election/servers/server-id.js',
  '#runtime/deferred.js',
  '#runtime/fifo.js',
  'node:buffer',
];

const TAG = '@lab-imports';
const RULE = `// ${TAG}: only the modules that this starter imports, and the lab library (see labs/README.md).\n`;
const ANY_MODULE = /^#(?:\d\d-[\w-]+|runtime|security|simulator|commands)\/(?:[\w-]+\/)*(?!.*\.node\.js$)[\w.-]+\.js$/;

export const hasImportRule = (text: string): boolean => text.includes(TAG);

/** Puts the rule after the file's header comment. */
export const withImportRule = (starter: string): string => starter.replace('*/\n', `*/\n${RULE}`);

/** The starter to compare a learner's file with: without the rule, if the file is from an earlier one. */
export const withImportRuleOf = (text: string, starter: string): string =>
  hasImportRule(text) ? starter : starter.replace(RULE, '');

/** @param text the learner's file */
export const mayImport = (text: string, specifier: string, starterImports: readonly string[]): boolean =>
  starterImports.includes(specifier) ||
  LAB_LIBRARY.includes(specifier) ||
  (!hasImportRule(text) && ANY_MODULE.test(specifier));
