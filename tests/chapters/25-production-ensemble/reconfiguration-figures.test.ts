/** Checks the chapter's reconfiguration figures: the quorums and the messages. */
import { expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { OperationError } from '#10-client-cnxn/client-errors.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { Membership } from '#25-production-ensemble/membership.js';
import { SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { RecordedEnsemble } from '#tests/fixtures/recorded-ensemble.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';
import { proves } from '#tests/harness/proves.js';

const TEXT = chapterText('25-production-ensemble');

const RECONFIG_OPTIONS = { server: { skipAcl: true }, peer: { reconfigEnabled: true } };
const line = (id: number): string => `server.${id}=zoo${id}:2888:3888:participant;2181`;
const configurationOf = (version: number, ...ids: number[]): QuorumVerifier =>
  parseQuorum([...ids.map(line), `version=${version}`].join('\n'), 'a list');

test('the quorums before, during and after a reconfiguration', () => {
  const [before, after] = [configurationOf(1, 1, 2, 3), configurationOf(2, 3, 4, 5)];
  const store = { saveProposed: () => {}, saveCommitted: () => {} };
  const phases = [
    new Membership(before, null, store),
    new Membership(before, after, store),
    new Membership(after, null, store),
  ];
  const sets = [
    [1, 2],
    [4, 5],
    [1, 3, 4],
    [1, 2, 4, 5],
  ];
  const rows = sets.map((ids) => {
    const set = new Set(ids.map((id) => serverId(BigInt(id))));
    return [ids.map((id) => `zoo${id}`).join(', '), ...phases.map((each) => (each.containsQuorum(set) ? 'yes' : 'no'))];
  });
  TEXT.hasTable('| Servers | Quorum before | Quorum during | Quorum after |', rows);
  proves('ZB-10');
});

test('the messages when a server joins', async () => {
  const serving = await RecordedEnsemble.start(RECONFIG_OPTIONS);
  const { zoo } = serving;
  const zoo4 = new SimulatedMember(zoo.simulation, {
    ...zoo.configuration,
    quorum: configurationOf(0, 1, 2, 3, 4),
    myId: serverId(4n),
  });
  await zoo.settle(zoo4.start());
  await zoo.simulation.runUntil(() => zoo4.peer?.report.isServing === true);
  const admin = await serving.client('admin', 1);
  const startMs = zoo.simulation.nowMs;
  await zoo.settle(admin.reconfigure({ joining: [line(4)] }));
  TEXT.hasFence('the first change produces these messages', summarizeMessages(serving.rowsSince(startMs)));
});

test('observers cannot all be promoted at once', async () => {
  const { zoo } = await RecordedEnsemble.start({ ...RECONFIG_OPTIONS, participants: 2, observers: 3 });
  const admin = await zoo.settle(zoo.connect('admin'));
  const code = (...ids: number[]): Promise<unknown> =>
    zoo.settle(
      admin.reconfigure({ joining: ids.map(line) }).then(
        () => 'done',
        ({ code }: OperationError) => code,
      ),
    );
  expect(await code(3, 4, 5)).toBe(ErrorCode.NewConfigNoQuorum);
  for (const id of [3, 4, 5]) {
    expect(await code(id)).toBe('done');
    const { simulation } = zoo;
    await simulation.runUntil(
      () => zoo.member(id).state === 'following' && zoo.member(id).peer?.report.isServing === true,
    );
    await zoo.settle(admin.until('connected'));
  }
});

/** Summarizes the messages with one line per type, merging their senders and recipients. */
function summarizeMessages(rows: readonly (readonly string[])[]): string[] {
  const messages = rows.flatMap(([, from = '', to = '', description = '']) => {
    const [type = ''] = description.split(' ');
    return type === 'fsync' || type === 'reply' ? [] : [{ from, to, type }];
  });
  return [...new Set(messages.map(({ type }) => type))].map((type) => {
    const names = (end: 'from' | 'to'): string =>
      [...new Set(messages.filter((one) => one.type === type).map((one) => one[end]))].sort().join(', ');
    return `${names('from')} -> ${names('to')}: ${type}`;
  });
}
