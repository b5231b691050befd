/** A scenario: a script that drives real servers, and the tour of the steps that each implementation takes in response. */
import type { Stage } from './run/stage.js';
import type { Tour } from './tour.js';

export interface Scenario extends Script, Tour {}

export interface Script {
  /** Default: one standalone server, `zoo1`. */
  readonly ensemble?: Ensemble;
  /** Additional zoo.cfg settings. */
  readonly config?: Readonly<Record<string, string>>;
  /** Java system properties of the servers. */
  readonly properties?: Readonly<Record<string, string>>;
  /** Runs once against each implementation. Steps count from its call of `stage.record()`. */
  run(stage: Stage): Promise<void>;
}

export interface Ensemble {
  readonly voters: readonly number[];
  readonly observers?: readonly number[];
  /** The members that are not yet in the others' configuration. */
  readonly joining?: readonly number[];
  /** The follower that serves the observers. */
  readonly observerMaster?: number;
}
