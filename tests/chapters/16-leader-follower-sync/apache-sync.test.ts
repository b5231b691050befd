/** A member rejoins a leader of the other implementation and is synchronized by TRUNC, DIFF and SNAP in turn. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createRequest } from '#tests/clients/requests.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { readConvergedTree } from '#tests/processes/converged-tree.node.js';
import { EnsembleUnderTest, type Implementation } from '#tests/processes/ensemble-under-test.node.js';

interface Case {
  readonly leader: Implementation;
  readonly learner: Implementation;
  /**
   * The expected log lines. They come from Apache's server, except for a TRUNC that it sends, which it does not log.
   */
  readonly logPatterns: { readonly diff: RegExp; readonly trunc: RegExp; readonly snap: RegExp };
}

const CASES: readonly Case[] = [
  {
    leader: 'ours',
    learner: 'apache',
    logPatterns: {
      diff: /Getting a diff from the leader/,
      trunc: /Truncating log to get in sync/,
      snap: /Getting a snapshot/,
    },
  },
  {
    leader: 'apache',
    learner: 'ours',
    logPatterns: {
      diff: /Sending DIFF zxid=/,
      trunc: /truncating the log after zxid 0x/,
      snap: /Sending snapshot last zxid of peer/,
    },
  },
];

/** Expiring a session is a write, which would change how the leader synchronizes the learner. */
const LONG_SESSION = { timeoutMs: 600_000 };
/** More transactions than either implementation sends as a DIFF to an empty learner. */
const SNAP_NODE_COUNT = 700;
const LARGE_DATA = 'x'.repeat(4000);

describeWithPeers([peers.apacheServer], 'a member that rejoins', () => {
  test.each(CASES)(
    'is synchronized (leader: $leader, learner: $learner)',
    async ({ leader: leaderImpl, learner: learnerImpl, logPatterns }) => {
      await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], {
        tickTime: '300',
        initLimit: '40',
        syncLimit: '40',
        maxSessionTimeout: `${LONG_SESSION.timeoutMs}`,
      });
      let leader = 0;
      const write = async (paths: readonly string[], data: string): Promise<void> => {
        using session = await openSession(zoo.member(leader).clientPort, LONG_SESSION);
        for (const path of paths) session.send('create', createRequest(path, { data }));
        for (const _ of paths) expect((await session.reply()).header.err).toBe(0);
      };
      const rejoin = async (logPattern: RegExp): Promise<void> => {
        const before = zoo.logText(leader).length;
        await zoo.start(3, learnerImpl);
        leader = await zoo.waitUntilServing();
        expect(zoo.logText(leader).slice(before) + zoo.logText(3)).toMatch(logPattern);
      };

      // With equal logs, the higher server id wins the election.
      await Promise.all([zoo.start(1, leaderImpl), zoo.start(3, learnerImpl)]);
      leader = await zoo.waitUntilServing();
      expect(leader).toBe(3);
      await zoo.start(2, leaderImpl);
      await zoo.waitUntilServing();
      await write(['/a', '/b'], 'by all');

      // The leader logs a proposal that no follower reads: they are paused, then killed with the proposal still in their
      // sockets.
      {
        using session = await openSession(zoo.member(3).clientPort, LONG_SESSION);
        await Promise.all([1, 2].map((id) => zoo.pause(id)));
        session.send('create', createRequest('/never-committed'));
        await eventually('the proposal is in the log', () => logHas(zoo.member(3).dataDir, '/never-committed'));
        await Promise.all([1, 2, 3].map((id) => zoo.kill(id)));
      }
      await Promise.all([zoo.start(1, leaderImpl), zoo.start(2, leaderImpl)]);
      leader = await zoo.waitUntilServing();
      // After a write in the new epoch, it would get a snapshot instead.
      await rejoin(logPatterns.trunc);
      const tree = Object.keys(await readConvergedTree(zoo));
      expect(tree).toEqual(expect.arrayContaining(['/a', '/b']));
      expect(tree).not.toContain('/never-committed');

      await zoo.kill(3);
      await write(['/c', '/d'], 'while it was away');
      await rejoin(logPatterns.diff);
      expect(Object.keys(await readConvergedTree(zoo))).toEqual(expect.arrayContaining(['/c', '/d']));

      await zoo.kill(3);
      rmSync(zoo.member(3).dataDir, { recursive: true });
      await write(
        Array.from({ length: SNAP_NODE_COUNT }, (_, n) => `/many-${n}`),
        LARGE_DATA,
      );
      await rejoin(logPatterns.snap);
      expect(Object.keys(await readConvergedTree(zoo)).filter((path) => path.startsWith('/many-'))).toHaveLength(
        SNAP_NODE_COUNT,
      );
    },
  );
});

function logHas(dataDir: string, text: string): boolean {
  const dir = join(dataDir, 'version-2');
  const logs = readdirSync(dir).filter((name) => name.startsWith('log.'));
  return logs.some((name) => readFileSync(join(dir, name)).includes(text));
}
