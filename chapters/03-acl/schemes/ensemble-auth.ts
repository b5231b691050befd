/**
 * The `ensemble` scheme, with which a client states the ensemble that it means to reach. It guards against a stale or
 * mistyped address, not against an attacker: it yields no identity, and a client that states no name is admitted.
 *
 * @apache server.auth.EnsembleAuthenticationProvider
 */
import type { Buffer } from 'node:buffer';

export const ENSEMBLE_SCHEME = 'ensemble';

export interface EnsembleAuthSettings {
  /** The names and aliases of this ensemble. If there are none, every name is accepted. */
  readonly ensembleNames: readonly string[];
  /** Whether the server checks auth packets of this scheme. Default: false, so they fail like any unknown scheme. */
  readonly hasEnsembleScheme?: boolean;
}

/** Named after Apache's metrics, such as `ensemble_auth_skip`. */
export type EnsembleAuthOutcome = 'success' | 'fail' | 'skip';

export function checkEnsembleName(names: readonly string[], auth: Buffer | null): EnsembleAuthOutcome {
  if (names.length === 0 || auth === null || auth.length === 0) return 'skip';
  return names.includes(auth.toString('utf8')) ? 'success' : 'fail';
}
