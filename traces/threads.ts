/** The book's names for the threads of Apache ZooKeeper and Curator, with the names that a debugger shows. */
const THREADS = {
  main: /^main$/,

  accept: /^NIOServerCxnFactory\.AcceptThread/,
  selector: /^NIOServerCxnFactory\.SelectorThread/,
  'NIO worker': /^NIOWorkerThread-/,
  throttler: /^RequestThrottler$/,
  prep: /^ProcessThread\(/,
  sync: /^SyncThread:/,
  snapshot: /^Snapshot Thread$/,
  'session tracker': /^SessionTracker$/,
  'container timer': /^ContainerManagerTask$/,
  'purge timer': /^PurgeTask$/,
  'JMX connection': /^RMI TCP Connection/,

  QuorumPeer: /^QuorumPeer\[/,
  WorkerSender: /^WorkerSender\[/,
  WorkerReceiver: /^WorkerReceiver\[/,
  SendWorker: /^SendWorker:/,
  RecvWorker: /^RecvWorker:/,
  'connection pool': /^QuorumConnectionThread-/,
  'election listener': /^ListenerHandler-/,

  LearnerCnxAcceptor: /^LearnerCnxAcceptorHandler-/,
  LearnerHandler: /^LearnerHandler-/,
  Sender: /^Sender-/,
  LeaderConnector: /^LeaderConnector-/,
  ObserverMaster: /^ObserverMaster$/,
  FollowerRequestProcessor: /^FollowerRequestProcessor:/,
  ObserverRequestProcessor: /^ObserverRequestProcessor:/,
  commit: /^CommitProcessor:/,
  'read worker': /^CommitProcWorkThread-/,

  SendThread: /-SendThread\(/,
  EventThread: /-EventThread$/,
  ConnectionStateManager: /^Curator-ConnectionStateManager-/,
  SafeNotifyService: /^Curator-SafeNotifyService-/,
} as const satisfies Record<string, RegExp>;

export type ThreadName = keyof typeof THREADS;

export const THREAD_NAMES = Object.keys(THREADS) as readonly ThreadName[];

/** @returns null for a thread that the book does not name */
export function threadNameOf(javaName: string): ThreadName | null {
  return THREAD_NAMES.find((name) => THREADS[name].test(javaName)) ?? null;
}
