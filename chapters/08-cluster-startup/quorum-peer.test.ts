/** Tests of `QuorumPeer` with scripted elections. Chapter 15 tests the real election. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { DiskError, NetworkError } from '#00-introduction/world.js';
import { NO_ZXID, zxid } from '#06-network-protocol/ids.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import { peerConfig } from '#08-cluster-startup/config/peer-config.js';
import { QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import type { Election } from '#08-cluster-startup/role.js';
import { connect } from '#10-client-cnxn/api/connect.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import { EpochFileError } from '#20-data-files/epoch-file.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

const TICK_MS = 1000;
const INIT_LIMIT = 5;
const SYNC_LIMIT = 2;
const SERVERS = 'server.1=zoo1:2888:3888\nserver.2=zoo2:2888:3888\nserver.3=zoo3:2888:3888';

/** An election that ends when the test calls `elect`. */
class ScriptedElection implements Election {
  lookCount = 0;
  isShutDown = false;
  private settle: ((vote: Vote | null) => void) | null = null;

  lookForLeader(): Promise<Vote | null> {
    this.lookCount++;
    return new Promise((resolve) => {
      if (this.isShutDown) resolve(null);
      else this.settle = resolve;
    });
  }

  elect(leader: bigint): void {
    this.settle?.({
      leader: serverId(leader),
      zxid: NO_ZXID,
      peerEpoch: 0n,
      electionEpoch: 1n,
      state: 'looking',
      version: 2,
    });
  }

  shutdown(): void {
    this.isShutDown = true;
    this.settle?.(null);
  }
}

interface ScriptedPeer {
  readonly peer: QuorumPeer;
  readonly elections: readonly ScriptedElection[];
  /** The current election. */
  readonly election: ScriptedElection;
}

class ScriptedEnsemble {
  readonly simulation = new Simulation({ seed: 1 });
  readonly peers = new Map<bigint, ScriptedPeer>();

  constructor() {
    Object.assign(this.simulation.network.conditions, IDEAL_NETWORK);
  }

  machine(id: bigint): SimulatedMachine {
    return this.simulation.machine(`zoo${id}`);
  }

  create(
    id: bigint,
    options: { servers?: string; words?: string[]; reconfigEnabled?: boolean; askOracle?: () => boolean } = {},
  ) {
    const { servers = SERVERS, words = ['srvr', 'stat', 'ruok', 'envi'], reconfigEnabled = false, askOracle } = options;
    const quorumOptions = { askOracle: askOracle ?? null };
    const elections: ScriptedElection[] = [];
    const peer = new QuorumPeer(
      this.machine(id).world,
      {
        kind: 'peer',
        server: withDefaults({
          dataDir: '/data',
          clientPort: 2181,
          tickTimeMs: TICK_MS,
          preAllocSizeBytes: 0x1_0000,
          fourLetterWordsWhitelist: words,
        }),
        peer: peerConfig({ initLimitTicks: INIT_LIMIT, syncLimitTicks: SYNC_LIMIT, reconfigEnabled }),
        myId: serverId(id),
        quorum: parseQuorum(servers, 'servers', quorumOptions),
        lastSeenQuorum: null,
        configFile: null,
        quorumOptions,
        warnings: [],
      },
      {
        words: createFourLetterWords({ environment: () => new Map([['host.name', `zoo${id}`]]) }),
        createElection: () => {
          const election = new ScriptedElection();
          elections.push(election);
          return election;
        },
      },
    );
    const scripted = {
      peer,
      elections,
      get election() {
        return elections.at(-1) ?? expect.unreachable();
      },
    };
    this.peers.set(id, scripted);
    return scripted;
  }

  async start(id: bigint, options?: Parameters<ScriptedEnsemble['create']>[1]): Promise<ScriptedPeer> {
    const scripted = this.create(id, options);
    await this.simulation.settle(scripted.peer.start());
    await this.simulation.runFor(0);
    return scripted;
  }

