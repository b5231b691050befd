/**
 * Decides which tables a saved run belongs to. A run with a variant of Zoowalk stays out of the main tables, so that a
 * check for regressions never replaces a published comparison with Apache's server.
 */
import type { BenchResults, Variant } from '../results.js';
import { APACHE, type Lineup } from './metrics.js';

export type VariantKind = 'revisions' | 'node';

/** A saved run, with the servers that one table shows. */
export interface RunView {
  readonly results: BenchResults;
  /** Null for the main tables. */
  readonly variantKind: VariantKind | null;
  readonly servers: Lineup;
  /** The command-line options that select these servers. */
  readonly options: readonly string[];
}

/** @param results must include Zoowalk */
export function viewsOf(results: BenchResults): RunView[] {
  const variants = results.variants ?? [];
  if (variants.length === 0) return [viewOf(results, null, [])];
  return (['revisions', 'node'] as const).flatMap((kind) => {
    const ofKind = variants.filter(({ commit }) => (commit === null ? 'node' : 'revisions') === kind);
    return ofKind.length === 0 ? [] : viewOf(results, kind, ofKind);
  });
}

function viewOf(results: BenchResults, variantKind: VariantKind | null, variants: readonly Variant[]): RunView {
  const { servers } = results;
  const others = variants.map((variant) => ({ name: titleOf(variant), index: servers.indexOf(variant.name) }));
  const vs = variantKind === 'revisions' ? variants.map(({ name }) => name) : [];
  if (servers.includes('apache')) {
    others.push({ name: APACHE, index: servers.indexOf('apache') });
    vs.unshift('apache');
  }
  const options = [...(vs.length > 0 ? [`--vs ${vs.join()}`] : []), ...(variantKind === 'node' ? ['--node PATH'] : [])];
  return { results, variantKind, servers: { ours: servers.indexOf('ours'), others }, options };
}

const titleOf = ({ name, node }: Variant): string => (node === null ? `Commit ${name}` : `Node.js ${node.slice(1)}`);
