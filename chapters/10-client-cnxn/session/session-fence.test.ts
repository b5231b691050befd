/** Tests that a renewing client fences off its previous session, whatever the servers allow. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import { SessionFence } from '#10-client-cnxn/session/session-fence.js';
import { SessionExpiry } from '#10-client-cnxn/session-expiry.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

const RENEWING = { renewSession: true, sessionTimeoutMs: 10_000 };

/** Alice gives up a session whose write is delayed. The server expires sessions only at a tick, so it still has that one. */
async function delayWrite(maxClientCnxns: number) {
  const config = { maxClientCnxns, tickTimeMs: 600_000, minSessionTimeoutMs: RENEWING.sessionTimeoutMs };
  const zoo = new SimulatedServer({ seed: 1, config });
  const { simulation } = zoo;
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice', RENEWING));
  const deliver = simulation.network.stallConnections('alice', 'server');
  client.create('/late').catch(() => {});
  await zoo.settle(client.until('suspended'));
  client.updateServerList('nowhere:2181');
  await zoo.settle(client.until('lost'));
  return {
    zoo,
    client,
    reconnect: () => client.updateServerList(zoo.connectString),
    /** @returns the delayed write's node, if the write takes effect */
    async deliverWrite() {
      deliver();
      await simulation.runFor(1000);
      return zoo.settle(client.exists('/late', { timeoutMs: 1000 }));
    },
    waitWarnings: () => simulation.machine('alice').logEntries.filter(({ message }) => message.includes('fenced off')),
  };
}

test('one free connection is enough', async () => {
  // The delayed connection holds the other one.
  const { zoo, client, reconnect, deliverWrite, waitWarnings } = await delayWrite(2);
  reconnect();
  await zoo.settle(client.exists('/', { timeoutMs: 5000 }));
  expect(await deliverWrite()).toBeNull();
  expect(waitWarnings()).toEqual([]);
});

test.each([2000, 3500, 5000])('without one for %i ms, the client warns once and is not connected', async (fullMs) => {
  const { zoo, client, reconnect, deliverWrite, waitWarnings } = await delayWrite(2);
  const other = await zoo.settle(zoo.connect('alice'));
  reconnect();
  await zoo.simulation.runFor(fullMs);
  expect(client.status).toBe('lost');
  await zoo.settle(other.close());
  await zoo.settle(client.until('connected', { timeoutMs: 10_000 }));
  expect(await deliverWrite()).toBeNull();
  expect(waitWarnings()).toMatchObject([{ level: 'warn' }]);
});

test('a server that never resumes a session is used after two session timeouts', async () => {
  const { zoo, client, reconnect } = await delayWrite(0);
  const { handshake } = SessionFence.prototype;
  const spy = vi.spyOn(SessionFence.prototype, 'handshake').mockImplementation(function (this: SessionFence, ...args) {
    const request = handshake.apply(this, args);
    // A server closes the connection of a client that has seen more than it has.
    return request.sessionId === NO_SESSION ? request : { ...request, lastZxidSeen: zxid(1n << 40n) };
  });
  onTestFinished(() => spy.mockRestore());
  const { sessionId } = client;
  reconnect();
  await zoo.simulation.runFor(2 * RENEWING.sessionTimeoutMs);
  expect(client.status).toBe('lost');
  await zoo.settle(client.until('connected', { timeoutMs: RENEWING.sessionTimeoutMs }));
  expect(client.sessionId - sessionId, 'sessions opened').toBe(2n);
});

test('a session that a server has reported as expired needs no fence', async () => {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice', RENEWING));
  using handshake = vi.spyOn(SessionFence.prototype, 'handshake');
  zoo.simulation.network.partition('alice', 'server');
  client.create('/late').catch(() => {});
  await zoo.settle(client.until('suspended'));
  const session = { id: client.sessionId, password: client.sessionPassword };
  await zoo.settle(zoo.connect('bob', { session }).then((bob) => bob.close()));
  zoo.simulation.network.heal();
  await zoo.settle(client.until('lost'));
  await zoo.settle(client.until('connected'));
  expect(handshake).not.toHaveBeenCalled();
});

test('a read-only server, which cannot fence, is used meanwhile', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, server: { readOnlyModeEnabled: true } });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  const client = await zoo.settle(zoo.connect('alice', { ...RENEWING, canBeReadOnly: true, to: 1 }));
  zoo.simulation.network.partition('alice', 'zoo1');
  client.create('/late').catch(() => {});
  for (const member of zoo.members.slice(1)) member.crash();
  await zoo.settle(client.until('lost'));
  await zoo.simulation.runFor(30_000);
  zoo.simulation.network.heal();
  await zoo.simulation.runFor(1.5 * RENEWING.sessionTimeoutMs);
  expect(client.state).toBe('ConnectedReadOnly');
  using hold = vi.spyOn(SessionExpiry.prototype, 'hold');
  for (const member of zoo.members.slice(1)) await zoo.settle(member.start());
  await zoo.settle(client.until('connected', { timeoutMs: 60_000 }));
  expect(hold, 'the timer that keeps the process alive during the switch').toHaveBeenCalledWith(false);
});
