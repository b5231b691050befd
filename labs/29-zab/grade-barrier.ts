/** Checks a `QuorumBarrier` against its contract after every call. */
import { DiskError } from '#00-introduction/world.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { QuorumBarrier } from '#29-zab/new-epoch.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { isQuorum, sid } from '../runner/checks/quorum-kinds.js';
import { reach } from '../runner/checks/situations.js';
import { diskFailure, runMicrotasks } from './grade-epochs.js';
import { JOINT } from './grade-joint-quorum.js';

export const BARRIER_SITUATIONS = {
  half: 'an even ensemble, with exactly half',
  majorityIsNoQuorum: 'a majority of the voters that is not a quorum',
  minorityIsQuorum: 'a quorum that is not a majority of the voters',
  oldQuorumOnly: 'a quorum of the old configuration, but not of the new one',
  addAfterFailure: 'a server that is added after onQuorum has thrown',
} as const;

export class BarrierUnderTest {
  private readonly attempt: Attempt;
  private readonly verifier: QuorumVerifier;
  private readonly barrier: QuorumBarrier;
  private readonly addedIds = new Set<number>();
  private isBarrierResolved = false;
  private readonly onQuorumCounts = { returned: 0, thrown: 0 };

  constructor(attempt: Attempt, Class: typeof QuorumBarrier, verifier: QuorumVerifier) {
    this.attempt = attempt;
    this.verifier = verifier;
    this.barrier = attempt.construct('barrier', Class, verifier);
    void this.barrier.complete.then(() => {
      this.isBarrierResolved = true;
    });
  }

  /** Whether the barrier tries again after `onQuorum` has thrown is unspecified, so this asserts instead of comparing. */
  async add(id: number, isDiskBroken: boolean): Promise<void> {
    const { attempt, barrier, addedIds, onQuorumCounts: counts } = this;
    const thrownBefore = counts.thrown;
    const onQuorum = (): void => {
      attempt.equal(barrier.isComplete, false, 'whether the barrier is complete during onQuorum');
      counts.returned++;
    };
    const failingOnQuorum = (): void => {
      counts.thrown++;
      throw diskFailure();
    };
    addedIds.add(id);
    this.countQuorumSituations();
    if (thrownBefore > 0) reach(BARRIER_SITUATIONS.addAfterFailure);
    let hasThrown = false;
    try {
      barrier.add(sid(id), isDiskBroken ? failingOnQuorum : onQuorum);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      hasThrown = true;
    }
    await runMicrotasks();
    const isComplete = counts.thrown > 0 ? counts.returned > 0 : isQuorum(this.verifier, addedIds);
    attempt.equal(barrier.isComplete, isComplete, 'whether the barrier is complete');
    attempt.equal(this.isBarrierResolved, isComplete, 'whether barrier.complete has resolved');
    attempt.equal(counts.returned, isComplete ? 1 : 0, 'how often onQuorum ran');
    attempt.equal(hasThrown, counts.thrown > thrownBefore, 'whether add throws the error of onQuorum');
  }

  private countQuorumSituations(): void {
    const { verifier } = this;
    const { votingMembers } = verifier;
    const margin = 2 * [...this.addedIds].filter((id) => votingMembers.has(sid(id))).length - votingMembers.size;
    const hasQuorum = isQuorum(verifier, this.addedIds);
    if (margin === 0) reach(BARRIER_SITUATIONS.half);
    if (margin <= 0 && hasQuorum) reach(BARRIER_SITUATIONS.minorityIsQuorum);
    if (margin > 0 && !hasQuorum)
      reach(verifier === JOINT ? BARRIER_SITUATIONS.oldQuorumOnly : BARRIER_SITUATIONS.majorityIsNoQuorum);
  }
}
