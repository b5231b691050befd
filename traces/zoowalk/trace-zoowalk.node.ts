/** Runs a scenario on Zoowalk's own servers and shell, with probes. */
import { existsSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { spawnInteractive } from '#tests/processes/interactive-process.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';
import type { ZoowalkObservation } from '../recording.js';
import { type Launcher, RealStage } from '../run/real-stage.node.js';
import type { Scenario } from '../scenario.js';
import { bundleWithProbes, ZOOWALK_ENTRY_POINT } from './instrument.node.js';
import { pairCalls } from './pair-calls.js';
import type { Call } from './probe.node.js';

/** Nothing pauses these servers. If a starved leader misses its follower, it must give up and be elected again. */
const INIT_LIMIT_TICKS = '10';
const RECIPE_CLIENT = fileURLToPath(new URL('../clients/recipe-client.node.ts', import.meta.url));

/**
 * @returns an observation for each step; null where Zoowalk has none
 * @throws {Error} (as a rejection) if a step is not reached
 */
export async function traceZoowalk(scenario: Scenario, timeoutMs: number): Promise<(ZoowalkObservation | null)[]> {
  const directory = createTempDirectory();
  using _ = { [Symbol.dispose]: () => removeTempDirectory(directory) };
  const [program, log] = [join(directory, 'traced.mjs'), join(directory, 'calls.jsonl')];
  await bundleWithProbes(ZOOWALK_ENTRY_POINT, scenario.steps, program);
  await using stage = await RealStage.create(scenario, zoowalkLauncher(scenario, program, log), timeoutMs);
  await scenario.run(stage);

  // The last line may be incomplete.
  const readCalls = (): Call[] =>
    readFileSync(log, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Call);
  const pair = (): (ZoowalkObservation | null)[] => pairCalls(scenario.steps, readCalls());
  // The last steps may come after the end of the script. If one never does, `pair` says which.
  await stage.until('all steps are done', () => succeeds(pair)).catch(() => {});
  return pair();
}

function succeeds(action: () => unknown): boolean {
  try {
    action();
    return true;
  } catch {
    return false;
  }
}

function zoowalkLauncher({ properties = {}, steps }: Scenario, program: string, log: string): Launcher {
  const JVMFLAGS = Object.entries(properties)
    .map(([key, value]) => `-D${key}=${value}`)
    .join(' ');
  const pauseFileOf = (name: string): string => join(dirname(log), `${name}.pause`);
  const stallFileOf = (name: string): string => join(dirname(log), `${name}.stall`);
  const envOf = (name: string): Record<string, string> => ({
    ZOOWALK_TRACE_PROCESS: name,
    ZOOWALK_TRACE_LOG: log,
    ZOOWALK_TRACE_PAUSE: pauseFileOf(name),
    ZOOWALK_TRACE_STALL: stallFileOf(name),
  });
  return {
    isApache: false,
    record: async () => writeFileSync(log, ''),
    async pause(name) {
      writeFileSync(pauseFileOf(name), '');
      await eventually(`${name} is paused`, () => !existsSync(pauseFileOf(name)));
    },
    async stall(name, part) {
      if (part === 'commit thread') return () => {};
      writeFileSync(stallFileOf(name), '');
      return () => unlinkSync(stallFileOf(name));
    },
    startServer: (name, files) =>
      startZoowalkProcess({
        ...files,
        config: { ...files.config, initLimit: INIT_LIMIT_TICKS },
        program: [program],
        env: { ...envOf(name), JVMFLAGS },
      }),
    startShell: async (name, args) => spawnInteractive(process.execPath, [program, 'cli', ...args], envOf(name)),
    async startRecipeClient(name, args) {
      const client = join(dirname(program), `${name}.mjs`);
      await bundleWithProbes(RECIPE_CLIENT, steps, client);
      return spawnInteractive(process.execPath, [client, ...args], envOf(name));
    },
  };
}