  /** Starts three peers and makes all of them elect `leader`. */
  async startAll(leader: bigint): Promise<ScriptedPeer[]> {
    const all = [await this.start(1n), await this.start(2n), await this.start(3n)];
    for (const { election } of all) election.elect(leader);
    await this.simulation.runFor(50);
    return all;
  }

  states(): string[] {
    return [...this.peers.values()].map(({ peer }) => peer.state);
  }

  /** Sends a four-letter word and returns everything that the server writes before it closes the connection. */
  async sendFourLetterWord(id: bigint, word: string): Promise<string> {
    let response = '';
    const closed = new Promise<string>((resolve) => {
      const connection = this.simulation.machine('operator').world.network.connect(
        { host: `zoo${id}`, port: 2181 },
        {
          opened: () => connection.write(Buffer.from(word)),
          data: (chunk) => {
            response += chunk.toString();
          },
          closed: () => resolve(response),
        },
      );
    });
    return this.simulation.settle(closed);
  }
}

describe('a peer that is not serving', () => {
  const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';

  test.each(['while looking', 'while following', 'while leading'])('reports that %s', async (when) => {
    const ensemble = new ScriptedEnsemble();
    const { peer, election } = await ensemble.start(1n);
    if (when !== 'while looking') election.elect(when === 'while leading' ? 1n : 3n);
    await ensemble.simulation.runFor(0);
    expect(peer.state).toBe(when === 'while looking' ? 'looking' : when === 'while leading' ? 'leading' : 'following');
    expect(await ensemble.sendFourLetterWord(1n, 'srvr')).toBe(NOT_SERVING);
    expect(await ensemble.sendFourLetterWord(1n, 'stat')).toBe(NOT_SERVING);
    expect(await ensemble.sendFourLetterWord(1n, 'ruok')).toBe('imok');
    expect(await ensemble.sendFourLetterWord(1n, 'envi')).toMatch(
      /^Environment:\nzookeeper\.version=.*\nhost\.name=zoo1\n$/,
    );
    expect(await ensemble.sendFourLetterWord(1n, 'wchs')).toBe(
      'wchs is not executed because it is not in the whitelist.\n',
    );
  });

  test('logs its ID, role, zxid and epoch', async () => {
    const ensemble = new ScriptedEnsemble();
    await ensemble.startAll(3n);
    const log = (id: bigint) => ensemble.machine(id).logEntries.map(({ message }) => message);
    expect(log(1n)).toEqual([
      expect.stringMatching(/currentEpoch does not exist; creating it with epoch 0/),
      expect.stringMatching(/acceptedEpoch does not exist; creating it with epoch 0/),
      'server 1 of 3, a participant, with zxid 0x0 and epoch 0',
      'serving clients as follower, in epoch 1',
    ]);
    expect(log(3n)).toContain('serving clients as the leader, in epoch 1');
  });

  test('rejects clients, which then try another server', async () => {
    const ensemble = new ScriptedEnsemble();
    await ensemble.start(1n);
    const serving = new StandaloneServer(
      ensemble.machine(2n).world,
      withDefaults({ dataDir: '/data', clientPort: 2181, preAllocSizeBytes: 0x1_0000 }),
    );
    await ensemble.simulation.settle(serving.start());
    const { world } = ensemble.simulation.machine('alice');
    const client = await ensemble.simulation.settle(connect(world, 'zoo1:2181,zoo2:2181'));
    expect(client.state).toBe('SyncConnected');
    expect(serving.server?.cnxns.connections).toHaveLength(1);
    await ensemble.simulation.settle(serving.stop());
  });
});

