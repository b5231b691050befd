/** The handlers of the votes and the state changes in an election scenario. */
import type {
  ElectionEntry,
  ElectionMessageEntry,
  ServerEntry,
} from '#simulator/cluster/election/election-transcript.js';
import { firstWord, handledBy, type Step } from '#simulator/player/handlers/step.js';

export function voteStep({ to, vote, arrivedMs }: ElectionMessageEntry, entries: readonly ElectionEntry[]): Step {
  if (vote === null) return 'unknown';
  const lastChange = entries.findLast(
    (entry): entry is ServerEntry => entry.kind === 'server' && entry.machine === to && entry.atMs <= (arrivedMs ?? 0),
  );
  // If the receiver changes its state in the same instant, the entries do not tell which came first.
  if (lastChange === undefined || lastChange.atMs === arrivedMs) return handledBy('FastLeaderElection.received');
  if (!startsElection(lastChange)) return handledBy('FastLeaderElection.reply');
  return handledBy(
    vote.state === 'looking' ? 'ElectionRound.onLookingNotification' : 'ElectionRound.onEstablishedNotification',
    'FastLeaderElection.received',
  );
}

export function stateChangeStep(entry: ServerEntry, entries: readonly ElectionEntry[]): Step {
  if (startsElection(entry)) return handledBy('FastLeaderElection.lookForLeader');
  if (firstWord(entry.text) === 'synchronized,') return 'fake';
  const joinsLeader = entries.some(
    (other) =>
      other.kind === 'message' &&
      other.to === entry.machine &&
      other.arrivedMs === entry.atMs &&
      other.vote?.state !== 'looking',
  );
  return handledBy(
    joinsLeader ? 'ElectionRound.onEstablishedNotification' : 'ElectionRound.remainingWaitMs',
    'FastLeaderElection.finishElection',
  );
}

const startsElection = ({ text }: ServerEntry): boolean => text === 'starts' || text.startsWith('returns to LOOKING');
