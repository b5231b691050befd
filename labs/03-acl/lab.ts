import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Access control',
  goal: 'Grant access only to the identities in an ACL, and hide its password hashes from clients that can only read it.',
  file: 'access-control.ts',
  effortMinutes: [30, 60],
  after: [],
  points: 18,
  simulations: ['acl-not-inherited'],
  gaps: [
    {
      id: '03.1',
      title: 'Checking permissions',
      hints: [
        'Iterate over the entries. An entry applies if it grants one of the permissions and matches the client. The same entry must do both.',
        '`requiredPerms` may have several bits, and any one is enough: `(perms & requiredPerms) !== 0`.',
        'A client has several identities, each with a scheme. `this.providers.get(scheme)` has a `matches` method that compares two ids; for `ip`, it checks whether an address is in a network.',
        'Three cases need no matching entry: a null or empty ACL, a server that skips ACL checks, and an identity of the scheme `super`.',
      ],
    },
    {
      id: '03.2',
      title: 'Expanding an entry',
      hints: [
        'Every connection has one identity that requires no authentication: its IP address. Should `auth` include it?',
        'For any other entry, ask two questions: does this server know the scheme, and does the scheme consider the id valid?',
        'An id can be null on the wire. In that case, the error to throw depends on whether the scheme is known.',
      ],
    },
    {
      id: '03.3',
      title: 'Normalizing an ACL',
      hints: [
        'One entry may expand to several. Keep a running total of their sizes (`serializedBytes`), and call `this.enforceSizeLimit` after each one.',
        'A Map keyed by a string of the permissions, scheme and id preserves the order and removes duplicates.',
        'What if the client sends a null or empty ACL? ACLs are not inherited, so who could access the node?',
      ],
    },
    {
      id: '03.4',
      title: 'Redacting an ACL',
      hints: [
        'Which clients may change an ACL? You have already written the method that decides.',
        'A `digest` id has the form `user:hash`. The user name stays visible, and something must follow the colon.',
        'The node still uses its ACL, so create new entries instead of mutating the existing ones.',
      ],
    },
  ],
});
