import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';

test.each([
  [[{ tls: { serverName: 'zoo1' } }], /^tls: unknown option "serverName".*Did you mean servername\?/],
  [[{ tls: { CA: '' } }], 'Did you mean ca?'],
  [[{ tls: ['certificate'] }], 'tls must be true, false, or an options object'],
  [[{ TLS: true }], 'Did you mean tls?'],
])('connect rejects %j', async (args, message) => {
  // Without a server in the connect string, a missed mistake fails with another message.
  await expect(Reflect.apply(connect, undefined, ['', ...args])).rejects.toThrow(message);
});