describe('starting a peer', () => {
  test('loads the zxid and epoch for its vote', async () => {
    const ensemble = new ScriptedEnsemble();
    const standalone = new StandaloneServer(
      ensemble.machine(1n).world,
      withDefaults({ dataDir: '/data', clientPort: 2181, preAllocSizeBytes: 0x1_0000 }),
    );
    await ensemble.simulation.settle(standalone.start());
    const { world } = ensemble.simulation.machine('alice');
    const client = await ensemble.simulation.settle(connect(world, 'zoo1:2181'));
    await ensemble.simulation.settle(client.create('/a'));
    await ensemble.simulation.settle(standalone.stop());

    const { peer } = await ensemble.start(1n);
    expect(peer.initialVoteZxid()).toBe(zxid(2n));
    expect(peer.currentEpoch()).toBe(0n);
    expect(peer).toMatchObject({ state: 'looking', currentVote: null, role: 'participant', id: 1n });
    expect(ensemble.machine(1n).disk.currentBytes('/data/version-2/currentEpoch')?.toString()).toBe('0');
    proves('EL-02', 'FI-1', 'PE-01');
  });

  test('fails on inconsistent epoch files and releases the client port', async () => {
    const ensemble = new ScriptedEnsemble();
    const { peer } = await ensemble.start(1n);
    peer.epochs.setAccepted(9n);
    peer.epochs.setCurrent(9n);
    await ensemble.simulation.settle(peer.stop());
    const { disk } = ensemble.machine(1n).world;
    disk.remove('/data/version-2/acceptedEpoch');
    const restarted = ensemble.create(1n);
    await expect(ensemble.simulation.settle(restarted.peer.start())).rejects.toThrow(EpochFileError);
    expect(restarted.elections).toEqual([]);
    await ensemble.simulation.settle(ensemble.machine(1n).world.network.listen({ host: '', port: 2181 }, () => {}));
  });

  test('fails before the election if the client port is in use', async () => {
    const ensemble = new ScriptedEnsemble();
    const { peer } = await ensemble.start(1n);
    const second = ensemble.create(1n);
    await expect(ensemble.simulation.settle(second.peer.start())).rejects.toThrow(NetworkError);
    expect(second.elections).toEqual([]);
    expect(peer.state).toBe('looking');
  });
});

describe('stopping a peer', () => {
  test('releases its ports and shuts down its election', async () => {
    const ensemble = new ScriptedEnsemble();
    const [one, , three] = await ensemble.startAll(3n);
    for (const scripted of [one, three]) {
      await ensemble.simulation.settle(scripted?.peer.stop() ?? Promise.reject());
      expect(scripted?.election.isShutDown).toBe(true);
    }
    for (const port of [2181, 2888]) {
      await ensemble.simulation.settle(ensemble.machine(3n).world.network.listen({ host: '', port }, () => {}));
    }
  });

  test('after a fatal error resolves `failed` and releases the client port', async () => {
    const ensemble = new ScriptedEnsemble();
    const { configuration } = ensemble.create(1n).peer;
    const failing = new QuorumPeer(ensemble.machine(2n).world, configuration, {
      createElection: () => ({
        lookForLeader: () => Promise.reject(new DiskError('EIO', '/data')),
        shutdown: () => {},
      }),
    });
    await ensemble.simulation.settle(failing.start());
    expect(await ensemble.simulation.settle(failing.failed)).toMatchObject({ code: 'EIO' });
    await ensemble.simulation.settle(ensemble.machine(2n).world.network.listen({ host: '', port: 2181 }, () => {}));
  });
});

