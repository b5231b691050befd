/** A member rejoins a leader of the other implementation and is synchronized by TRUNC, DIFF and SNAP in turn. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openSession } from '#testing/clients/raw-session.node.js';
import { createRequest } from '#testing/clients/requests.js';
import { describeWithPeers } from '#testing/harness/describe-servers.js';
import { peers } from '#testing/peers/peers.node.js';
import { readConvergedTree } from '#testing/processes/converged-tree.node.js';
import { EnsembleUnderTest, eventually, type Implementation } from '#testing/processes/ensemble-under-test.node.js';

interface Case {
  readonly leader: Implementation;
  readonly learner: Implementation;
  /**
   * The expected log lines. They come from Apache's server, except for a TRUNC that it sends, which it does not log.
   */
  readonly said: { readonly diff: RegExp; readonly trunc: RegExp; readonly snap: RegExp };
}

const CASES: readonly Case[] = [
  {
    leader: 'ours',
    learner: 'apache',
    said: {
      diff: /Getting a diff from the leader/,
      trunc: /Truncating log to get in sync/,
      snap: /Getting a snapshot/,
    },
  },
  {
    leader: 'apache',
    learner: 'ours',
    said: {
      diff: /Sending DIFF zxid=/,
      trunc: /truncating the log after zxid 0x/,
      snap: /Sending snapshot last zxid of peer/,
    },
  },
];

/** Expiring a session is a write, which would change how the leader synchronizes the learner. */
const LASTING = { timeoutMs: 600_000 };
/** More transactions than either implementation sends as a DIFF to an empty learner. */
const MANY = 700;
const LONG = 'x'.repeat(4000);

describeWithPeers([peers.apacheServer], 'a member that rejoins', () => {
  test.each(CASES)(
    'is synchronized (leader: $leader, learner: $learner)',
    async ({ leader: leads, learner: learns, said }) => {
      await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], {
        tickTime: '300',
        initLimit: '40',
        syncLimit: '40',
        maxSessionTimeout: `${LASTING.timeoutMs}`,
      });
      let leader = 0;
      const write = async (paths: readonly string[], data: string): Promise<void> => {
        using session = await openSession(zoo.member(leader).clientPort, LASTING);
        for (const path of paths) session.send('create', createRequest(path, { data }));
        for (const _ of paths) expect((await session.reply()).header.err).toBe(0);
      };
      const comesBack = async (how: RegExp): Promise<void> => {
        const before = zoo.logText(leader).length;
        await zoo.start(3, learns);
        leader = await zoo.waitUntilServing();
        expect(zoo.logText(leader).slice(before) + zoo.logText(3)).toMatch(how);
      };

      // With equal logs, the higher server id wins the election.
      await Promise.all([zoo.start(1, leads), zoo.start(3, learns)]);
      leader = await zoo.waitUntilServing();
      expect(leader).toBe(3);
      await zoo.start(2, leads);
      await zoo.waitUntilServing();
      await write(['/a', '/b'], 'by all');

      // The leader logs a proposal that no follower reads: they are paused, then killed with the proposal still in their
      // sockets.
      {
        using session = await openSession(zoo.member(3).clientPort, LASTING);
        await Promise.all([1, 2].map((id) => zoo.pause(id)));
        session.send('create', createRequest('/never-committed'));
        await eventually('the proposal is in the log', () => logHas(zoo.member(3).dataDir, '/never-committed'));
        await Promise.all([1, 2, 3].map((id) => zoo.kill(id)));
      }
      await Promise.all([zoo.start(1, leads), zoo.start(2, leads)]);
      leader = await zoo.waitUntilServing();
      // After a write in the new epoch, it would get a snapshot instead.
      await comesBack(said.trunc);
      const tree = Object.keys(await readConvergedTree(zoo));
      expect(tree).toEqual(expect.arrayContaining(['/a', '/b']));
      expect(tree).not.toContain('/never-committed');

      await zoo.kill(3);
      await write(['/c', '/d'], 'while it was away');
      await comesBack(said.diff);
      expect(Object.keys(await readConvergedTree(zoo))).toEqual(expect.arrayContaining(['/c', '/d']));

      await zoo.kill(3);
      rmSync(zoo.member(3).dataDir, { recursive: true });
      await write(
        Array.from({ length: MANY }, (_, n) => `/many-${n}`),
        LONG,
      );
      await comesBack(said.snap);
      expect(Object.keys(await readConvergedTree(zoo)).filter((path) => path.startsWith('/many-'))).toHaveLength(MANY);
    },
  );
});

function logHas(dataDir: string, text: string): boolean {
  const folder = join(dataDir, 'version-2');
  const logs = readdirSync(folder).filter((name) => name.startsWith('log.'));
  return logs.some((name) => readFileSync(join(folder, name)).includes(text));
}
