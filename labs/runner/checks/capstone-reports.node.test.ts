/** What a step of the capstone reports must be true of the histories and the run that it prints. */
import * as fc from 'fast-check';
import ts from 'typescript';
import { describe, expect, test, vi } from 'vitest';
import * as api from '#33-outlook/capstone/zab-api.js';
import { Ensemble } from '../../33-outlook/grade-ensemble.js';
import { createConnection } from '../../33-outlook/grade-follower-host.js';
import { Clients } from '../../33-outlook/grade-harm.js';
import { createTerm } from '../../33-outlook/grade-leader-host.js';
import { parseHistory } from '../../33-outlook/grade-state.js';
import { registerSteps } from '../../33-outlook/grade-steps.js';
import { findLab, loadLabs, projectWorkspace } from '../project.node.js';
import { readStepAnswers } from '../verify/known-answers.node.js';
import { Attempt, Mismatch } from './attempt.js';
import type { buildStep } from './checks.js';

const { steps, zab } = vi.hoisted(() => ({
  steps: [] as Parameters<typeof buildStep>[1][],
  zab: { createLeader: null, createFollower: null },
}));
vi.mock('./checks.js', () => ({ buildStep: (_: unknown, run: (typeof steps)[number]) => steps.push(run) }));
vi.mock('#33-outlook/zab.js', () => zab);
registerSteps();

const HEADLINE = /^(\d+:\d+) is (lost|repeated|extra|out of order): /;

const historiesIn = (text: string): string[][] =>
  [...text.matchAll(/\[(.*?)\]/g)].map(([, zxids]) => zxids?.match(/\S+/g) ?? []);

const isAscending = (history: readonly string[]): boolean =>
  history.every((zxid, index) => zxid.localeCompare(history[index - 1] ?? '', 'en', { numeric: true }) > 0);

/** Reads only the text, as a learner would. The first history is that of the server that is blamed. */
function isTrue({ expected, got }: Mismatch): boolean {
  const [, zxid = '', harm] = HEADLINE.exec(got) ?? [];
  const [blamed = [], ...others] = historiesIn(got);
  const count = blamed.filter((each) => each === zxid).length;
  const lack = (histories: string[][]): boolean => histories.length > 0 && !histories.flat().includes(zxid);
  if (harm === 'repeated') return count > 1;
  if (harm === 'out of order') return count === 1 && !isAscending(blamed.slice(0, blamed.indexOf(zxid) + 1));
  if (harm === 'extra') return count === 1 && lack(others);
  if (harm !== 'lost') return false;
  const [seen] = historiesIn(expected);
  return seen === undefined
    ? count === 0 && others.flat().includes(zxid)
    : seen.includes(zxid) && lack([blamed, ...others]);
}

function failureOf(action: () => void): Mismatch | null {
  try {
    action();
    return null;
  } catch (error) {
    if (error instanceof Mismatch) return error;
    throw error;
  }
}

