import { expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { formatEnsembleTable } from '#commands/server/ensemble/ensemble-table.js';

const status = { isServing: true, epoch: 2n, connections: 0, isPartitioned: false, commandCount: 0 };

test('the table shows the leader and lagging, stopped and partitioned servers', () => {
  const rows = [
    {
      id: 1,
      clientPort: 2181,
      pid: 4711,
      status: { ...status, state: 'leading' as const, zxid: zxid(0x2_0000_0009n), connections: 12 },
    },
    {
      id: 2,
      clientPort: 2182,
      pid: 4712,
      status: { ...status, state: 'following' as const, zxid: zxid(0x2_0000_0007n) },
    },
    { id: 3, clientPort: 2183, pid: null, status: null },
    {
      id: 4,
      clientPort: 2184,
      pid: 4714,
      status: {
        ...status,
        state: 'looking' as const,
        isServing: false,
        isPartitioned: true,
        epoch: 1n,
        zxid: zxid(0x1_0000_0003n),
      },
    },
  ];
  expect(formatEnsembleTable(rows, 2)).toBe(
    [
      '  server  state                 epoch  last zxid    lag        clients  port  pid',
      '  1       leader                2      0x200000009             12       2181  4711',
      '> 2       follower              2      0x200000007  2          0        2182  4712',
      '  3       down                                                          2183',
      '  4       looking, partitioned  1      0x100000003  old epoch  0        2184  4714',
    ].join('\n'),
  );
});
