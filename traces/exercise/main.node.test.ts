/** Adds our own lines to Apache's files, and checks the table in site/famous-bugs.mdx. Each row takes a minute. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS, runProgram } from '#tests/processes/child-process.node.js';

const MAIN = fileURLToPath(new URL('main.node.ts', import.meta.url));
const TIMEOUT_MS = 10 * HANG_TIMEOUT_MS;

/** Our text goes before that line of release 3.9.5. */
type Insertion = readonly [className: 'Leader' | 'LearnerHandler', line: number, text: string];

const NEW_METHODS: Insertion = [
  'Leader',
  305,
  `private final Map<Long, LearnerHandler> newestHandlers = new HashMap<>();

  synchronized boolean isNewest(LearnerHandler handler) {
      return newestHandlers.get(handler.getSid()) == handler;
  }

  synchronized void discardAcks(long sid) {
      for (Proposal proposal : outstandingProposals.values()) {
          proposal.qvAcksetPairs.forEach(pair -> pair.getAckset().remove(sid));
      }
  }

  void replaceOlderHandler(LearnerHandler handler) {
      LearnerHandler older;
      synchronized (this) {
          older = newestHandlers.put(handler.getSid(), handler);
          discardAcks(handler.getSid());
      }
      if (older != null) {
          older.shutdown();
      }
  }

  void awaitApplied() throws InterruptedException {
      long committed;
      synchronized (this) {
          committed = lastCommitted;
      }
      for (Proposal next; (next = toBeApplied.peek()) != null && next.packet.getZxid() <= committed; ) {
          Thread.sleep(1);
      }
  }`,
];

const beforeSync = (statement: string): Insertion => [
  'LearnerHandler',
  554,
  `if (learnerMaster instanceof Leader && learnerType == LearnerType.PARTICIPANT) {
      Leader leader = (Leader) learnerMaster;
      ${statement}
  }`,
];

/** A handler that was shut down may still have an ACK in its buffer. */
const ONLY_NEWEST_ACKS: readonly Insertion[] = [
  [
    'LearnerHandler',
    682,
    'synchronized (learnerMaster) { if (!(learnerMaster instanceof Leader) || ((Leader) learnerMaster).isNewest(this))',
  ],
  ['LearnerHandler', 683, '}'],
];
const DISCARD_ACKS = [NEW_METHODS, ...ONLY_NEWEST_ACKS, beforeSync('leader.replaceOlderHandler(this);')];
const FULL_FIX = [
  NEW_METHODS,
  ...ONLY_NEWEST_ACKS,
  beforeSync('leader.replaceOlderHandler(this); leader.awaitApplied();'),
];

const WRONG_FIXES: readonly { mistake: string; insertions: Insertion[]; caughtBy: string; message: RegExp }[] = [
  {
    mistake: 'discards ACKs only when it sees a connection end',
    insertions: [NEW_METHODS, ['Leader', 294, 'discardAcks(peer.getSid());']],
    caughtBy: 'half-open',
    message: /was lost/,
  },
  {
    mistake: 'lets a follower return only when nothing is outstanding',
    insertions: [beforeSync('while (!leader.outstandingProposals.isEmpty()) Thread.sleep(1);')],
    caughtBy: 'rejoin',
    message: /did not finish: the write was never committed/,
  },
  {
    mistake: 'never truncates',
    insertions: [['LearnerHandler', 554, 'peerLastZxid = Math.min(peerLastZxid, 0x100000002L);']],
    caughtBy: 'failover',
    message: /the servers disagree/,
  },
  {
    mistake: 'never commits',
    insertions: [['Leader', 971, 'if (zxid > 0) return false;']],
    caughtBy: 'stale-ack',
    message: /did not finish: client got no reply/,
  },
];

const run = (dir: string, ...args: string[]) =>
  runProgram(process.execPath, ['--import', 'tsx', MAIN, '--dir', dir, ...args], { timeoutMs: TIMEOUT_MS });

async function filesWith(insertions: readonly Insertion[]): Promise<string> {
  const dir = testDirectory();
  expect((await run(dir)).stdout).toContain('LearnerHandler.java');
  for (const [name, line, text] of insertions.toSorted((a, b) => b[1] - a[1])) {
    const path = join(dir, `${name}.java`);
    writeFileSync(
      path,
      readFileSync(path, 'utf8')
        .split('\n')
        .toSpliced(line - 1, 0, text)
        .join('\n'),
    );
  }
  return dir;
}

const resultsOf = (output: string): string[] =>
  output.replaceAll(/\s+/g, ' ').match(/was lost(?=\. Logs)|survived|not acknowledged|did not finish/g) ?? [];

describeWithPeers([peers.apacheServer, peers.jdk], 'npm run fix-apache', () => {
  test.each([
    ['the release', [], ['was lost', 'was lost', 'was lost'], 1],
    ['discarding the ACKs', DISCARD_ACKS, ['not acknowledged', 'not acknowledged', 'was lost'], 1],
    ['the whole fix', FULL_FIX, ['not acknowledged', 'not acknowledged', 'survived'], 0],
  ])('with %s', { timeout: TIMEOUT_MS }, async (_, insertions, losses, expectedCode) => {
    const { stdout, stderr, exitCode } = await run(await filesWith(insertions));
    expect(resultsOf(stdout)).toEqual([...losses, 'survived', 'survived']);
    expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: expectedCode });
  });

  test.each(WRONG_FIXES)('$caughtBy fails a leader that $mistake', { timeout: TIMEOUT_MS }, async (wrong) => {
    const { stdout, exitCode } = await run(await filesWith(wrong.insertions), wrong.caughtBy);
    expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(wrong.message);
    expect(exitCode).toBe(1);
  });

  test("a compiler error names its line, and the reader's file stays as it is", async () => {
    const dir = await filesWith([['Leader', 305, 'void broken() { missing(); }']]);
    const before = readFileSync(join(dir, 'Leader.java'));
    const { stderr, exitCode } = await run(dir);
    expect(stderr).toMatch(/do not compile.*Leader\.java:305: error/s);
    expect(exitCode).toBe(1);
    expect(readFileSync(join(dir, 'Leader.java'))).toEqual(before);
  });
});
