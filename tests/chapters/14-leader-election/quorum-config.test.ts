import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { parseQuorum, type QuorumOptions } from '#14-leader-election/quorum-config.js';
import { QuorumHierarchical } from '#14-leader-election/quorum-hierarchical.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';

const ids = (...numbers: number[]): Set<ServerId> => new Set(numbers.map((number) => serverId(BigInt(number))));
const parse = (text: string, options?: QuorumOptions): QuorumVerifier => parseQuorum(text, 'servers', options);

function errorOf(text: string, options?: QuorumOptions): string {
  try {
    parse(text, options);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  throw new Error('expected a ConfigError');
}

const THREE = 'server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n';
const GROUPS = `${THREE}server.4=d:1:2:observer\ngroup.1=1:2\ngroup.2=3\nweight.1=2\n`;

describe('a configuration without groups', () => {
  test('uses a majority of the voters and ignores observers', () => {
    const quorum = parse(`${THREE}server.4=d:1:2:observer\nserver.5=e:1:2:observer\n`);
    expect(quorum).toBeInstanceOf(QuorumMaj);
    expect([...quorum.votingMembers.keys()]).toEqual([1n, 2n, 3n]);
    expect([...quorum.observingMembers.keys()]).toEqual([4n, 5n]);
    expect(quorum.allMembers.size).toBe(5);
    expect(quorum.failuresTolerated).toBe(1);
    expect(quorum.containsQuorum(ids(1, 3))).toBe(true);
    expect(quorum.containsQuorum(ids(1, 4, 5))).toBe(false);
    expect([1, 4, 9].map((id) => quorum.weightOf(serverId(BigInt(id))))).toEqual([1, 0, 0]);
    proves('EL-18');
  });

  test('is formatted as the server lines followed by the version', () => {
    expect(parse(`version=1f0000002a\n${THREE}`).toText()).toBe(
      'server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:participant\nversion=1f0000002a',
    );
    expect(parse('server.1=a:1:2').toText()).toMatch(/\nversion=0$/);
    proves('EL-21');
  });

  test('equals another one with the same version or the same servers', () => {
    const one = parse(`${THREE}version=5`);
    expect(one.equals(parse(`${THREE}version=6`))).toBe(true);
    expect(one.equals(parse('server.9=x:1:2\nversion=5'))).toBe(true);
    expect(one.equals(parse(`${THREE}server.4=d:1:2\nversion=6`))).toBe(false);
    expect(one.equals(parse(`${THREE.replace('c:1:2', 'c:1:3')}version=6`))).toBe(false);
    expect(one.equals(parse(`${THREE.replace('c:1:2', 'c:1:2;3')}version=6`))).toBe(false);
    expect(one.equals(parse(`${GROUPS}version=5`))).toBe(false);
    proves('EL-18');
  });
});

describe('a configuration with groups', () => {
  test('requires a weighted majority in a majority of the groups', () => {
    const quorum = parse(GROUPS);
    expect(quorum).toBeInstanceOf(QuorumHierarchical);
    expect(quorum.containsQuorum(ids(1, 3))).toBe(true);
    expect(quorum.containsQuorum(ids(2, 3))).toBe(false);
    expect(quorum.containsQuorum(ids(1, 2, 4))).toBe(false);
    expect(quorum.failuresTolerated).toBe(0);
    expect([1, 2, 4, 9].map((id) => quorum.weightOf(serverId(BigInt(id))))).toEqual([2, 1, 0, 0]);
    proves('EL-19', 'RC-03');
  });

  test('ignores the weight of an observer or an unlisted server that is in no group', () => {
    expect(parse(`${GROUPS}weight.4=1\nweight.9=1`).toText()).toBe(parse(GROUPS).toText());
  });

  test('rejects a weight when no groups are defined', () => {
    expect(errorOf(`${THREE}weight.2=3`)).toBe('servers, line 1: server.1 is in no group');
  });

  test('is formatted with its groups and weights', () => {
    const printed =
      'server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:participant\nserver.4=d:1:2:observer\n' +
      'group.1=1:2\ngroup.2=3\nweight.1=2\nweight.2=1\nweight.3=1\nversion=0';
    expect(parse(GROUPS).toText()).toBe(printed);
    expect(parse(printed).toText()).toBe(printed);
    proves('EL-21');
  });

  test('equals another one with the same version, or the same servers, groups and weights', () => {
    const one = parse(`${GROUPS}version=5`);
    expect(one.equals(parse(`${GROUPS}weight.2=1\nversion=6`))).toBe(true);
    expect(one.equals(parse(`${GROUPS}weight.2=2\nversion=5`))).toBe(true);
    expect(one.equals(parse(`${GROUPS}weight.2=2\nversion=6`))).toBe(false);
    expect(one.equals(parse(GROUPS.replace('group.2', 'group.3')))).toBe(false);
    expect(one.equals(parse(`${THREE}version=5`))).toBe(false);
    proves('EL-19');
  });
});

describe('two servers with an oracle', () => {
  const two = (text: string, oracleAnswer: boolean): { quorum: QuorumOracleMaj; askCount: () => number } => {
    let askCount = 0;
    const askOracle = (): boolean => {
      askCount++;
      return oracleAnswer;
    };
    const quorum = parse(text, { askOracle });
    if (!(quorum instanceof QuorumOracleMaj)) throw new Error('expected a QuorumOracleMaj');
    return { quorum, askCount: () => askCount };
  };
  const TWO = 'server.1=a:1:2\nserver.2=b:1:2\n';

  test('one server is a quorum if the oracle allows it', () => {
    expect(two(TWO, true).quorum.containsQuorum(ids(1))).toBe(true);
    expect(two(TWO, false).quorum.containsQuorum(ids(1))).toBe(false);
    proves('EL-20');
  });

  test('the oracle completes only a quorum that contains this server', () => {
    const quorum = parse(TWO, { askOracle: () => true, isSelf: (id) => id === 2n });
    expect([ids(1), ids(2), ids(1, 2)].map((each) => quorum.containsQuorum(each))).toEqual([false, true, true]);
  });

  test('the oracle does not make a quorum of no voter', () => {
    expect([ids(), ids(7)].map((each) => two(TWO, true).quorum.containsQuorum(each))).toEqual([false, false]);
  });

  test('the oracle is not consulted if both agree, the other server follows, or there are three', () => {
    const { quorum, askCount } = two(TWO, true);
    expect(quorum.containsQuorum(ids(1, 2))).toBe(true);
    quorum.onFollowerCountChange(1);
    expect(quorum.containsQuorum(ids(1))).toBe(false);
    expect(askCount()).toBe(0);
    quorum.onFollowerCountChange(0);
    expect(quorum.containsQuorum(ids(1))).toBe(true);
    expect(askCount()).toBe(1);
    const three = two(THREE, true);
    expect(three.quorum.containsQuorum(ids(1))).toBe(false);
    expect(three.askCount()).toBe(0);
    proves('EL-20');
  });
});

describe('an invalid configuration', () => {
  test.each([
    ['server.1=a:1', 'servers, line 1: server.1 is "a:1", but must be host:port:port,'],
    ['server.=a:1:2', 'the ID after "server." must be an integer from 0 to 9223372036854775806'],
    ['server.one=a:1:2', 'the ID after "server." must be an integer'],
    ['server.9223372036854775807=a:1:2', 'the ID after "server." must be an integer'],
    ['server.-1=a:1:2', 'the ID after "server." must be an integer'],
    [`${THREE}server.01=d:1:2`, 'servers, line 4: server.01 duplicates servers, line 1: server.1'],
    [`${THREE}group=1`, 'the ID after "group." must be an integer'],
    [`${THREE}group.1=1,2`, 'line 4: group.1 is "1,2", but must be server IDs separated by colons'],
    [`${THREE}group.1=`, 'line 4: group.1 is "", but must be'],
    [`${THREE}group.1=1:2:3\nweight.1=heavy`, 'weight.1 is "heavy", but must be an integer from 0 to 2147483647'],
    [`${THREE}group.1=1:2:3\nweight.1=-1`, 'line 5: weight.1 is -1, but a weight must not be negative'],
    [`${THREE}group.1=1:2:3:4`, 'line 4: group.1 contains server 4, but there is no server.4'],
    [`${THREE}group.1=1:2\ngroup.2=2:3`, 'line 5: group.2 contains server 2, which is already in group.1'],
    [`${THREE}version=xyz`, 'line 4: version is "xyz", but must be a 63-bit hexadecimal number'],
    [`${THREE}version=8000000000000000`, 'but must be a 63-bit hexadecimal number'],
    [`${THREE}clientPort=2181`, 'line 4: clientPort is not allowed here; expected server.N, group.N or weight.N'],
    ['server.1=a:1:2|b:1:2', 'has several addresses, but multiAddress.enabled is not set to true'],
  ])('%j', (text, message) => {
    expect(errorOf(text)).toContain(message);
  });

  test('multiple addresses are valid if multiAddress is enabled', () => {
    expect(parse('server.1=b:1:2|a:1:2', { multiAddressEnabled: true }).toText()).toContain('=a:1:2|b:1:2:participant');
  });
});

/** Valid configuration texts of every kind. */
const anyText: fc.Arbitrary<string> = fc
  .uniqueArray(fc.bigInt({ min: 0n, max: 2n ** 63n - 2n }), { minLength: 1, maxLength: 30 })
  .chain((numbers) =>
    fc.record({
      numbers: fc.constant(numbers),
      observers: fc.subarray(numbers.slice(1)),
      host: fc.constantFrom('zoo', '[::1]', '10.0.0.1'),
      client: fc.constantFrom('', ';2181', ';zoo:1', ';[::2]:1'),
      isGrouped: fc.boolean(),
      weight: fc.integer({ min: 1, max: 5 }),
      version: fc.bigInt({ min: 0n, max: 2n ** 63n - 1n }),
    }),
  )
  .map(({ numbers, observers, host, client, isGrouped, weight, version }) => {
    const lines = numbers.map((id) => `server.${id}=${host}:1:2${observers.includes(id) ? ':observer' : ''}${client}`);
    const groups = numbers.map((id, index) => `group.${index}=${id}`);
    return [
      ...lines,
      ...(isGrouped ? [...groups, `weight.${numbers[0]}=${weight}`] : []),
      `version=${version.toString(16)}`,
    ].join('\n');
  });

test('a configuration survives a round trip through toText', async () => {
  await fc.assert(
    fc.property(anyText, (text) => {
      const quorum = parse(text);
      const reparsed = parse(quorum.toText());
      expect(reparsed.toText()).toBe(quorum.toText());
      expect(reparsed.version).toBe(quorum.version);
      expect([...reparsed.allMembers.values()]).toEqual([...quorum.allMembers.values()]);
      expect(reparsed.equals(quorum)).toBe(true);
    }),
  );
});

test('arbitrary text either parses or causes a one-line ConfigError', async () => {
  const bytes = fc.string({ unit: 'binary', maxLength: 200 });
  const mutated = anyText.chain((text) =>
    fc
      .tuple(fc.nat(text.length), fc.nat(10), bytes)
      .map(([at, deleteCount, inserted]) => text.slice(0, at) + inserted + text.slice(at + deleteCount)),
  );
  await fc.assert(
    fc.property(fc.oneof(bytes, mutated), (text) => {
      try {
        parse(text);
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error;
        expect(error.message).toMatch(/^[^\p{Cc}]+$/u);
      }
    }),
    { numRuns: 500 },
  );
});

describeWithPeers([peers.apacheServer], "Apache's configuration text", () => {
  /** Starts an Apache ensemble with one voter and returns its `/zookeeper/config`. */
  async function printedByApache(servers: string): Promise<string> {
    const config = Object.fromEntries(servers.split('\n').map((line) => line.split('=') as [string, string]));
    await using server = await startApacheServer({
      myId: 1,
      config: { initLimit: '5', syncLimit: '5', standaloneEnabled: 'false', ...config },
    });
    const client = await connect(`${server.host}:${server.port}`);
    try {
      return (await client.getData('/zookeeper/config')).data?.toString() ?? '';
    } finally {
      await client.close();
    }
  }

  test.each([
    ['for a majority quorum', ''],
    ['for groups', '\ngroup.7=1:16\ngroup.20=5000000000:2\nweight.1=3\nweight.16=0\nweight.2=0\nweight.5000000000=0'],
  ])('%s matches ours byte for byte', async (_, groups) => {
    const servers =
      `server.1=127.0.0.1:${await freePort()}:${await freePort()}\nserver.16=10.0.0.16:1:2:observer;2181\n` +
      'server.19=[2001:db8::1]:1:2:Observer;[::1]:3\nserver.200=127.0.0.1:1:2:observer;10.0.0.1:3\n' +
      `server.5000000000=localhost:1:2:observer\nserver.2=localhost:1:2:observer;localhost:3${groups}`;
    const printed = await printedByApache(servers);
    expect(printed.split('\n').map((line) => line.split('=')[0])).toContain('server.5000000000');
    const version = /version=.*/.exec(printed)?.[0];
    expect(parse(`${servers}\n${version}`).toText()).toBe(printed);
    proves('EL-21', 'RC-02');
  });
});
