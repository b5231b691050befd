/**
 * The clients of lab 03's simulated check, which read, write and lock each other out of a few nodes. A simple model
 * predicts their permissions by user name, independently of the auth providers.
 */

import { generateDigest } from '#03-acl/auth-providers.js';
import type { ACL, Id } from '#05-jute/records/data.js';
import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { oneOf } from '../runner/checks/comparison.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { ANYONE, AUTH, entry, login } from './grade-access.js';

/** The users that each client authenticates as. Both w1 and w2 know the password of the payout user. */
const LOGINS: Readonly<Record<string, readonly string[]>> = {
  w1: ['w1', 'payout'],
  w2: ['w2', 'payout'],
  w3: ['w3'],
  guest: [],
  operator: ['super'],
};
const NAMES = Object.keys(LOGINS);
const PATHS = ['/payout', '/payout/leader', '/payout/orders', '/notes'];

const { read, write, create, delete: remove, admin, all } = Perms;

/** The ACLs that the clients use in create and setACL. */
const LISTS: readonly (readonly ACL[])[] = [
  [entry(all, ANYONE)],
  [entry(all, AUTH)],
  [entry(all, AUTH), entry(read, ANYONE)],
  [entry(read | create, ANYONE), entry(write | admin, login('w1'))],
  [entry(all, login('w3')), entry(remove | read, login('payout'))],
  [entry(admin, ANYONE)],
  [],
];

/** Permissions granted to a user name, or to every client if the name is null. */
interface Right {
  readonly perms: number;
  readonly name: string | null;
}

export class Staff {
  private readonly attempt: SimulatedAttempt;
  private readonly clients = new Map<string, ZooKeeper>();
  /** The grants on each existing node. */
  private readonly rights = new Map<string, readonly Right[]>([['/', [{ perms: all, name: null }]]]);

  private constructor(attempt: SimulatedAttempt) {
    this.attempt = attempt;
  }

  static async of(attempt: SimulatedAttempt): Promise<Staff> {
    const zoo = attempt.server({ config: { superDigest: generateDigest('super:secret') } });
    await zoo.settle(zoo.start());
    const staff = new Staff(attempt);
    for (const [name, logins] of Object.entries(LOGINS)) {
      const client = await zoo.settle(zoo.connect(name));
      for (const login of logins) client.addAuthInfo('digest', `${login}:secret`);
      staff.clients.set(name, client);
    }
    return staff;
  }

  async work(requests: number): Promise<void> {
    const { random } = this.attempt;
    for (let i = 0; i < requests; i++) {
      const name = oneOf(random, NAMES);
      const path = oneOf(
        random,
        PATHS.filter((each) => this.rights.has(parentOf(each))),
      );
      if (this.rights.has(path)) await this.use(name, path, random);
      else await this.make(name, path, oneOf(random, LISTS));
    }
  }

  // ------------------------------------------------------------------------------------------------ requests

  private async make(name: string, path: string, acl: readonly ACL[]): Promise<void> {
    const rights = rightsIn(acl, name);
    const expected = rights.length === 0 ? 'InvalidACL' : this.answer(name, create, parentOf(path));
    await this.ask(name, `create ${path} with ${textOf(acl)}`, expected, (client) => client.create(path, '', { acl }));
    if (expected === 'OK') this.rights.set(path, rights);
  }

  private async use(name: string, path: string, random: SeededRandom): Promise<void> {
    switch (random.integer(6)) {
      case 0:
        return this.ask(name, `getData ${path}`, this.answer(name, read, path), (client) => client.getData(path));
      case 1:
        return this.ask(name, `getChildren ${path}`, this.answer(name, read, path), (client) =>
          client.getChildren(path),
        );
      case 2:
        return this.ask(name, `setData ${path}`, this.answer(name, write, path), (client) =>
          client.setData(path, name),
        );
      case 3:
        return this.look(name, path);
      case 4: {
        const acl = oneOf(random, LISTS);
        const rights = rightsIn(acl, name);
        const expected = rights.length === 0 ? 'InvalidACL' : this.answer(name, admin, path);
        await this.ask(name, `setACL ${path} to ${textOf(acl)}`, expected, (client) => client.setACL(path, acl));
        if (expected === 'OK') this.rights.set(path, rights);
        return;
      }
      default: {
        if ([...this.rights.keys()].some((other) => other !== '/' && parentOf(other) === path)) return;
        const expected = this.answer(name, remove, parentOf(path));
        await this.ask(name, `delete ${path}`, expected, (client) => client.delete(path));
        if (expected === 'OK') this.rights.delete(path);
      }
    }
  }

  /** Checks getACL: READ permission reveals the user names, and ADMIN also reveals the hashes. */
  private async look(name: string, path: string): Promise<void> {
    const seesAll = this.may(name, admin, path);
    const shown = (this.rights.get(path) ?? []).map(({ perms, name: whom }) => {
      if (whom === null) return entry(perms, ANYONE);
      return entry(perms, seesAll ? login(whom) : { scheme: 'digest', id: `${whom}:x` });
    });
    const expected = this.answer(name, read | admin, path);
    await this.ask(name, `getACL ${path}`, expected, async (client) => {
      const { acl } = await client.getACL(path);
      this.attempt.equal(acl, shown, `the ACL of ${path} as seen by ${name}`);
    });
  }

  private async ask(
    name: string,
    what: string,
    expected: string,
    run: (client: ZooKeeper) => Promise<unknown>,
  ): Promise<void> {
    const { attempt } = this;
    attempt.record(`${name}: ${what}`);
    let got = 'OK';
    try {
      await attempt.zoo.settle(run(this.clients.get(name) as ZooKeeper));
    } catch (error) {
      if (!(error instanceof KeeperException)) throw error;
      got = errorCodeName(error.code);
    }
    attempt.equal(got, expected, `the reply to ${name}'s ${what}`);
  }

  // -------------------------------------------------------------------------------------------- the model

  private answer(name: string, needed: number, path: string): 'OK' | 'NoAuth' {
    return this.may(name, needed, path) ? 'OK' : 'NoAuth';
  }

  private may(name: string, needed: number, path: string): boolean {
    const names = LOGINS[name] ?? [];
    if (names.includes('super')) return true;
    const rights = this.rights.get(path) ?? [];
    return rights.some((right) => (right.perms & needed) !== 0 && (right.name === null || names.includes(right.name)));
  }
}

/** The grants that result when this client sends the ACL. Empty if the ACL is invalid. */
function rightsIn(acl: readonly ACL[], asker: string): Right[] {
  if (LOGINS[asker]?.length === 0 && acl.some(({ id }) => id.scheme === 'auth')) return [];
  return acl.flatMap(({ perms, id }): Right[] => {
    if (id.scheme === 'auth') return (LOGINS[asker] ?? []).map((name) => ({ perms, name }));
    return [{ perms, name: nameIn(id) }];
  });
}

const nameIn = ({ scheme, id }: Id): string | null => (scheme === 'world' ? null : (id?.split(':', 1)[0] ?? ''));

const textOf = (acl: readonly ACL[]): string =>
  `[${acl.map(({ perms, id }) => `${id.scheme === 'digest' ? nameIn(id) : id.scheme}: ${lettersOf(perms)}`).join(', ')}]`;

const lettersOf = (perms: number): string => [...'rwcda'].filter((_, bit) => (perms & (1 << bit)) !== 0).join('');

const parentOf = (path: string): string => path.slice(0, Math.max(1, path.lastIndexOf('/')));