describe('a newer configuration from another server', () => {
  const NEWER = `${SERVERS}\nserver.4=zoo4:2888:3888\nversion=100000005`;

  test('is adopted by a looking peer, which restarts its election', async () => {
    const ensemble = new ScriptedEnsemble();
    const { peer, elections } = await ensemble.start(1n, { reconfigEnabled: true });
    peer.processNewerConfig(NEWER);
    await ensemble.simulation.runFor(0);
    expect(peer.membership.committed.version).toBe(0x1_0000_0005n);
    expect(peer.membership.committed.allMembers.size).toBe(4);
    expect(elections.map(({ isShutDown, lookCount }) => [isShutDown, lookCount])).toEqual([
      [true, 1],
      [false, 1],
    ]);
    proves('EL-13');
  });

  test('with the same members does not restart the election', async () => {
    const ensemble = new ScriptedEnsemble();
    const { peer, elections } = await ensemble.start(1n, { reconfigEnabled: true });
    peer.processNewerConfig(`${SERVERS}\nversion=100000005`);
    await ensemble.simulation.runFor(0);
    expect(peer.membership.committed.version).toBe(0x1_0000_0005n);
    expect(elections).toHaveLength(1);
    proves('EL-13');
  });

  test.each([
    ['malformed', 'server.1=x'],
    ['actually older', `${SERVERS.replace('zoo3', 'zoo9')}\nversion=0`],
    ['without voters', 'version=7fffffffffffffff'],
  ])('is ignored if it is %s', async (_, text) => {
    const ensemble = new ScriptedEnsemble();
    const { peer, elections } = await ensemble.start(1n, { reconfigEnabled: true });
    peer.processNewerConfig(text);
    await ensemble.simulation.runFor(0);
    expect(peer.membership.committed.toText()).toContain('server.3=zoo3:2888:3888:participant');
    expect(elections).toHaveLength(1);
  });

  test('keeps the oracle', async () => {
    const ensemble = new ScriptedEnsemble();
    const two = SERVERS.replace(/\nserver\.3.*/, '');
    const { peer } = await ensemble.start(1n, { servers: two, askOracle: () => true, reconfigEnabled: true });
    peer.processNewerConfig(`${two}\nversion=1`);
    expect(peer.membership.committed.version).toBe(1n);
    expect(peer.membership.committed.containsQuorum(new Set([serverId(1n)]))).toBe(true);
  });

  test('is ignored if the peer has a leader or reconfiguration is disabled', async () => {
    const ensemble = new ScriptedEnsemble();
    const fixed = await ensemble.start(1n);
    fixed.peer.processNewerConfig(NEWER);
    const following = await ensemble.start(2n, { reconfigEnabled: true });
    following.election.elect(3n);
    await ensemble.simulation.runFor(0);
    following.peer.processNewerConfig(NEWER);
    await ensemble.simulation.runFor(0);
    for (const { peer } of [fixed, following]) expect(peer.membership.committed.allMembers.size).toBe(3);
  });
});

