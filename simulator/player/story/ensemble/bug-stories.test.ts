/**
 * Checks that stories stay true on broken servers: those of the famous bugs, and others that stand in for a learner's
 * wrong lab file.
 */
import { describe, expect, test } from 'vitest';
import { ENSEMBLE_DEFECTS } from '#simulator/cluster/ensemble/ensemble-defects.js';
import type { MemberFrame } from '#simulator/player/ensemble-run.js';
import type { LogCell } from '#simulator/player/views/log-view.js';
import { divergentHistory } from '#simulator/scenarios/16-leader-follower-sync/divergent-history.js';
import { pipelinedWrites } from '#simulator/scenarios/17-leader/pipelined-writes.js';
import { quorumWrite } from '#simulator/scenarios/17-leader/quorum-write.js';
import { committedLogGap } from '#simulator/scenarios/29-zab/bugs/committed-log-gap.js';
import { earlyAck } from '#simulator/scenarios/29-zab/bugs/early-ack.js';
import { earlyEpoch } from '#simulator/scenarios/29-zab/bugs/early-epoch.js';
import { staleAckOfFive, staleAckOfThree } from '#simulator/scenarios/29-zab/bugs/stale-ack.js';
import { staleSync } from '#simulator/scenarios/29-zab/bugs/stale-sync.js';
import { unappliedProposal } from '#simulator/scenarios/29-zab/bugs/unapplied-proposal.js';
import { twoLeaders } from '#simulator/scenarios/29-zab/two-leaders.js';
import { claim, ENSEMBLE_CLAIMS, ensembleSubject } from '#tests/harness/ensemble-stories.js';
import { StoryChecker } from '#tests/harness/story-checks.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

const isKept = ({ storage }: LogCell): boolean => storage !== 'discarded';
const isDurable = ({ storage }: LogCell): boolean => storage === 'durable' || storage === 'snapshot';
const serves = (member: MemberFrame | undefined, value: string | undefined): boolean =>
  member?.view?.znodes[0]?.data === `"${value}"`;

const CLAIMS = [
  // The narrator.
  claim(
    /write of (batch=\d+) succeeded\. A quorum has the write on disk/,
    ([label], { cells, frame }) => cells(label).filter(isDurable).length > frame.servers.length / 2,
  ),
  // More copies can become durable while the reply is on its way.
  claim(/write of (batch=\d+) succeeded\. That is a bug: no quorum/, ([label], { run }) =>
    run.frames
      .flatMap(({ logs }) => logs.rows.filter(({ zxid }) => run.labelOf(zxid) === label))
      .some(
        ({ cells }) =>
          cells.some((cell) => cell?.isCommitted) &&
          cells.filter((cell) => cell && isDurable(cell)).length <= cells.length / 2,
      ),
  ),
  claim(
    /(zoo\d) acknowledges (batch=\d+) without having it on disk/,
    ([name, label], { servers, cells }) => !cells(label, servers(name)[0]).some(isDurable),
  ),
  claim(
    /commits batch=\d+\. (.*) it on disk\. That is a bug/,
    ([holders], { servers, frame }) => servers(holders).length <= frame.servers.length / 2,
  ),
  claim(
    /sends (zoo\d) (batch=\d+) \(DIFF\), and \S+ acknowledges before it is on disk/,
    ([name, label], { servers, cells }) => cells(label, servers(name)[0]).some(({ storage }) => storage === 'pending'),
  ),
  claim(/sends (zoo\d) what its log lacks: (batch=\d+)/, ([name, label], { servers, cells }) =>
    cells(label, servers(name)[0]).some(isDurable),
  ),
  claim(
    /^(zoo\d) sends (zoo\d) .*, but skips (batch=\d+)/,
    ([leader, name, label], { servers, cells }) =>
      cells(label, servers(leader)[0]).some(isKept) && !cells(label, servers(name)[0]).some(isKept),
  ),
  claim(
    /^(zoo\d) keeps (batch=\d+).*, which the log of (zoo\d) does not have/,
    ([name, label, leader], { servers, cells }) =>
      cells(label, servers(name)[0]).some(isKept) && !cells(label, servers(leader)[0]).some(isKept),
  ),
  claim(/discards (batch=\d+).* A committed write is lost/, ([label], { cells }) =>
    cells(label).some(({ isCommitted }) => isCommitted),
  ),
  claim(
    /But (zoo\d) has not applied (batch=\d+)/,
    ([name, label], { servers, cells }) =>
      cells(label).some(({ isCommitted }) => isCommitted) && !serves(servers(name)[0], label),
  ),
  claim(
    /epoch (\d+)\. (?:A|Once a) quorum has synchronized/,
    ([epoch], { frame: { logs } }) =>
      logs.servers.filter(({ currentEpoch }) => (currentEpoch ?? 0) >= Number(epoch)).length > logs.servers.length / 2,
  ),
  // The famous bugs.
  claim(
    /zoo1 had batch=8 only in memory/,
    (_, { servers, cells }) => !cells('batch=8', servers('zoo1')[0]).some(isKept),
  ),
  claim(/zoo1 has batch=8 on disk, so its copy/, (_, { servers, cells }) =>
    cells('batch=8', servers('zoo1')[0]).some(isDurable),
  ),
  claim(
    /accepts epoch (\d+) .* currentEpoch is (already|still) (\d+)/,
    ([accepted, word, current], { frame, servers, cells }) =>
      frame.logs.servers[0]?.currentEpoch === Number(current) &&
      (accepted === current) === (word === 'already') &&
      !cells('batch=8', servers('zoo1')[0]).some(isKept),
  ),
  claim(/which sends an empty DIFF/, (_, { run, step }) => {
    const packets = run.entries
      .slice(step.entryIndex + 1)
      .filter((entry) => entry.kind === 'quorum' && entry.to === 'zoo1');
    return !packets[0]?.text.startsWith('PROPOSAL');
  }),
  claim(/its tree has (\S+)\./, ([value], { servers }) => serves(servers('zoo1')[0], value)),
  claim(
    /applies batch=8, (and adds it to|but leaves it out of)/,
    ([phrase], { run }) => phrase?.startsWith('and') === (run.choice('servers') === 'fixed'),
  ),
  claim(
    /(?:\. Now|In the trees,|In the end,) (?!there)([^.]*)\./,
    ([clauses = ''], { servers, frame }) =>
      clauses === 'no server is serving' ||
      clauses
        .split(', but ')
        .every((clause) =>
          (clause.startsWith('all') ? frame.servers : servers(clause)).every((member) =>
            serves(member, clause.split(' ').at(-1)),
          ),
        ),
  ),
  claim(
    /that makes two ACKs|only two disks have the write|two ACKs for two copies|these two had the only copies/,
    (_, { cells }) => cells('batch=8').filter(isDurable).length === 2,
  ),
  claim(
    /That is one ACK|only its own disk has the write|one ACK for one copy|zoo3 had the only copy/,
    (_, { cells }) => cells('batch=8').filter(isDurable).length === 1,
  ),
  claim(
    /The leader counts (one|two|three) ACK/,
    ([count = ''], { cells, frame }) =>
      cells('batch=8').some(({ isCommitted }) => isCommitted) ===
      ['one', 'two', 'three'].indexOf(count) + 1 > frame.servers.length / 2,
  ),
  // Only the old ACK lets the leader commit without a new one from zoo1.
  claim(
    /The leader (keeps|drops) the ACK from the old connection/,
    ([verb], { run }) => run.actionFrames.length > 0 || (run.calls[0]?.end?.error === null) === (verb === 'keeps'),
  ),
  claim(
    /truncates its log to the last commit/,
    (_, { servers, cells }) => !cells('batch=8', servers('zoo1')[0]).some(isKept),
  ),
  claim(/w2 called sync and read (\S+)\./, ([value], { run }) => run.outcome?.endsWith(`${value} after sync`) === true),
];
const checker = new StoryChecker([...ENSEMBLE_CLAIMS, ...CLAIMS]);

