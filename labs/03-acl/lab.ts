import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Who may do what',
  goal: 'Let in whom a list names, and nobody else, and keep what is in the list from those who only look.',
  file: 'access-control.ts',
  effortMinutes: [30, 60],
  after: [],
  points: 18,
  gaps: [
    {
      id: '03.1',
      title: 'Is it allowed?',
      hints: [
        'Go through the entries. An entry is of use if it gives one of the permissions, and if it names the client. Both have to be true of the same entry.',
        '`requiredPerms` may be several bits, of which one is enough: `(perms & needed) !== 0`.',
        'A client has several identities, each with a scheme. `this.providers.get(scheme)` has a `matches` that compares two ids; for `ip` it looks whether an address lies in a network.',
        'Three cases need no entry at all: no list, a server that skips the checks, and an identity of the scheme `super`.',
      ],
    },
    {
      id: '03.2',
      title: 'What an entry means',
      hints: [
        'The connection has an identity that nobody had to prove: its address. Does `auth` stand for that, too?',
        'For any other entry there are two questions: does this server know the scheme, and does the scheme take this id for one?',
        'An id can be null on the wire. Which of the two errors it is depends on whether the scheme is known.',
      ],
    },
    {
      id: '03.3',
      title: 'The list that a node keeps',
      hints: [
        'One entry may mean several. Add up what they need in the log (`serializedBytes`) as you go, and ask `this.enforceSizeLimit` each time.',
        'A Map by a text of permissions, scheme and id keeps the order, and each of them once.',
        'What if the client has sent no list, or an empty one? Is there anybody else who could say who may do what with this node?',
      ],
    },
    {
      id: '03.4',
      title: 'The list as others see it',
      hints: [
        'Who may change a list? You have written the method that knows.',
        'In `digest` an id is `user:hash`. The name may be seen, and there has to be something behind the colon.',
        'The node goes on using its list: make new entries, and leave the old ones as they are.',
      ],
    },
  ],
});
