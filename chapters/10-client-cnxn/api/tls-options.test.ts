import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/connect.node.js';

test.each([
  [[{ tls: { serverName: 'zoo1' } }], /^tls: unknown option "serverName".*Did you mean servername\?/],
  [[{ tls: { sasl: {} } }], 'tls: unknown option "sasl"'],
  [[{ tls: ['certificate'] }], 'tls: expected an object, not an array'],
  [[{ TLS: true }], 'Did you mean tls?'],
  [[{}, { tls: true }], 'connect: unexpected extra argument'],
])('connect rejects %j', async (args, message) => {
  // Without a server in the connect string, a missed mistake fails with another message.
  await expect(Reflect.apply(connect, undefined, ['', ...args])).rejects.toThrow(message);
});
