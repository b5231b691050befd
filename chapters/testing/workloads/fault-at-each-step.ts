/** Something that a simulated client does, disturbed once in each run, at another moment each time. */
import type { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

/**
 * Begins anew for each event that the simulation has between the beginning of an action and its end.
 * @param start everything up to the action, which `act` begins
 * @param verify is given what the action has come to
 * @returns how many runs there were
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
