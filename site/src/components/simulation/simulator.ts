/** The page's client for a simulation worker, which starts on first use. */
import type { RunOptions } from '@simulator/player/stepped-run.js';
import { createContext } from 'react';
import type { RunView, ScenarioKind, WorkerRequest, WorkerResponse } from './requests';

/** Far longer than a run needs. A student's code can loop forever. */
const RESPONSE_TIMEOUT_MS = 60_000;

export class Simulator {
  private readonly createWorker: () => Worker;
  private worker: Worker | null = null;
  private lastId = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private readonly pending = new Map<number, { resolve(response: WorkerResponse): void; reject(error: Error): void }>();

  constructor(createWorker: () => Worker) {
    this.createWorker = createWorker;
  }

  async run<W extends ScenarioKind>(world: W, scenario: string, options: RunOptions<unknown>): Promise<RunView<W>> {
    const response = await this.send({ id: ++this.lastId, kind: 'run', world, scenario, options });
    if (response.kind !== 'run') throw new Error('unexpected simulator response to a run request');
    return response.run as RunView<W>;
  }

  /** @returns null if the run does not finish */
  async outcomeOf(
    world: ScenarioKind,
    scenario: string,
    seed: number,
    choices: Readonly<Record<string, string>>,
  ): Promise<string | null> {
    const response = await this.send({ id: ++this.lastId, kind: 'outcome', world, scenario, seed, choices });
    if (response.kind !== 'outcome') throw new Error('unexpected simulator response to an outcome request');
    return response.outcome;
  }

  /** Terminates the worker and rejects the pending requests. The next request starts a new worker. */
  stop(reason: string): void {
    clearTimeout(this.timer);
    this.worker?.terminate();
    this.worker = null;
    for (const { reject } of this.pending.values()) reject(new Error(reason));
    this.pending.clear();
  }

  private send(request: WorkerRequest): Promise<WorkerResponse> {
    this.worker ??= this.startWorker();
    this.worker.postMessage(request);
    return new Promise((resolve, reject) => {
      this.pending.set(request.id, { resolve, reject });
      if (this.pending.size === 1) this.restartTimer();
    });
  }

  private restartTimer(): void {
    clearTimeout(this.timer);
    if (this.pending.size === 0) return;
    const reason = `the run did not finish within ${RESPONSE_TIMEOUT_MS / 1000} seconds`;
    this.timer = setTimeout(() => this.stop(reason), RESPONSE_TIMEOUT_MS);
  }

  private startWorker(): Worker {
    const worker = this.createWorker();
    worker.onmessage = ({ data }: MessageEvent<WorkerResponse>) => {
      const caller = this.pending.get(data.id);
      this.pending.delete(data.id);
      this.restartTimer();
      if (data.kind === 'failure') caller?.reject(new Error(data.message));
      else caller?.resolve(data);
    };
    worker.onerror = ({ message }) => this.stop(message ?? 'the simulator cannot be loaded');
    return worker;
  }
}

/** By default, all panels share one worker that runs the book's code. A lab substitutes one that runs the student's. */
export const SimulatorContext = createContext(new Simulator(() => new Worker(new URL('./worker.ts', import.meta.url))));
