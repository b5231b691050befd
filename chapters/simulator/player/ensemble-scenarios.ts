/** The scenarios with an ensemble, by the names that pages use. */

import { threeServers } from '#08-cluster-startup/scenarios/three-servers.js';
import { answerIsLost } from '#13-curator/scenarios/lost-reply.js';
import { cacheIsLate } from '#13-curator/scenarios/stale-cache.js';
import { historiesMeet } from '#16-leader-follower-sync/scenarios/divergent-history.js';
import { readFromAFollower } from '#18-follower/scenarios/follower-read.js';
import { withoutAVote } from '#19-observer/scenarios/observer-read.js';
import { whoWakesUp } from '#21-distributed-lock/scenarios/herd-effect.js';
import { lockSplits } from '#21-distributed-lock/scenarios/paused-lock-holder.js';
import { clockSetBack } from '#22-distributed-id/scenarios/clock-set-back.js';
import { whoAnswers } from '#23-load-balancing/scenarios/strategy-comparison.js';
import { controllerWakesUp } from '#24-kafka-and-dubbo/scenarios/zombie-controller.js';
import { whichIsSick } from '#26-monitoring/scenarios/which-is-sick.js';
import { leaderDies } from '#29-zab/scenarios/leader-crash.js';
import { whoHasToAgree } from '#31-two-phase-commit-in-zookeeper/scenarios/quorum-versus-unanimity.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

export const ensembleScenarios: Readonly<Record<string, EnsembleScenario>> = {
  'three-servers': threeServers,
  'histories-meet': historiesMeet,
  'read-from-a-follower': readFromAFollower,
  'leader-dies': leaderDies,
  'who-has-to-agree': whoHasToAgree,
  'without-a-vote': withoutAVote,
  'who-wakes-up': whoWakesUp,
  'lock-splits': lockSplits,
  'who-answers': whoAnswers,
  'answer-is-lost': answerIsLost,
  'cache-is-late': cacheIsLate,
  'clock-set-back': clockSetBack,
  'controller-wakes-up': controllerWakesUp,
  'which-is-sick': whichIsSick,
};
