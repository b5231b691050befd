/** Clients that write to the model server as fast as it answers, and the figures and timeline of such a run. */
import { Fifo } from '#runtime/fifo.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { formatCount } from '../runner/checks/budget.js';
import { host } from '../runner/checks/host.js';
import { FULL_LEVEL, type Timeline } from '../runner/grading/result.js';
import { COSTS_US } from './grade-event-loop.js';
import { MAX_BATCH_SIZE, ModelServer } from './grade-server.js';

export interface Workload {
  readonly clients: number;
  /** How many writes a client has outstanding. It sends a new one for each reply. */
  readonly depth: number;
  /** How many times a client replaces them. */
  readonly rounds: number;
  /** The clients start one after another within this time. */
  readonly rampUpMs: number;
  /** Runs the processor as a member of an ensemble does: without `append`, and with a `maxBatchSize` of 0. */
  readonly isMember?: boolean;
}

export interface Figures {
  readonly writesPerSecond: number;
  readonly p99Ms: number;
}

const TIMELINE_SLOTS = 60;
const SLOT_US = 400;

/** What no processor can exceed, because of the time that one write takes, the event loop, or the size of a batch. */
export function limitsOf({ clients, depth, rampUpMs }: Workload): Figures {
  const { fsync, roundTrip, message, prepare, apply } = COSTS_US;
  const latencyUs = roundTrip + fsync + 2 * message + prepare + apply;
  const usPerWrite = Math.max(
    latencyUs / (clients * depth),
    prepare + apply + (2 * message) / depth,
    fsync / MAX_BATCH_SIZE,
  );
  // Of the requests that arrive together, the last is read after all the others.
  const readingUs = rampUpMs === 0 ? (clients - 1) * (message + prepare) : 0;
  return { writesPerSecond: Math.round(1e6 / usPerWrite), p99Ms: (latencyUs + readingUs) / 1000 };
}

/** @throws {Mismatch} unless every write is answered as the contract requires */
export function measure(attempt: Attempt, workload: Workload): Promise<Figures & { readonly timeline: Timeline }> {
  return new Run(attempt, workload).measure();
}

interface Client {
  unsentCount: number;
  /** When each request was sent that the server has not read yet. */
  readonly unreadUs: Fifo<number>;
}

interface Write {
  readonly client: Client;
  readonly sentUs: number;
  readonly queuedUs: number;
}

type Span = readonly [fromUs: number, toUs: number];

class Run {
  private readonly workload: Workload;
  private readonly server: ModelServer;
  private readonly writes: Write[] = [];
  /** The writes that are applied, but whose replies are not written to the socket yet. */
  private readonly replies = new Map<Client, Write[]>();
  private readonly latenciesUs: number[] = [];
  private readonly spans: Record<'disk' | 'server' | 'network' | 'queue' | 'polling', Span[]> = {
    disk: [],
    server: [],
    network: [],
    queue: [],
    polling: [],
  };
  private socketWrites = 0;
  private endUs = 0;

  constructor(attempt: Attempt, workload: Workload) {
    this.workload = workload;
    const { fsyncMs = COSTS_US.fsync / 1000 } = host().selection;
    this.server = new ModelServer(attempt, {
      isSilent: true,
      ...(workload.isMember && { isMember: true, maxBatchSize: 0 }),
      fsyncUs: () => Math.round(fsyncMs * 1000),
      onFsync: (count, durationUs) => this.onFsync(count, durationUs),
      onEmptyTurn: () => this.addSpan('polling', COSTS_US.turn),
      onApply: (write) => this.onApply(this.writes[write - 1] as Write),
      onBatchDone: () => this.writeReplies(),
    });
  }

  async measure(): ReturnType<typeof measure> {
    const { clients, depth, rounds, rampUpMs } = this.workload;
    for (let i = 0; i < clients; i++) {
      const client = { unsentCount: depth * rounds, unreadUs: new Fifo<number>() };
      this.send(client, depth, Math.floor((i * rampUpMs * 1000) / clients));
    }
    const total = clients * depth * rounds;
    await this.server.run(total);
    const p99Us = this.latenciesUs.sort((a, b) => a - b)[Math.ceil(total * 0.99) - 1] as number;
    // A server with reads to serve has no processor time to spare, so it has to make up for the time that polling takes.
    const chargedUs = this.endUs + durationOf(this.spans.polling.filter(([fromUs]) => fromUs < this.endUs));
    const figures = { writesPerSecond: Math.round((total * 1e6) / chargedUs), p99Ms: p99Us / 1000 };
    return { ...figures, timeline: this.timeline(figures) };
  }