describe.each([
  ['early-ack', earlyAck, 'A committed write is gone', 'so the next quorum had it too'],
  ['early-epoch', earlyEpoch, 'An acknowledged write is gone', 'the server with the write won'],
  ['unapplied-proposal', unappliedProposal, 'compares only the logs', 'zoo1 applied the rest of its log'],
  ['committed-log-gap', committedLogGap, 'no later DIFF will fill the gap', 'its DIFF was complete'],
  ['stale-ack', staleAckOfFive, 'An acknowledged write is gone', 'no promise is broken'],
  ['stale-ack-3', staleAckOfThree, 'An acknowledged write is gone', 'no promise is broken'],
  ['stale-sync', staleSync, 'does not rule out a stale read', 'does not answer without a quorum'],
])('%s', (name, scenario, damage, fix) => {
  const subject = ensembleSubject(name, scenario);

  test('ends on the damage or on the fix', async () => {
    const { steps } = await checker.checkDefault(subject, 7);
    expect(steps.at(-1)?.why).toContain(damage);
    const { story } = await checker.check(subject, { seed: 7, choices: { servers: 'fixed' } });
    expect(story.steps.at(-1)?.why).toContain(fix);
    expect(story.steps.length).toBeLessThanOrEqual(10);
    expect(JSON.stringify(story)).not.toContain('That is a bug');
  });

  test('stays true with other seeds and options', () => checker.checkVariations(subject, isExhaustive ? 2 : 1));
  test('stays true when the reader interferes', () => checker.checkFaults(subject, 7));
});

test.each([
  ['A proposal can be acknowledged before its fsync', 'without having it on disk'],
  ['so it can be committed at once', 'a commit must wait until a quorum has it'],
  ['can keep its logged transactions', "the two servers' histories now differ"],
  ['so clients may already see it', 'a commit must wait until a quorum has it'],
])('on servers that assume "%s", a story says "%s"', async (assumption, complaint) => {
  const defect = ENSEMBLE_DEFECTS.find((defect) => defect.assumption.includes(assumption));
  const captions: string[] = [];
  for (const scenario of [quorumWrite, pipelinedWrites, twoLeaders, divergentHistory]) {
    const subject = ensembleSubject(scenario.title, { ...scenario, roles: () => defect?.roles });
    const { story } = await checker.check(subject, { seed: 7 });
    captions.push(...story.steps.map(({ what, why }) => `${what} ${why}`));
  }
  expect(captions.join('\n')).toContain(complaint);
});

test('the stories above made every claim that is checked', () => {
  expect(CLAIMS.map(([pattern]) => pattern).filter((pattern) => checker.unmade.includes(pattern))).toEqual([]);
});