describe('a headline', () => {
  /** Server 1 leads epoch 3, and the others follow it. None of them serves yet. */
  function start(histories: readonly string[][], committed: readonly string[]) {
    const attempt = new Attempt();
    const servers = histories.map((history) => ({ history: history.join(' '), currentEpoch: 3 }));
    const ensemble = new Ensemble(attempt, { servers, committed: committed.join(' ') });
    const term = Object.assign(createTerm(ensemble.server(1)), { epoch: 3n });
    for (const server of ensemble.servers)
      server.role =
        server.id === 1 ? term : { kind: 'follower', machine: null, connection: createConnection(term, server) };
    const clients = new Clients(attempt, ensemble);
    const serve = (id: number): Mismatch | null => {
      ensemble.server(id).isServing = true;
      return failureOf(() => clients.read());
    };
    return { ensemble, clients, serve };
  }

  /** A step's histories are short, so they are printed in full. */
  const ZXIDS = [1, 2].flatMap((epoch) => Array.from({ length: 24 }, (_, index) => `${epoch}:${index + 1}`));
  const edit = fc.tuple(fc.nat(), fc.nat(1), fc.subarray(ZXIDS, { maxLength: 1 }));
  /** A history, and copies that lag or have a few transactions removed, inserted or replaced. */
  const cases = fc.subarray(ZXIDS).chain((original) => {
    const prefix = fc.nat(original.length).map((length) => original.slice(0, length));
    const copy = fc
      .tuple(fc.oneof(prefix, fc.constant(original)), fc.array(edit, { maxLength: 2 }))
      .map(([history, edits]) =>
        edits.reduce((each, [at, count, added]) => each.toSpliced(at % (each.length + 1), count, ...added), history),
      );
    return fc.record({ original: fc.constant(original), committed: prefix, copies: fc.tuple(copy, copy, copy) });
  });

  test('is true of the histories that it prints, whatever the servers have', async () => {
    const harms = new Set<string | undefined>();
    const property = fc.property(cases, fc.shuffledSubarray([1, 2, 3]), ({ committed, copies }, order) => {
      const { ensemble, clients, serve } = start(copies, committed);
      for (const server of ensemble.servers) server.durableCount = Math.max(0, server.durableCount - server.id + 1);
      const failure =
        order.reduce<Mismatch | null>((first, id) => first ?? serve(id), null) ?? failureOf(() => clients.blackOut());
      if (failure === null) return;
      expect(isTrue(failure), failure.message).toBe(true);
      harms.add(HEADLINE.exec(failure.got)?.[2]);
      for (const [, id, history] of failure.got.matchAll(/server (\d)[^[]* serve[sd] \[(.*?)\]/g))
        expect(history).toBe(copies[Number(id) - 1]?.join(' '));
    });
    await fc.assert(property, { numRuns: 2000 });
    expect(harms).toEqual(new Set(['lost', 'repeated', 'extra', 'out of order']));
  });

  test('names a follower that has no prefix of a correct history, and never its leader', async () => {
    const property = fc.property(cases, fc.shuffledSubarray([1, 2], { minLength: 2 }), (each, order) => {
      const { original, committed, copies } = each;
      const { serve } = start([original, copies[0]], committed);
      const [failure] = order.flatMap((id) => serve(id) ?? []);
      const isPrefix = copies[0].every((zxid, index) => zxid === original[index]);
      if (isPrefix) expect(failure).toBeUndefined();
      else expect(/server \d/.exec(failure?.got ?? '')?.[0]).toBe('server 2');
    });
    await fc.assert(property, { numRuns: 1000 });
  });

  test.each([
    ['1:1', 'no client sees 1:2, because it is not committed', '1:2 is extra: server 2 has served [1:1 1:2], and now'],
    ['1:1 1:2', '1:2 stays, because clients have seen [1:1 1:2]', '1:2 is lost:'],
  ])('tells whether a write that has disappeared was among the committed %s', (committed, expected, got) => {
    const { ensemble, clients, serve } = start([['1:1', '1:2'], ['1:1', '1:2'], ['1:1']], ['1:1']);
    serve(2);
    ensemble.committed = parseHistory(committed);
    ensemble.server(1).durableCount = 1;
    expect(failureOf(() => clients.blackOut())).toMatchObject({
      expected,
      got: `${got} servers 1, 3 restart first. They are a quorum, and have [1:1], [1:1] on disk`,
    });
  });
});

describe("a step's report", async () => {
  const answers = readStepAnswers(projectWorkspace, findLab(await loadLabs(), 'capstone'));

  /** Runs a step's check on the answer to a step, in which `from` is replaced by `to`. */
  async function report(step: number, answer: number, from = '', to = '') {
    const attempt = new Attempt();
    const text = answers[answer - 1]?.text ?? '';
    expect(text).toContain(from);
    const code = ts.transpile(text.replace(from, to), {
      module: ts.ModuleKind.CommonJS,
      target: ts.ScriptTarget.ES2022,
    });
    new Function('exports', 'require', 'console', code)(zab, () => api, { log: (line: string) => attempt.print(line) });
    const failure = await steps[step - 1]?.(attempt, () => {}).catch((error) => error);
    expect(failure).toBeInstanceOf(Mismatch);
    const summary = attempt.trace().sent;
    attempt.log.isReplay = true;
    return { failure: failure as Mismatch, summary, replay: attempt.trace() };
  }

  test.each([
    [2, 'lost', 17],
    [4, 'extra', 28],
    [5, 'lost', 58],
    [6, 'lost', 26],
    [7, 'lost', 51],
    [8, 'lost', 46],
  ])('for the answer before step %i, shows a write that is %s, in %i lines', async (step, harm, length) => {
    const { failure, summary } = await report(step, step - 1);
    expect(isTrue(failure), failure.message).toBe(true);
    expect(HEADLINE.exec(failure.got)?.[2]).toBe(harm);
    expect(summary).toHaveLength(length);
    expect(failure.violated).toBeDefined();
  });

  test.each([
    [1, '!host.isQuorum(ids)', 'ids.size <= followers.size', 'but the leader has not delivered it'],
    [2, 'zxid <= durableZxid', 'zxid < durableZxid', 'a quorum if the leader counts itself'],
    [2, 'zxid <= durableZxid', 'zxid === durableZxid', 'a quorum if the leader counts itself'],
    [2, 'onAck(host.id, zxid)', 'acks.get(zxid)?.add(host.id)', 'but the leader has not delivered it'],
    [3, 'true;\n        acknowledge();', 'true;', 'on disk, but has not acknowledged it'],
    [4, '(message.zxid);\n        durableZxid = storage.lastZxid;', '(message.zxid);', 'durable-ack, at the mistake'],
    [3, 'zxid > commonZxid', 'true', '1:3 is repeated: server 3 serves [1:1 1:2 1:3 1:3]'],
    [3, 'lastZxid < storage.snapshotZxid', 'false', '1:2 is lost: server 2 serves [1:1 1:3]'],
    [
      4,
      'shared?.zxid ??',
      'lastZxid <= deliveredZxid ? lastZxid : shared?.zxid ??',
      '1:2 is extra: server 2 serves [1:1 1:2 2:1]',
    ],
    [3, 'zxid > commonZxid)', 'zxid > commonZxid).reverse()', 'server 3 has [1:2 1:1], but its leader has [1:1 1:2]'],
    [3, 'storage.installSnapshot(message.snapshot);', '', '1:2 is lost: server 2 serves [1:1 2:1]'],
    [3, 'txn.zxid <= deliveredZxid', 'false', 'NEWLEADER to server 2 before COMMIT(1:2)'],
    [3, 'zxid > commonZxid', 'false', 'NEWLEADER to server 2 before PROPOSAL(1:2)'],
    [4, ' && zxid <= deliveredZxid)', ')', 'server 3 has kept 3:1, so it owes no ACK'],
    [5, 'message.epoch === storage.acceptedEpoch', 'true', 'has sent a null current epoch'],
    [1, "'LEADERINFO', epoch", "'LEADERINFO', epoch: epoch + 1n", 'with setCurrentEpoch(2)'],
    [1, 'storage.append(message.txn);', '', 'a PROPOSAL appended on this connection'],
  ])('in step %i, with "%s" replaced by "%s", says: %s', async (step, from, to, text) => {
    const { failure } = await report(step, step, from, to);
    expect(`${failure.subject} ${failure.message}`).toContain(text);
    if (HEADLINE.test(failure.got)) expect(isTrue(failure), failure.message).toBe(true);
  });

  test('folds a handshake that went well, and its replay has every step', async () => {
    const { summary, replay } = await report(2, 1);
    expect(summary).toEqual(
      replay.sent.toSpliced(3, 40, '… 40 steps: server 1 leads epoch 1, followed by servers 2, 3 …'),
    );
    expect(summary[4]).toBe("server 1 appends a client's write, 1:1");
    expect(replay.stopTicks).toHaveLength(replay.sent.length + 1);
  });

  test.each([
    ['a print', 2, 1, 'followers.add(id);', "followers.add(id); console.log('sends DIFF');"],
    ['a follower that keeps its epoch', 2, 1, 'storage.setCurrentEpoch(message.epoch);', ''],
    ['the mistake and a rival', 5, 4, '', ''],
  ])('does not fold a handshake with %s', async (_, step, answer, from, to) => {
    const { summary, replay } = await report(step, answer, from, to);
    expect(summary).toContainEqual(expect.stringContaining("appends a client's write"));
    expect(summary).toEqual(replay.sent);
  });
});
