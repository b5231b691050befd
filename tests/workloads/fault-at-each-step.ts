/** Reruns a simulated client action, injecting one fault at a different point in each run. */
import type { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

/**
 * Runs once for each simulation event between the start and the end of the action.
 * @param start sets up a run, up to the point where `act` starts the action
 * @param verify checks the action's result
 * @returns the number of runs
 */
export async function injectFaultAtEachStep<Run extends { readonly zoo: SimulatedServer }, Result>(
  start: () => Promise<Run>,
  act: (run: Run) => Promise<Result>,
  injectFault: (run: Run) => void | Promise<void>,
  verify: (run: Run, result: Result) => Promise<void>,
): Promise<number> {
  for (let step = 0; ; step++) {
    const run = await start();
    const { simulation } = run.zoo;
    const firstEvent = simulation.eventCount;
    let isDone = false;
    const result = act(run).finally(() => {
      isDone = true;
    });
    await simulation.runUntil(() => isDone || simulation.eventCount === firstEvent + step);
    if (isDone) return step;
    await injectFault(run);
    await verify(run, await run.zoo.settle(result));
  }
}
