/** Runs request sequences against two servers in lockstep and stops at the first unexplained difference. */
import { OpCode } from '#06-network-protocol/opcodes.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { type Difference, type ExplainedCounts, ObservationComparator } from '#tests/differential/compare.js';
import { type NormalizationCounts, Normalizer, TxnTimes } from '#tests/differential/normalize.js';
import type { Fields, Observation, Value } from '#tests/differential/observation.js';
import { SequenceExecutor } from '#tests/differential/sequence-executor.node.js';
import type { Slot, Step } from '#tests/differential/step.js';

/** Earlier releases of Apache ZooKeeper answer some of the generated requests differently (DV-01 to DV-05). */
export const COMPARABLE_SINCE = '3.9.3';

/** Settings for both servers: ticks short enough to wait for session expiration, and no background deletions. */
export const differentialProperties: Readonly<Record<string, string>> = {
  'zookeeper.extendedTypesEnabled': 'true',
  'zookeeper.enforceQuota': 'true',
  'zookeeper.forceSync': 'no',
  'znode.container.checkIntervalMs': '86400000',
  // super:super
  'zookeeper.DigestAuthenticationProvider.superDigest': 'super:gG7s8t3oDEtIqF6DM9LlI/R+9Ss=',
};
export const differentialConfig: Readonly<Record<string, string>> = {
  tickTime: '100',
  maxSessionTimeout: '2000000',
  maxClientCnxns: '0',
  // No server restarts, so an fsync would only delay each write.
  forceSync: 'no',
};

export interface Failure {
  /** An index into the sequence. Equal to its length if the final comparison failed. */
  readonly stepIndex: number;
  readonly difference: Difference;
  /** Zoowalk's observations for the preceding steps, for the transcript. */
  readonly history: readonly (readonly Observation[])[];
}

export type ReplyCounts = Map<string, { readonly succeeded: number; readonly failed: number }>;

export interface ServerInfo {
  readonly port: number;
}

export class DifferentialRunner implements AsyncDisposable {
  readonly normalizationCounts: NormalizationCounts = new Map();
  /** The number of steps compared. */
  steps = 0;
  /** Success and failure counts per operation. */
  readonly replyCounts: ReplyCounts = new Map();
  private readonly comparator: ObservationComparator = new ObservationComparator();
  private readonly apache: Side;
  private readonly zoowalk: Side;
  private sequences = 0;

  private constructor(apache: Side, zoowalk: Side) {
    this.apache = apache;
    this.zoowalk = zoowalk;
  }

  /** Sequences run under `/d1`, `/d2` and so on, so no other run may use those paths on these servers. */
  static async start(apache: ServerInfo, zoowalk: ServerInfo): Promise<DifferentialRunner> {
    const sides = await Promise.all([connectAdmin(apache), connectAdmin(zoowalk)]);
    return new DifferentialRunner(...sides);
  }

  get explained(): ExplainedCounts {
    return this.comparator.explained;
  }

  /** @returns null if the two servers behaved identically */
  async run(sequence: readonly Step[]): Promise<Failure | null> {
    this.sequences++;
    const root = `/d${this.sequences}`;
    const [apache, zoowalk] = await Promise.all([
      this.startSequence(this.apache, root),
      this.startSequence(this.zoowalk, root),
    ]);
    await using _apache = apache.executor;
    await using _zoowalk = zoowalk.executor;
    const history: Observation[][] = [];
    for (const [stepIndex, step] of [...sequence, null].entries()) {
      const executeStep = async ({ executor, normalizer }: SequenceContext): Promise<Observation[]> =>
        normalizer.normalizeStep(step, step === null ? await executor.finish() : await executor.execute(step));
      const [theirs, ours] = await Promise.all([executeStep(apache), executeStep(zoowalk)]);
      this.steps++;
      if (step?.kind === 'requests') this.countReplies(step.slot, ours);
      const difference = this.comparator.compare(theirs, ours);
      if (difference) return { stepIndex, difference, history };
      history.push(ours);
    }
    return null;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { admin } of [this.apache, this.zoowalk]) admin[Symbol.dispose]();
  }

  private countReplies(slot: Slot, observations: readonly Observation[]): void {
    for (const { kind, about, fields, slot: seenBy } of observations) {
      if (kind !== 'reply' || seenBy !== slot) continue;
      const label = about.startsWith('opcode') ? 'malformed requests' : about;
      const counts = this.replyCounts.get(label) ?? { succeeded: 0, failed: 0 };
      const isFailure = fields.err !== 0 || (Array.isArray(fields.body) && fields.body.some(isError));
      this.replyCounts.set(label, {
        succeeded: counts.succeeded + (isFailure ? 0 : 1),
        failed: counts.failed + (isFailure ? 1 : 0),
      });
    }
  }

  private async startSequence(side: Side, root: string): Promise<SequenceContext> {
    const executor = await SequenceExecutor.start(side.port, root, side.admin);
    const normalizer = new Normalizer({
      counts: this.normalizationCounts,
      baseZxid: executor.baseZxid,
      times: side.times,
    });
    return { executor, normalizer };
  }
}

const isError = (result: Value): boolean => (result as Fields).type === OpCode.error;

interface Side extends ServerInfo {
  readonly times: TxnTimes;
  readonly admin: RawSession;
}

interface SequenceContext {
  readonly executor: SequenceExecutor;
  readonly normalizer: Normalizer;
}

async function connectAdmin(server: ServerInfo): Promise<Side> {
  const admin = await openSession(server.port, { timeoutMs: 2_000_000 });
  await admin.call('auth', { type: 0, scheme: 'digest', auth: Buffer.from('super:super') });
  return { port: server.port, admin, times: new TxnTimes(Date.now) };
}
