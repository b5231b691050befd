/**
 * Workers that make ids while servers and connections fail, machines stand still or crash, and clocks jump. There are hardly
 * more numbers than workers, so each number goes from hand to hand.
 */
import { expect, test } from 'vitest';
import { ignoreSessionLoss } from '#21-distributed-lock/simulation/lock-workload.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { MAX_WORKERS, snowflakeParts } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { EnsembleFaultInjector } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const MACHINES = ['w1', 'w2', 'w3'];
const FREE_NUMBERS = 4;
const SESSION_TIMEOUT_MS = 4000;
const LONGEST_PAUSE_MS = 40;
const LONGEST_JUMP_MS = 20_000;

interface Ids {
  next(limits: { timeoutMs: number }): Promise<bigint | number>;
}

class Run {
  /** Who has made each id: the name of a machine, and which of its programs. */
  readonly makers = new Map<bigint | number, string>();
  readonly doubles: string[] = [];
  private readonly zoo: SimulatedEnsemble;
  private programs = 0;
  private isStopped = false;

  private constructor(seed: number) {
    this.zoo = new SimulatedEnsemble({ seed, server: { tickTimeMs: 500 } });
  }

  static async of(seed: number, makeIds: (client: Client) => Ids): Promise<Run> {
    const run = new Run(seed);
    const { simulation } = run.zoo;
    const plan = createEnsemblePlan(seed, { participants: 3, observers: 0 });
    const faults = new EnsembleFaultInjector(run.zoo, plan.disks, MACHINES, () => false);
    await run.zoo.settle(run.zoo.startAll());
    await run.takeMostNumbers();
    for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.inject(fault));
    for (let atMs = 0; atMs < plan.durationMs; atMs += 500) simulation.schedule(atMs, () => run.strikeWorker(makeIds));
    for (const name of MACHINES) run.start(name, makeIds);
    await simulation.runFor(plan.durationMs);
    faults.healAll();
    await simulation.runFor(10_000);
    run.isStopped = true;
    return run;
  }

  /** So often a number was had by another program than before. */
  get changesOfHands(): number {
    const last = new Map<number, string>();
    let changes = 0;
    for (const [id, maker] of this.makers) {
      const { worker } = snowflakeParts(BigInt(id));
      if (last.get(worker) !== maker) changes++;
      last.set(worker, maker);
    }
    return changes;
  }

  private async takeMostNumbers(): Promise<void> {
    const client = await this.zoo.settle(this.zoo.connect('w0'));
    await this.zoo.settle(client.ensurePath('/ids/workers'));
    const taken = Array.from(
      { length: MAX_WORKERS - FREE_NUMBERS },
      (_, number) => `/ids/workers/${FREE_NUMBERS + number}`,
    );
    await this.zoo.settle(client.multi(taken.map((path) => ({ op: 'create' as const, path }))));
  }

  private strikeWorker(makeIds: (client: Client) => Ids): void {
    const { random } = this.zoo.simulation;
    const name = MACHINES[random.integer(MACHINES.length)] as string;
    const machine = this.zoo.simulation.machine(name);
    const what = random.integer(4);
    if (what === 0) machine.freeze(random.integer(2 * SESSION_TIMEOUT_MS));
    if (what === 1) {
      machine.crash();
      machine.restart();
      this.start(name, makeIds);
    }
    if (what > 0) machine.jumpWallClock(random.integer(LONGEST_JUMP_MS) - LONGEST_JUMP_MS / 2);
  }

  private start(name: string, makeIds: (client: Client) => Ids): void {
    const program = `${name} (program ${++this.programs})`;
    void this.work(name, program, makeIds);
  }

  private async work(name: string, program: string, makeIds: (client: Client) => Ids): Promise<void> {
    while (!this.isStopped) {
      const client = await this.zoo.connect(name, { sessionTimeoutMs: SESSION_TIMEOUT_MS }).catch(ignoreSessionLoss);
      if (!client) continue;
      const ids = makeIds(client);
      for (let id = await ids.next({ timeoutMs: 5000 }).catch(ignoreSessionLoss); id !== null; ) {
        const maker = this.makers.get(id);
        if (maker !== undefined) this.doubles.push(`${id} is of ${maker} and of ${program}`);
        this.makers.set(id, program);
        const pauseMs = client.world.random.integer(LONGEST_PAUSE_MS);
        await new Promise<void>((resolve) => {
          client.world.clock.schedule(pauseMs, resolve);
        });
        id = await ids.next({ timeoutMs: 5000 }).catch(ignoreSessionLoss);
      }
      await client.close();
    }
  }
}

type Client = Awaited<ReturnType<SimulatedEnsemble['connect']>>;

const SEEDS = Array.from({ length: 2 }, (_, index) => index + 1);

test('no id is made twice, whatever becomes of clocks, workers and servers', async () => {
  for (const seed of SEEDS) {
    const run = await Run.of(seed, (client) => new SnowflakeIds(client, '/ids'));
    expect({ seed, doubles: run.doubles }).toEqual({ seed, doubles: [] });
    expect(run.makers.size).toBeGreaterThan(300);
    expect(run.changesOfHands).toBeGreaterThan(5);
  }
});

test('no number of a sequence is given out twice', async () => {
  for (const seed of SEEDS) {
    const run = await Run.of(seed, (client) => new Sequence(client, '/numbers', { blockSize: 5 }));
    expect({ seed, doubles: run.doubles }).toEqual({ seed, doubles: [] });
    expect(run.makers.size).toBeGreaterThan(300);
  }
});
