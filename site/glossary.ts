/** The book's glossary. The first use of each term on a page links to its definition. */

export interface GlossaryEntry {
  /** The term as it appears mid-sentence. */
  readonly term: string;
  /** Synonyms and inflected forms. */
  readonly aliases?: readonly string[];
  readonly meaning: string;
  /** The directory of the chapter that explains the term. */
  readonly chapter: string;
}

export const glossary: readonly GlossaryEntry[] = [
  {
    term: 'ACL',
    aliases: ['ACLs', 'access control list'],
    meaning: 'The list on a node that says who may do what with it. It is not inherited by the nodes below.',
    chapter: '03-acl',
  },
  {
    term: 'ConnectionLoss',
    meaning: 'The error of a request whose answer never came. It was done, or it was not: nobody can tell by that.',
    chapter: '10-client-cnxn',
  },
  {
    term: 'ensemble',
    aliases: ['ensembles'],
    meaning: 'The servers that together are one ZooKeeper. It works as long as a majority of the voting ones can talk.',
    chapter: '08-cluster-startup',
  },
  {
    term: 'ephemeral node',
    aliases: ['ephemeral nodes', 'ephemeral', 'ephemerals'],
    meaning: 'A node that belongs to the session which created it, and is deleted when that session ends.',
    chapter: '01-data-model',
  },
  {
    term: 'epoch',
    aliases: ['epochs'],
    meaning: 'The reign of one leader, counted upwards. It is the upper half of every zxid that this leader gives out.',
    chapter: '29-zab',
  },
  {
    term: 'fencing',
    meaning:
      'Whoever is written to refuses a number that is lower than one it has seen, and with it a holder of the past.',
    chapter: '21-distributed-lock',
  },
  {
    term: 'follower',
    aliases: ['followers'],
    meaning: 'A server that votes, acknowledges what the leader proposes, and answers reads from its own tree.',
    chapter: '18-follower',
  },
  {
    term: 'four-letter word',
    aliases: ['four-letter words'],
    meaning: 'A plain question of four letters, such as ruok, that a server answers on its client port with text.',
    chapter: '26-monitoring',
  },
  {
    term: 'frame',
    aliases: ['frames'],
    meaning: 'A length of four bytes and so many bytes after it: how packets are told apart in a stream of bytes.',
    chapter: '06-network-protocol',
  },
  {
    term: 'fuzzy snapshot',
    aliases: ['fuzzy snapshots'],
    meaning:
      'A snapshot that is written while the tree goes on changing. It is no state that ever was; the log makes it right again.',
    chapter: '32-storage',
  },
  {
    term: 'group commit',
    meaning: 'One sync of the disk makes all requests durable that have come in meanwhile.',
    chapter: '32-storage',
  },
  {
    term: 'handshake',
    aliases: ['handshakes'],
    meaning:
      'The first message in each direction of a connection: which session it is for, and how long that may be silent.',
    chapter: '06-network-protocol',
  },
  {
    term: 'herd effect',
    aliases: ['herd'],
    meaning: 'Many clients wait for the same change and all wake up for it, although only one of them can go on.',
    chapter: '21-distributed-lock',
  },
  {
    term: 'leader',
    aliases: ['leaders'],
    meaning: 'The one server of an ensemble that turns writes into transactions and puts them into an order.',
    chapter: '17-leader',
  },
  {
    term: 'learner',
    aliases: ['learners'],
    meaning: 'A server that takes its state from a leader: a follower or an observer.',
    chapter: '16-leader-follower-sync',
  },
  {
    term: 'linearizable',
    meaning: 'As if every operation happened at one moment between its call and its return, in one order for all.',
    chapter: '29-zab',
  },
  {
    term: 'multi',
    meaning: 'One request with several steps, of which all are done or none.',
    chapter: '06-network-protocol',
  },
  {
    term: 'observer',
    aliases: ['observers'],
    meaning: 'A server that is told of every commit but does not vote: it adds readers without slowing writes.',
    chapter: '19-observer',
  },
  {
    term: 'opcode',
    aliases: ['opcodes'],
    meaning: 'The number in the header of a request that says which operation it is.',
    chapter: '06-network-protocol',
  },
  {
    term: 'proposal',
    aliases: ['proposals'],
    meaning: 'A transaction that the leader sends to the followers. It counts when a quorum has it on disk.',
    chapter: '31-two-phase-commit-in-zookeeper',
  },
  {
    term: 'quorum',
    aliases: ['quorums'],
    meaning: 'A set of servers large enough to decide. Any two quorums share a server; usually it is a majority.',
    chapter: '14-leader-election',
  },
  {
    term: 'quota',
    aliases: ['quotas'],
    meaning: 'How many nodes, or how many bytes of data, there may be below a path.',
    chapter: '01-data-model',
  },
  {
    term: 'recipe',
    aliases: ['recipes'],
    meaning: 'How something that ZooKeeper does not have, such as a lock, is made of nodes and watches.',
    chapter: '21-distributed-lock',
  },
  {
    term: 'seed',
    aliases: ['seeds'],
    meaning: 'The number from which a simulated run draws all its chance: the same seed gives the same run.',
    chapter: '00-introduction',
  },
  {
    term: 'sequential node',
    aliases: ['sequential nodes', 'sequential'],
    meaning:
      'A node to whose name the server adds a number of ten digits that grows with each one below the same parent.',
    chapter: '01-data-model',
  },
  {
    term: 'session time-out',
    aliases: ['session timeout'],
    meaning: 'How long a client may be silent before the server ends its session. The client asks, the server decides.',
    chapter: '09-session-creation',
  },
  {
    term: 'session',
    aliases: ['sessions'],
    meaning:
      'What connects a client with the service, over broken connections and other servers, until it is closed or expires.',
    chapter: '09-session-creation',
  },
  {
    term: 'snapshot',
    aliases: ['snapshots'],
    meaning: 'The whole tree and all sessions, written into one file.',
    chapter: '32-storage',
  },
  {
    term: 'Stat',
    meaning: 'The numbers that come with a node: three versions, three zxids, two times, the owner, sizes.',
    chapter: '01-data-model',
  },
  {
    term: 'tick',
    aliases: ['ticks'],
    meaning: 'The unit of ZooKeeper’s time limits: tickTime in the configuration, 3000 ms unless it is set.',
    chapter: '07-standalone-startup',
  },
  {
    term: 'transaction log',
    aliases: ['transaction logs'],
    meaning: 'The file to which every transaction is appended, and synced, before anybody is told that it happened.',
    chapter: '20-data-files',
  },
  {
    term: 'transaction',
    aliases: ['transactions'],
    meaning: 'A write as the tree is to do it, with all that had to be decided decided: applying it can not fail.',
    chapter: '12-request-processors',
  },
  {
    term: 'two-phase commit',
    meaning: 'First all are asked whether they can, and promise it; then all are told to do it, or not to.',
    chapter: '28-two-and-three-phase-commit',
  },
  {
    term: 'watch',
    aliases: ['watches'],
    meaning: 'A request to be told of the next change of a node. It says that something changed, not what.',
    chapter: '02-watch',
  },
  {
    term: 'xid',
    aliases: ['xids'],
    meaning: 'The number that a client gives to a request, and finds again in its reply.',
    chapter: '06-network-protocol',
  },
  {
    term: 'ZAB',
    meaning: 'ZooKeeper Atomic Broadcast: how the servers agree on the same transactions in the same order.',
    chapter: '29-zab',
  },
  {
    term: 'znode',
    aliases: ['znodes'],
    meaning: 'A node of the tree: a path, some bytes, a Stat, an ACL, and nodes below it.',
    chapter: '01-data-model',
  },
  {
    term: 'zxid',
    aliases: ['zxids'],
    meaning:
      'The number of a transaction, 64 bits: epoch and counter. A larger one happened later, and no two are the same.',
    chapter: '29-zab',
  },
];

/** Returns the term's URL fragment. */
export const termId = (term: string): string => term.toLowerCase().replaceAll(' ', '-');
