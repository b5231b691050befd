/** The checks of lab 03, in the order of the text. Each unit check needs only gaps up to its own. */

import { Perms } from '#06-network-protocol/znode/acls.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { ANYONE, AUTH, accessControl, clientOf, entry, login, network, outcomeOf, SUPER } from './grade-access.js';
import { ACCESS_GAME } from './grade-calls.js';
import { Staff } from './grade-staff.js';

const ONE_ENTRY = 'One entry of the node’s own list has to give the permission, and to name the client.';
const WHO_IT_IS = 'An entry names somebody who can exist; auth names whoever asks, by what he has proved.';
const NOTHING_INHERITED = 'A node has a list of its own, from its first moment on, and nothing comes from the parent.';
const NO_HASHES = 'Only who may change a list sees the hashes in it.';
const AS_PROMISED = 'Each method does what the comment above it says.';

const { read, write, create, all } = Perms;

// ------------------------------------------------------------------------------------------- 03.1 is it allowed?

unit({ gap: '03.1', name: 'who is in the list may do what stands there', invariant: ONE_ENTRY }, (attempt) => {
  const access = accessControl(attempt);
  const acl = [entry(read | write, login('w1')), entry(read, ANYONE)];
  attempt.equal(access.permits(acl, write, clientOf('w1')), true);
  attempt.equal(access.permits(acl, write, clientOf('w2')), false);
  attempt.equal(access.permits(acl, read, clientOf()), true);
  attempt.equal(access.permits(acl, create, clientOf('w1')), false);
});

unit({ gap: '03.1', name: 'a scheme has its own way to compare', invariant: ONE_ENTRY }, (attempt) => {
  const access = accessControl(attempt);
  attempt.equal(access.permits([entry(read, network('10.0.0.0/8'))], read, clientOf()), true);
  attempt.equal(access.permits([entry(read, network('192.168.0.0/16'))], read, clientOf()), false);
});

unit(
  { gap: '03.1', name: 'without a list everybody may do everything, and so may super', invariant: ONE_ENTRY },
  (attempt) => {
    const access = accessControl(attempt);
    attempt.equal(access.permits(null, write, clientOf()), true);
    attempt.equal(access.permits([], write, clientOf()), true);
    attempt.equal(access.permits([entry(read, login('w1'))], write, SUPER), true);
    attempt.equal(accessControl(attempt, 'yes').permits([entry(read, login('w1'))], write, clientOf()), true);
  },
);

// -------------------------------------------------------------------------------------- 03.2 what an entry means

unit({ gap: '03.2', name: 'auth is who the client has proved to be', invariant: WHO_IT_IS }, (attempt) => {
  const access = accessControl(attempt);
  attempt.equal(access.expandEntry(entry(all, AUTH), clientOf('w1')), [entry(all, login('w1'))]);
  attempt.equal(
    outcomeOf(() => access.expandEntry(entry(all, AUTH), clientOf())),
    'InvalidACL',
    'auth, from a client that has proved nothing,',
  );
});

unit({ gap: '03.2', name: 'another entry means itself, or nobody', invariant: WHO_IT_IS }, (attempt) => {
  const access = accessControl(attempt);
  attempt.equal(access.expandEntry(entry(read, login('w2')), clientOf('w1')), [entry(read, login('w2'))]);
  attempt.equal(
    outcomeOf(() => access.expandEntry(entry(read, network('localhost')), clientOf('w1'))),
    'InvalidACL',
    'a name in place of an address',
  );
});

// --------------------------------------------------------------------------------- 03.3 the list that a node keeps

unit({ gap: '03.3', name: 'the meaning of all entries, in their order', invariant: NOTHING_INHERITED }, (attempt) => {
  const access = accessControl(attempt);
  attempt.equal(access.normalize([entry(all, AUTH), entry(read, ANYONE)], clientOf('w1')), [
    entry(all, login('w1')),
    entry(read, ANYONE),
  ]);
});

unit({ gap: '03.3', name: 'nothing twice', invariant: NOTHING_INHERITED }, (attempt) => {
  const access = accessControl(attempt);
  attempt.equal(access.normalize([entry(read, ANYONE), entry(write, ANYONE), entry(read, ANYONE)], clientOf()), [
    entry(read, ANYONE),
    entry(write, ANYONE),
  ]);
});

// --------------------------------------------------------------------------------- 03.4 the list as others see it

unit(
  { gap: '03.4', name: 'who may not change the list sees names without hashes', invariant: NO_HASHES },
  (attempt) => {
    const access = accessControl(attempt);
    const acl = [entry(all, login('w1')), entry(read, ANYONE)];
    attempt.equal(access.redactFor(acl, clientOf('w1')), acl);
    attempt.equal(access.redactFor(acl, clientOf('w2')), [
      entry(all, { scheme: 'digest', id: 'w1:x' }),
      entry(read, ANYONE),
    ]);
  },
);

// ------------------------------------------------------------------------------------------ a server, simulated

simulated(
  {
    gap: '03.3',
    name: 'workers that share a tree, and do not trust each other',
    invariant: ONE_ENTRY,
    points: 6,
    seeds: 10,
  },
  async (attempt) => {
    const staff = await Staff.of(attempt);
    await staff.work(60);
  },
);

compared(
  { gap: '03.4', name: 'whatever is asked, of whatever list, by whomever', invariant: AS_PROMISED, points: 4 },
  ACCESS_GAME,
);
