/** The commands of `--test`. Each calls the methods that `startServer` and `startEnsemble` offer to a Node.js test. */
import { hex } from '#06-network-protocol/ids.js';
import type { RunningEnsemble, RunningMember } from '#commands/server/start-ensemble.node.js';
import type { RunningServer } from '#commands/server/start-server.node.js';
import type { ControlCommand, ControlCommands } from '#commands/server/test-mode/control-channel.node.js';

export function serverControls(server: RunningServer): ControlCommands {
  return {
    status: { run: () => server.status() },
    expire: expireCommand(server, async () => {
      if ((await server.status()).state === 'down') throw new Error('the server is down; start it first');
    }),
    drop: { run: async () => server.dropClients() },
    kill: { run: () => server.stop() },
    start: {
      async run(): Promise<void> {
        if ((await server.status()).state === 'down') await server.restart();
      },
    },
    restart: { run: () => server.restart() },
    partition: { run: () => server.isolate() },
    heal: { run: () => server.heal() },
  };
}

export function ensembleControls(ensemble: RunningEnsemble): ControlCommands {
  const forMembers = (argument: string, action: (member: RunningMember) => Promise<void>): ControlCommand => ({
    argument,
    async run(target = 'all'): Promise<object> {
      const members = await selectMembers(ensemble, target);
      await Promise.all(members.map(action));
      return { members: members.map(({ id }) => id) };
    },
  });
  return {
    status: { run: () => ensemble.status() },
    leader: { run: async () => ({ leader: (await waitForLeader(ensemble)).id }) },
    expire: expireCommand(ensemble, () => waitForLeader(ensemble)),
    drop: forMembers('[MEMBER]', (member) => member.dropClients()),
    kill: forMembers('MEMBER', (member) => member.kill()),
    start: forMembers('[MEMBER]', (member) => member.restart()),
    restart: forMembers('MEMBER', (member) => member.kill().then(() => member.restart())),
    partition: forMembers('MEMBER', async (member) => {
      // The member would come back without the partition.
      if (member.pid === null) throw new Error(`member ${member.id} is down; start it first`);
      await member.isolate();
    }),
    heal: forMembers('[MEMBER]', (member) => member.heal()),
  };
}

/** Refreshes the members' status first, because their periodic reports may predate the previous command. */
async function waitForLeader(ensemble: RunningEnsemble): Promise<RunningMember> {
  await ensemble.status();
  return ensemble.leader();
}

async function selectMembers(ensemble: RunningEnsemble, target: string): Promise<readonly RunningMember[]> {
  const { members } = ensemble;
  if (target === 'all') return members;
  if (target === 'leader') return [await waitForLeader(ensemble)];
  const id = target === 'follower' ? await findFollower(ensemble) : target;
  const selected = members.filter((member) => String(member.id) === String(id));
  if (selected.length > 0) return selected;
  throw new Error(`no member "${target}"; expected an ID from 1 to ${members.length}, leader, follower or all`);
}

async function findFollower(ensemble: RunningEnsemble): Promise<number | undefined> {
  await waitForLeader(ensemble);
  const { members } = await ensemble.status();
  return members.find(({ state, isPartitioned }) => state === 'follower' && !isPartitioned)?.id;
}

/** An unknown session is an error, so that a mistyped ID cannot make a test pass. */
function expireCommand(
  servers: RunningServer | RunningEnsemble,
  ensureServing: () => Promise<unknown>,
): ControlCommand {
  return {
    argument: 'SESSION',
    async run(text = ''): Promise<object> {
      const id = text === 'all' ? null : parseSessionId(text);
      await ensureServing();
      const status = await servers.status();
      if (id !== null && !status.sessionIds.includes(id)) {
        throw new Error(`no session 0x${hex(id)}; status lists the open sessions`);
      }
      const sessionIds = id === null ? status.sessionIds : [id];
      for (const each of sessionIds) await servers.expireSession(each);
      return { sessionIds };
    },
  };
}

/** Clients print the same 64 bits as a signed, an unsigned or a hexadecimal number. */
function parseSessionId(text: string): bigint {
  const value = /^(?:-?\d+|0x[\da-f]+)$/i.test(text) ? BigInt(text) : null;
  if (value !== null && value >= -(2n ** 63n) && value < 2n ** 64n) return BigInt.asIntN(64, value);
  throw new Error(`invalid session "${text}"; expected a 64-bit session ID, in decimal or with 0x, or all`);
}
