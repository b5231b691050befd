/** Something that a simulated client does, disturbed once in each run, at another moment each time. */
import type { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

/**
 * Begins anew for each event that the simulation has between the beginning of an action and its end.
 * @param start everything up to the action, which `act` begins
 * @param look is given what the action has come to
 * @returns how many runs there were
 */
export async function disturbAtEachStep<Run extends { readonly zoo: SimulatedServer }, Result>(
  start: () => Promise<Run>,
  act: (run: Run) => Promise<Result>,
  disturb: (run: Run) => void | Promise<void>,
  look: (run: Run, result: Result) => Promise<void>,
): Promise<number> {
  for (let step = 0; ; step++) {
    const run = await start();
    const { simulation } = run.zoo;
    const first = simulation.eventCount;
    let isOver = false;
    const result = act(run).finally(() => {
      isOver = true;
    });
    await simulation.runUntil(() => isOver || simulation.eventCount === first + step);
    if (isOver) return step;
    await disturb(run);
    await look(run, await run.zoo.settle(result));
  }
}
