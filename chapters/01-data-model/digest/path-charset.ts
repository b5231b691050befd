/**
 * Recognizes a digest that differs only in how paths were encoded. Apache's server hashes a path in the JVM's default
 * charset, which before Java 18 follows the locale (DG-8). Zoowalk always uses UTF-8.
 */
import { Buffer } from 'node:buffer';
import { nodeDigest } from '#01-data-model/digest/tree-digest.js';
import type { NodeStore } from '#01-data-model/node-store.js';

/** The characters that each charset lacks. Java encodes them as a question mark. */
const UNMAPPABLE = { 'US-ASCII': /[\u0080-\uffff]/g, 'ISO-8859-1': /[\u0100-\uffff]/g } as const;

/**
 * Visits every node, so call it rarely.
 * @returns a message for the operator, or null if no charset gives this tree the expected digest
 */
export function explainByPathCharset(tree: NodeStore, expected: bigint): string | null {
  const { digest } = tree;
  if (digest === null) return null;
  const candidates = Object.entries(UNMAPPABLE).map(([charset, unmappable]) => ({
    charset,
    unmappable,
    sum: digest.copySum(),
  }));
  const nodes = tree.walk();
  for (let node = nodes.next(); node !== undefined; node = nodes.next()) {
    if (isAscii(node.path) || digest.of(node) === 0) continue;
    for (const { unmappable, sum } of candidates) {
      const path = Buffer.from(node.path.replace(unmappable, '?'), 'latin1');
      sum.remove(digest.of(node));
      // The root's path adds no bytes, so this hashes the encoded path, the data and the stat.
      sum.add(nodeDigest('/', node.data === null ? path : Buffer.concat([path, node.data]), node));
    }
  }
  nodes.end();
  const match = candidates.find(({ sum }) => sum.value === expected);
  if (match === undefined) return null;
  return (
    `the data is identical, but the digest comes from a JVM whose default charset is ${match.charset}, which hashes ` +
    "non-ASCII paths differently. Start Apache's servers with -Dfile.encoding=UTF-8."
  );
}

/**
 * Covers the charsets that `explainByPathCharset` cannot test, such as GBK. It too may visit every node.
 * @returns text to append to the report of a mismatch; empty if all paths are ASCII
 */
export function pathCharsetCaveat(tree: NodeStore): string {
  const nodes = tree.walk();
  let node = nodes.next();
  while (node !== undefined && isAscii(node.path)) node = nodes.next();
  nodes.end();
  if (node === undefined) return '';
  return (
    " But first rule out a false alarm: the tree has non-ASCII paths, which Apache's servers hash in the JVM's " +
    'default charset. Start any such server with -Dfile.encoding=UTF-8.'
  );
}

const isAscii = (path: string): boolean => Buffer.byteLength(path) === path.length;
