/** The standalone scenarios, by the names that pages use. */
import { crashLosesUnsyncedWrite } from '#00-introduction/scenarios/crash-loses-unsynced-write.js';
import { leaderCrashes } from '#00-introduction/scenarios/leader-crashes.js';
import { threeWorkers } from '#00-introduction/scenarios/three-workers.js';
import { twoUpdates } from '#01-data-model/scenarios/two-updates.js';
import { watchAndReadAgain } from '#02-watch/scenarios/watch-and-read-again.js';
import { openBelowClosed } from '#03-acl/scenarios/open-below-closed.js';
import { framesCutByTheNetwork } from '#06-network-protocol/scenarios/frames-cut-by-the-network.js';
import { freePlay } from '#07-standalone-startup/scenarios/free-play.js';
import { writeOvertakenByPowerCut } from '#07-standalone-startup/scenarios/write-overtaken-by-power-cut.js';
import { sessionOutlivesConnection } from '#09-session-creation/scenarios/session-outlives-connection.js';
import { paidTwice } from '#10-client-cnxn/scenarios/paid-twice.js';
import { sessionExpiresTakesEphemerals } from '#11-session-buckets/scenarios/session-expires-takes-ephemerals.js';
import { notThereYet } from '#12-request-processors/scenarios/not-there-yet.js';
import { fuzzySnapshot } from '#32-storage/scenarios/snapshot-of-no-moment.js';
import type { Scenario } from '#simulator/player/scenario.js';

export const scenarios: Readonly<Record<string, Scenario>> = {
  'three-workers': threeWorkers,
  'crash-loses-unsynced-write': crashLosesUnsyncedWrite,
  'frames-cut-by-the-network': framesCutByTheNetwork,
  'write-overtaken-by-power-cut': writeOvertakenByPowerCut,
  'session-expires-takes-ephemerals': sessionExpiresTakesEphemerals,
  'session-outlives-connection': sessionOutlivesConnection,
  'leader-crashes': leaderCrashes,
  'two-updates': twoUpdates,
  'watch-and-read-again': watchAndReadAgain,
  'not-there-yet': notThereYet,
  'open-below-closed': openBelowClosed,
  'paid-twice': paidTwice,
  'snapshot-of-no-moment': fuzzySnapshot,
  'free-play': freePlay,
};
