/**
 * The sequences of `npm run test:all`. They are written out, so that a change to the generator cannot weaken them. Apache's servers
 * survive them; after a change, confirm that with `npm run operations -- --short --always-oracle`.
 */
import { parseSteps, type Step } from '#tests/operations/steps.js';

const DATA_PROCEDURES: readonly Step[] = [
  'separate-logs start:1,2,3,4 write:20',
  // An idle Apache leader sends its follower a snapshot, which leaves a gap in its logs. Zoowalk then leads from those files.
  // The first restart begins a second log: from a single one, Apache would send a DIFF.
  'stop:4 stop:3 restart:2 write:600 stop:1,2 swap:2,3 start:1,2,3',
  'stop:1 write:10 stop:2,3 swap:2,3 start:3,1,2,4 check',
  // A migration copies the snapshot of a newly elected leader.
  'write:20 stop:1,2,3,4 start:1,2 backup-newest:leader restore-files:1,2 start:1,2,3 check',
  // A cron job counts files.
  'load:on large:60 keep-newest:1,2,3 restart:leader check',
  // The restored znodes are newer than the snapshot's name says. They must reach an empty member, and survive a restart.
  'backup-download:1 load:off restore-zero:1,2 start:1,2,3 check restart:1,2,3 check',
  'load:on purge:1 kill:1 wipe:1 start:1 check',
].flatMap(parseSteps);

const MEMBERSHIP_PROCEDURES: readonly Step[] = [
  // Member 3 is down, so the new quorum needs the new member.
  'quorum-tls set:reconfigEnabled=true start:1,2 write:20 load:on add start:3 check',
  // A removed member returns with its old data.
  'remove write:20 add check remove',
  // Only member 1 survives.
  'load:off check kill:1,2,3 wipe:2,3 start:1,2,3 check',
].flatMap(parseSteps);

export const SHORT_SEQUENCES: readonly (readonly Step[])[] = [DATA_PROCEDURES, MEMBERSHIP_PROCEDURES];
