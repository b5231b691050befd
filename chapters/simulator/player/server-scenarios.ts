/** The standalone scenarios, by the names that pages use. */
import { crashLosesUnsyncedWrite } from '#00-introduction/scenarios/crash-loses-unsynced-write.js';
import { leaderCrashes } from '#00-introduction/scenarios/leader-crashes.js';
import { threeWorkers } from '#00-introduction/scenarios/three-workers.js';
import { twoUpdates } from '#01-data-model/scenarios/two-updates.js';
import { watchAndReadAgain } from '#02-watch/scenarios/watch-and-read-again.js';
import { aclNotInherited } from '#03-acl/scenarios/acl-not-inherited.js';
import { fragmentedFrames } from '#06-network-protocol/scenarios/fragmented-frames.js';
import { freePlay } from '#07-standalone-startup/scenarios/free-play.js';
import { powerLossDuringWrite } from '#07-standalone-startup/scenarios/power-loss-during-write.js';
import { sessionOutlivesConnection } from '#09-session-creation/scenarios/session-outlives-connection.js';
import { duplicateWrite } from '#10-client-cnxn/scenarios/duplicate-write.js';
import { sessionExpiresTakesEphemerals } from '#11-session-buckets/scenarios/session-expires-takes-ephemerals.js';
import { outstandingWrite } from '#12-request-processors/scenarios/outstanding-write.js';
import { fuzzySnapshot } from '#32-storage/scenarios/fuzzy-snapshot.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';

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
