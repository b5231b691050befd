/**
 * Divides the package's exports into the pages below /api/zoowalk. An export belongs to the topic that names it, or else
 * to the first topic that lists its source file. This file is JavaScript because TypeDoc loads it too.
 *
 * @typedef {object} Topic
 * @property {string} slug the last part of the page's URL
 * @property {string} title
 * @property {string} about one sentence
 * @property {readonly string[]} files prefixes of paths below chapters/
 * @property {readonly string[]} [names]
 */

/** @type {readonly { title: string, topics: readonly Topic[] }[]} */
export const apiGroups = [
  {
    title: 'Client',
    topics: [
      {
        slug: 'connecting',
        title: 'Connecting',
        about: 'Open a session with a Zoowalk or Apache ZooKeeper ensemble.',
        files: ['10-client-cnxn/api/connect', '10-client-cnxn/session/'],
        names: ['Log'],
      },
      {
        slug: 'client',
        title: 'The ZooKeeper class',
        about: 'Create, read, update, delete and watch znodes.',
        files: ['10-client-cnxn/zookeeper.ts'],
      },
      {
        slug: 'requests',
        title: 'Requests and results',
        about: 'The options of a request, the steps of a transaction, and the metadata of a znode.',
        files: ['10-client-cnxn/requests/'],
        names: ['CreateMode', 'Stat'],
      },
      {
        slug: 'watches',
        title: 'Watches',
        about: 'Watchers and the events that they receive.',
        files: ['10-client-cnxn/watches/', '06-network-protocol/event-types.ts'],
        names: ['WatchOptions', 'AddWatchOptions', 'AddWatchMode', 'EventType', 'KeeperState', 'WatcherType'],
      },
      {
        slug: 'access-control',
        title: 'Access control',
        about: 'Permissions, predefined ACLs and custom authentication schemes.',
        files: ['03-acl/', '06-network-protocol/znode/acls.ts'],
        names: ['ACL', 'Id', 'Ids', 'Perms', 'ZooDefs', 'ClientInfo'],
      },
    ],
  },
  {
    title: 'Servers and testing',
    topics: [
      {
        slug: 'server',
        title: 'Embedded server',
        about: 'Run a server inside a program or a test.',
        files: ['commands/server/start-server', 'commands/server/expire-session'],
        names: ['ServerStatus'],
      },
      {
        slug: 'ensemble',
        title: 'Test ensemble',
        about: 'Run several servers, and test how your code handles their failures.',
        files: ['commands/server/start-ensemble', 'commands/server/status'],
      },
    ],
  },
  {
    title: 'Recipes',
    topics: [
      {
        slug: 'retries',
        title: 'Retries',
        about: 'Repeat a request safely after a connection loss.',
        files: ['13-curator/retry', '13-curator/retries/', '13-curator/protected-create'],
      },
      {
        slug: 'cache',
        title: 'Tree cache',
        about: 'Keep a local copy of a subtree up to date.',
        files: ['13-curator/tree-cache', '13-curator/cache/'],
      },
      {
        slug: 'locks',
        title: 'Locks and leader election',
        about: 'Limit how many processes do something at the same time.',
        files: [
          '21-distributed-lock/mutex',
          '21-distributed-lock/held-lock',
          '21-distributed-lock/leader-election',
          '21-distributed-lock/read-write-lock',
          '21-distributed-lock/semaphore',
          '21-distributed-lock/support/',
        ],
      },
      {
        slug: 'barriers-and-queues',
        title: 'Barriers and queues',
        about: 'Make processes wait for each other, or pass work between them.',
        files: ['21-distributed-lock/barrier', '21-distributed-lock/double-barrier', '21-distributed-lock/queue'],
      },
      {
        slug: 'counters-and-ids',
        title: 'Counters and IDs',
        about: 'Share a counter, or generate unique IDs.',
        files: ['21-distributed-lock/counter', '22-distributed-id/'],
      },
      {
        slug: 'nodes-and-groups',
        title: 'Persistent nodes and groups',
        about: 'Keep an ephemeral znode alive across sessions, and track the members of a group.',
        files: ['13-curator/nodes/'],
      },
      {
        slug: 'service-discovery',
        title: 'Service discovery',
        about: 'Register the instances of a service, and balance calls among them.',
        files: ['23-load-balancing/'],
      },
    ],
  },
  {
    title: 'Errors',
    topics: [
      {
        slug: 'errors',
        title: 'Error classes and codes',
        about: 'What the client, the recipes and the server throw.',
        files: ['06-network-protocol/error-codes.ts', '10-client-cnxn/client-errors.ts'],
        names: ['ConfigError', 'DiskError', 'ErrorCode', 'NetworkError', 'NoInstanceError'],
      },
    ],
  },
];

/** @type {readonly Topic[]} */
export const apiTopics = apiGroups.flatMap(({ topics }) => topics);
