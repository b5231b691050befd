import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { sameVote, type Vote } from '#14-leader-election/vote.js';
import { proves } from '#tests/harness/proves.js';

const LOOKING: Vote = {
  leader: serverId(3n),
  zxid: zxid(0x1_0000_0007n),
  peerEpoch: 1n,
  electionEpoch: 5n,
  state: 'looking',
  version: 2,
};

const CHANGES: [string, Partial<Vote>][] = [
  ['leader', { leader: serverId(2n) }],
  ['zxid', { zxid: zxid(0x1_0000_0008n) }],
  ['electionEpoch', { electionEpoch: 6n }],
  ['peerEpoch', { peerEpoch: 2n }],
];

describe('sameVote', () => {
  const [follower, leader]: Vote[] = [
    { ...LOOKING, state: 'following' },
    { ...LOOKING, state: 'leading' },
  ] as const;

  test.each(CHANGES)('if either sender is looking, a different %s makes the votes differ', (_, change) => {
    expect(sameVote(LOOKING, { ...LOOKING, version: 1 })).toBe(true);
    expect(sameVote(LOOKING, { ...LOOKING, ...change })).toBe(false);
    expect(sameVote({ ...follower, ...change }, LOOKING)).toBe(false);
    expect(sameVote(LOOKING, { ...leader, ...change })).toBe(false);
    proves('EL-10');
  });

  test.each(CHANGES)('if neither sender is looking, only leader and peerEpoch matter: %s', (field, change) => {
    const matters = field === 'leader' || field === 'peerEpoch';
    expect(sameVote(follower, { ...leader, ...change })).toBe(!matters);
    proves('EL-10');
  });

  test('compares only the leader if neither is looking and one release does not send its epoch', () => {
    const old = { ...leader, version: 0, peerEpoch: -1n };
    expect(sameVote(follower, old)).toBe(true);
    expect(sameVote(old, follower)).toBe(true);
    expect(sameVote({ ...follower, version: 0 }, old)).toBe(false);
    expect(sameVote(follower, { ...old, leader: serverId(1n) })).toBe(false);
    proves('EL-10');
  });
});