  private send(client: Client, wanted: number, atUs: number): void {
    const count = Math.min(wanted, client.unsentCount);
    client.unsentCount -= count;
    for (let i = 0; i < count; i++) client.unreadUs.push(atUs);
    if (count > 0) this.server.loop.at(atUs + COSTS_US.roundTrip / 2, () => this.read(client));
  }

  /** One read gets all the requests that have arrived on the socket. */
  private read(client: Client): void {
    const { loop } = this.server;
    const sentByUs = loop.nowUs - COSTS_US.roundTrip / 2;
    const hasRequest = (): boolean => (client.unreadUs.peek() ?? Number.POSITIVE_INFINITY) <= sentByUs;
    if (hasRequest()) this.spend('network', COSTS_US.message);
    while (hasRequest()) {
      this.spend('server', COSTS_US.prepare);
      this.writes.push({ client, sentUs: client.unreadUs.shift() as number, queuedUs: loop.nowUs });
      this.server.receive();
    }
  }

  private onFsync(count: number, durationUs: number): void {
    const { disk, queue } = this.spans;
    const { nowUs } = this.server.loop;
    disk.push([nowUs, nowUs + durationUs]);
    for (const { queuedUs } of this.writes.slice(queue.length, queue.length + count)) queue.push([queuedUs, nowUs]);
  }

  private onApply(write: Write): void {
    this.addSpan('server', COSTS_US.apply);
    const replies = this.replies.get(write.client) ?? [];
    replies.push(write);
    this.replies.set(write.client, replies);
  }

  private writeReplies(): void {
    for (const [client, writes] of this.replies) {
      this.spend('network', COSTS_US.message);
      this.socketWrites++;
      this.endUs = this.server.loop.nowUs + COSTS_US.roundTrip / 2;
      for (const { sentUs } of writes) this.latenciesUs.push(this.endUs - sentUs);
      this.send(client, writes.length, this.endUs);
    }
    this.replies.clear();
  }

  private spend(lane: 'server' | 'network', durationUs: number): void {
    this.server.loop.nowUs += durationUs;
    this.addSpan(lane, durationUs);
  }

  /** For work that has just ended. */
  private addSpan(lane: 'server' | 'network' | 'polling', durationUs: number): void {
    const { nowUs } = this.server.loop;
    this.spans[lane].push([nowUs - durationUs, nowUs]);
  }

  /** The lanes show the middle of the run, and their notes describe all of it. */
  private timeline({ writesPerSecond, p99Ms }: Figures): Timeline {
    const { disk, server, network, queue, polling } = this.spans;
    const windowUs = TIMELINE_SLOTS * SLOT_US;
    const startUs = Math.max(0, Math.round((this.endUs - windowUs) / 2));
    const total = this.writes.length;
    const busy = (spans: readonly Span[]): string => `busy ${Math.round((100 * durationOf(spans)) / this.endUs)}%`;
    const lane = (name: string, spans: readonly Span[], note: string): Timeline['lanes'][number] => {
      const levels = levelsOf(spans, startUs);
      const peak = Math.max(1, ...levels);
      return { name, note, levels: levels.map((level) => Math.ceil(FULL_LEVEL * (level / peak))).join('') };
    };
    return {
      caption: `${formatCount(writesPerSecond)} writes per second, p99 latency ${format(p99Ms)} ms. The bars show ${windowUs / 1000} ms of the run.`,
      lanes: [
        lane('disk', disk, `${busy(disk)}; writes per fsync: ${format(total / disk.length)}`),
        lane('queue', queue, `a write waits ${format(durationOf(queue) / total / 1000)} ms for its fsync to start`),
        lane('requests', server, `${busy(server)} preparing and applying`),
        lane('network', network, `${busy(network)}; replies per message: ${format(total / this.socketWrites)}`),
        ...(polling.length > 0
          ? [
              lane(
                'polling',
                polling,
                `${busy(polling)} with ${formatCount(polling.length)} empty turns, which count twice`,
              ),
            ]
          : []),
      ],
    };
  }
}

const format = (value: number): string => formatCount(Math.round(value * 10) / 10);

const durationOf = (spans: readonly Span[]): number => spans.reduce((sum, [fromUs, toUs]) => sum + toUs - fromUs, 0);

/** For each slot of the timeline, how many spans are open on average. */
function levelsOf(spans: readonly Span[], startUs: number): number[] {
  return Array.from({ length: TIMELINE_SLOTS }, (_, slot) => {
    const slotUs = startUs + slot * SLOT_US;
    let openUs = 0;
    for (const span of spans) openUs += Math.max(0, Math.min(span[1], slotUs + SLOT_US) - Math.max(span[0], slotUs));
    return openUs / SLOT_US;
  });
}