describe('a leader and its followers', () => {
  test('keep their roles while they can reach each other', async () => {
    const ensemble = new ScriptedEnsemble();
    await ensemble.startAll(3n);
    await ensemble.simulation.runFor(60 * TICK_MS);
    expect(ensemble.states()).toEqual(['following', 'following', 'leading']);
  });

  test('the followers return to LOOKING when the leader crashes', async () => {
    const ensemble = new ScriptedEnsemble();
    await ensemble.startAll(3n);
    ensemble.machine(3n).crash();
    await ensemble.simulation.runFor(100);
    expect(ensemble.states().slice(0, 2)).toEqual(['looking', 'looking']);
    proves('ZB-15');
  });

  test('when the leader is partitioned, all servers return to LOOKING after syncLimit', async () => {
    const ensemble = new ScriptedEnsemble();
    await ensemble.startAll(3n);
    await ensemble.simulation.runFor(3 * TICK_MS);
    ensemble.simulation.network.isolate('zoo3');
    await ensemble.simulation.runFor((SYNC_LIMIT - 0.6) * TICK_MS);
    expect(ensemble.states()).toEqual(['following', 'following', 'leading']);
    await ensemble.simulation.runFor(TICK_MS);
    expect(ensemble.states().slice(0, 2)).toEqual(['looking', 'looking']);
    await ensemble.simulation.runFor((SYNC_LIMIT + 1) * TICK_MS);
    expect(ensemble.states()).toEqual(['looking', 'looking', 'looking']);
  });

  test('a leader steps down when it loses its quorum, and not before', async () => {
    const ensemble = new ScriptedEnsemble();
    await ensemble.startAll(3n);
    ensemble.machine(1n).crash();
    await ensemble.simulation.runFor(20 * TICK_MS);
    expect(ensemble.states().slice(1)).toEqual(['following', 'leading']);
    ensemble.machine(2n).crash();
    await ensemble.simulation.runFor((SYNC_LIMIT + 1) * TICK_MS);
    expect(ensemble.states()[2]).toBe('looking');
  });

  test('a leader without followers steps down after initLimit', async () => {
    const ensemble = new ScriptedEnsemble();
    const { peer, election } = await ensemble.start(3n);
    election.elect(3n);
    await ensemble.simulation.runFor((INIT_LIMIT - 1) * TICK_MS);
    expect(peer.state).toBe('leading');
    await ensemble.simulation.runFor(2 * TICK_MS);
    expect(peer.state).toBe('looking');
    expect(election.lookCount).toBe(2);
  });

  test('a follower retries for about a second if its leader is not listening yet', async () => {
    const ensemble = new ScriptedEnsemble();
    const one = await ensemble.start(1n);
    one.election.elect(3n);
    await ensemble.simulation.runFor(250);
    const three = await ensemble.start(3n);
    three.election.elect(3n);
    await ensemble.simulation.runFor(1000);
    expect(ensemble.states()).toEqual(['following', 'leading']);

    const two = await ensemble.start(2n);
    ensemble.machine(3n).crash();
    await ensemble.simulation.runFor(500);
    two.election.elect(3n);
    await ensemble.simulation.runFor(1200);
    expect(two.peer.state).toBe('following');
    await ensemble.simulation.runFor(100);
    expect(two.peer.state).toBe('looking');
    proves('PE-09');
  });

  test('an observer does not count toward the quorum', async () => {
    const ensemble = new ScriptedEnsemble();
    const servers = SERVERS.replace('zoo2:2888:3888', 'zoo2:2888:3888:observer');
    const [one, two, three] = [
      await ensemble.start(1n, { servers }),
      await ensemble.start(2n, { servers }),
      await ensemble.start(3n, { servers }),
    ];
    for (const { election } of [one, two, three]) election.elect(3n);
    await ensemble.simulation.runFor(3 * TICK_MS);
    expect(ensemble.states()).toEqual(['following', 'observing', 'leading']);
    ensemble.machine(1n).crash();
    await ensemble.simulation.runFor((SYNC_LIMIT + 1) * TICK_MS);
    expect(three.peer.state).toBe('looking');
  });

  test('unknown peers, malformed packets and idle connections do not disrupt a leader', async () => {
    const ensemble = new ScriptedEnsemble();
    const [, , three] = await ensemble.startAll(3n);
    const { network } = ensemble.simulation.machine('stranger').world;
    const noOpHandler = { data: () => {}, closed: () => {} };
    for (const bytes of [
      '',
      'GET / HTTP/1.1\r\n\r\n',
      '\0'.repeat(5000),
      Buffer.from('0000000b0000000000000000000000140000000000000009000100000000000000000000ffffffff', 'hex'),
      Buffer.from('0000000b000000000000000000000001ffffffffff', 'hex'),
    ]) {
      const connection = network.connect({ host: 'zoo3', port: 2888 }, noOpHandler);
      connection.write(Buffer.from(bytes));
    }
    const openIdleConnections = (): void => {
      for (let i = 0; i < 300; i++) network.connect({ host: 'zoo3', port: 2888 }, noOpHandler);
    };
    openIdleConnections();
    await ensemble.simulation.runFor(20 * TICK_MS);
    expect(ensemble.states()).toEqual(['following', 'following', 'leading']);
    expect(three?.election.lookCount).toBe(1);
    // They do not lock out a real follower either.
    openIdleConnections();
    await ensemble.simulation.runFor(TICK_MS);
    ensemble.machine(1n).kill();
    ensemble.machine(1n).restart();
    const one = await ensemble.start(1n);
    one.election.elect(3n);
    await ensemble.simulation.runFor(20 * TICK_MS);
    expect(ensemble.states()).toEqual(['following', 'following', 'leading']);
    expect(one.election.lookCount).toBe(1);
  });
});
