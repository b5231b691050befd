/** Tests of one-shot watchers that set their next watch after an `await`, which only Node.js can follow. */

import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import { retry } from '#13-curator/retry.js';
import { startServer } from '#commands/server/start-server.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';

test.each(['getData', 'exists', 'getChildren'] as const)(
  'each of two watchers that call %s again after an await is called once per change',
  async (method) => {
    await using server = await startServer();
    await using client = await connect(server.connectString, { retryDelayMs: 10, log: SILENT_LOG });
    await client.create('/config');
    const calls: string[] = [];
    const reads: Promise<unknown>[] = [];
    const read = async (name: string): Promise<void> => {
      await setImmediate();
      const attempt = (): Promise<unknown> =>
        client[method]('/config', {
          watch: ({ type }: WatchedEvent) => (type === 'None' ? reads.push(read(name)) : calls.push(name)),
        });
      await retry(client, attempt, { maxDelayMs: 10 }).catch(() => {});
    };
    await Promise.all([read('first'), read('second')]);
    for (let i = 0; i < 3; i++) {
      const suspended = client.until('suspended');
      await server.isolate();
      await suspended;
      // The watchers' first attempts fail too.
      await setImmediate();
      await expect(client.sync()).rejects.toMatchObject({ codeName: 'ConnectionLoss' });
      await server.heal();
      await retry(client, () => client.sync());
      await Promise.all(reads.splice(0));
    }
    await client.delete('/config');
    await client.sync();
    expect(calls.sort()).toEqual(['first', 'second']);
  },
);
