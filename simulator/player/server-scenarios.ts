/** The standalone scenarios, by the names that pages use. */

import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { crashLosesUnsyncedWrite } from '#simulator/scenarios/00-introduction/crash-loses-unsynced-write.js';
import { leaderCrashes } from '#simulator/scenarios/00-introduction/leader-crashes.js';
import { threeWorkers } from '#simulator/scenarios/00-introduction/three-workers.js';
import { twoUpdates } from '#simulator/scenarios/01-data-model/two-updates.js';
import { watchAndReadAgain } from '#simulator/scenarios/02-watch/watch-and-read-again.js';
import { aclNotInherited } from '#simulator/scenarios/03-acl/acl-not-inherited.js';
import { fragmentedFrames } from '#simulator/scenarios/06-network-protocol/fragmented-frames.js';
import { freePlay } from '#simulator/scenarios/07-standalone-startup/free-play.js';
import { powerLossDuringWrite } from '#simulator/scenarios/07-standalone-startup/power-loss-during-write.js';
import { sessionOutlivesConnection } from '#simulator/scenarios/09-session-creation/session-outlives-connection.js';
import { duplicateWrite } from '#simulator/scenarios/10-client-cnxn/duplicate-write.js';
import { sessionExpiresTakesEphemerals } from '#simulator/scenarios/11-session-buckets/session-expires-takes-ephemerals.js';
import { outstandingWrite } from '#simulator/scenarios/12-request-processors/outstanding-write.js';
import { fuzzySnapshot } from '#simulator/scenarios/32-storage/fuzzy-snapshot.js';

export const scenarios: Readonly<Record<string, ServerStory>> = {
  'three-workers': threeWorkers,
  'crash-loses-unsynced-write': crashLosesUnsyncedWrite,
  'fragmented-frames': fragmentedFrames,
  'power-loss-during-write': powerLossDuringWrite,
  'session-expires-takes-ephemerals': sessionExpiresTakesEphemerals,
  'session-outlives-connection': sessionOutlivesConnection,
  'leader-crashes': leaderCrashes,
  'two-updates': twoUpdates,
  'watch-and-read-again': watchAndReadAgain,
  'outstanding-write': outstandingWrite,
  'acl-not-inherited': aclNotInherited,
  'duplicate-write': duplicateWrite,
  'fuzzy-snapshot': fuzzySnapshot,
  'free-play': freePlay,
};
