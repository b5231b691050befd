import { expect, onTestFinished, test } from 'vitest';
import { ANYONE_ID_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { peers } from '#tests/peers/peers.node.js';
import { startServer } from '../servers/bench-server.node.js';
import { runDriver } from './measure.node.js';

describeWithPeers([peers.kazoo], "kazoo's driver", () => {
  test('fails if the server refuses an operation', async () => {
    const server = await startServer('ours');
    onTestFinished(() => server.stop());
    const client = await connect(`127.0.0.1:${server.port}`);
    await client.create('/measured', '', { acl: [{ perms: Perms.read | Perms.write, id: ANYONE_ID_UNSAFE }] });
    await client.close();
    const work = { outstanding: 2, warmUpSeconds: 60, seconds: 60, operation: 'create' } as const;
    await expect(runDriver('kazoo', server.port, work)).rejects.toThrow('NoAuthError');
  });
});
