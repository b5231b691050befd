/** A React hook that has the worker compute a run, and recompute it when the reader changes its inputs. */
import type { ElectionAction } from '@simulator/player/election-run.js';
import type { EnsembleAction } from '@simulator/player/ensemble-run.js';
import type { ProtocolAction } from '@simulator/player/protocol-run.js';
import type { Action as StandaloneAction } from '@simulator/player/server-actions.js';
import type { RunOptions } from '@simulator/player/stepped-run.js';
import { useCallback, useContext, useRef, useState } from 'react';
import type { RunView, ScenarioKind } from './requests';
import { SimulatorContext } from './simulator';

/** A run of any kind. `world` tells which. */
export type Run<W extends ScenarioKind = ScenarioKind> = {
  [Kind in W]: RunView<Kind> & { readonly world: Kind };
}[W];

export type Action = StandaloneAction | ElectionAction | EnsembleAction | ProtocolAction;

/** The inputs that determine a run. */
export type Inputs = Required<RunOptions<unknown>>;

export interface RunLoader<W extends ScenarioKind = ScenarioKind> {
  /** Null until the first run has been computed. */
  readonly run: Run<W> | null;
  readonly failure: string | null;
  readonly inputs: Inputs;
  /**
   * Computes the run for these inputs. `onLoad` is called as it replaces the old one, so that both changes are drawn
   * together. It is not called if the run fails, or if a later call overtakes this one.
   */
  readonly load: (inputs: Inputs, onLoad: (run: Run<W>) => void) => Promise<void>;
}

export function useRun<W extends ScenarioKind>(world: W, scenario: string, initialInputs: Inputs): RunLoader<W> {
  const simulator = useContext(SimulatorContext);
  const [inputs, setInputs] = useState(initialInputs);
  const [run, setRun] = useState<Run<W> | null>(null);
  const [failure, setFailure] = useState<string | null>(null);
  const latestInputs = useRef<Inputs | null>(null);
  const load = useCallback<RunLoader<W>['load']>(
    async (next, onLoad) => {
      // Set the inputs immediately, so that an action taken while the run is loading builds on them.
      setInputs(next);
      latestInputs.current = next;
      try {
        const newRun = { ...(await simulator.run(world, scenario, next)), world } as unknown as Run<W>;
        if (latestInputs.current !== next) return;
        setRun(newRun);
        setFailure(null);
        onLoad(newRun);
      } catch (error) {
        if (latestInputs.current === next) setFailure(error instanceof Error ? error.message : String(error));
      }
    },
    [simulator, world, scenario],
  );
  return { run, failure, inputs, load };
}

/** Adds an action, and discards those at the same frame or later, because they belong to another future. */
export const withAction = (inputs: Inputs, afterFrame: number, action: Action): Inputs => ({
  ...inputs,
  actions: [...inputs.actions.filter((earlier) => earlier.afterFrame < afterFrame), { afterFrame, action }],
});
