/** The ensemble scenarios, by the names that pages use. */

import { steadyWrites } from '#00-introduction/scenarios/steady-writes.js';
import { threeServers } from '#08-cluster-startup/scenarios/three-servers.js';
import { lostReply } from '#13-curator/scenarios/lost-reply.js';
import { staleCache } from '#13-curator/scenarios/stale-cache.js';
import { divergentHistory } from '#16-leader-follower-sync/scenarios/divergent-history.js';
import { pipelinedWrites } from '#17-leader/scenarios/pipelined-writes.js';
import { quorumWrite } from '#17-leader/scenarios/quorum-write.js';
import { followerRead } from '#18-follower/scenarios/follower-read.js';
import { staleRead } from '#18-follower/scenarios/stale-read.js';
import { observerRead } from '#19-observer/scenarios/observer-read.js';
import { herdEffect } from '#21-distributed-lock/scenarios/herd-effect.js';
import { lockMoves } from '#21-distributed-lock/scenarios/lock-moves.js';
import { fencingToken, pausedLockHolder } from '#21-distributed-lock/scenarios/paused-lock-holder.js';
import { clockSetBack } from '#22-distributed-id/scenarios/clock-set-back.js';
import { strategyComparison } from '#23-load-balancing/scenarios/strategy-comparison.js';
import { zombieController } from '#24-kafka-and-dubbo/scenarios/zombie-controller.js';
import { diagnoseEnsemble } from '#26-monitoring/scenarios/diagnose-ensemble.js';
import { committedLogGap } from '#29-zab/scenarios/bugs/committed-log-gap.js';
import { earlyAck } from '#29-zab/scenarios/bugs/early-ack.js';
import { earlyEpoch } from '#29-zab/scenarios/bugs/early-epoch.js';
import { staleSync } from '#29-zab/scenarios/bugs/stale-sync.js';
import { unappliedProposal } from '#29-zab/scenarios/bugs/unapplied-proposal.js';
import { leaderCrash } from '#29-zab/scenarios/leader-crash.js';
import { twoLeaders } from '#29-zab/scenarios/two-leaders.js';
import { quorumVersusUnanimity } from '#31-two-phase-commit-in-zookeeper/scenarios/quorum-versus-unanimity.js';
import { capstoneEnsemble } from '#33-outlook/scenarios/capstone-ensemble.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';

export const ensembleScenarios: Readonly<Record<string, EnsembleStory>> = {
  'three-servers': threeServers,
  'steady-writes': steadyWrites,
  'capstone-ensemble': capstoneEnsemble,
  'quorum-write': quorumWrite,
  'stale-read': staleRead,
  'two-leaders': twoLeaders,
  'divergent-history': divergentHistory,
  'pipelined-writes': pipelinedWrites,
  'follower-read': followerRead,
  'leader-failover': leaderCrash,
  'quorum-versus-unanimity': quorumVersusUnanimity,
  'observer-read': observerRead,
  'herd-effect': herdEffect,
  'lock-moves': lockMoves,
  'paused-lock-holder': pausedLockHolder,
  'fencing-token': fencingToken,
  'strategy-comparison': strategyComparison,
  'lost-reply': lostReply,
  'stale-cache': staleCache,
  'clock-set-back': clockSetBack,
  'zombie-controller': zombieController,
  'diagnose-ensemble': diagnoseEnsemble,
  'committed-log-gap': committedLogGap,
  'early-ack': earlyAck,
  'early-epoch': earlyEpoch,
  'stale-sync': staleSync,
  'unapplied-proposal': unappliedProposal,
};
