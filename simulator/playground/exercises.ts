/** The Playground's things to try. The reader can do anything between two steps, so a text states a rule, not a result. */
import { type Action, formatAction, parseAction } from '#simulator/playground/playground-link.js';

export interface Exercise {
  readonly title: string;
  /** Whether it starts with the clock stopped, because a timeout would otherwise overtake the reader. */
  readonly isPaused?: true;
  readonly steps: readonly ExerciseStep[];
  readonly conclusion: string;
  /** The lesson's section that explains it. */
  readonly section: { readonly title: string; readonly path: string };
}

export interface ExerciseStep {
  readonly action: Action;
  readonly why: string;
}

const step = (action: string, why: string): ExerciseStep => ({ action: parseAction(action), why });

export const exercises: ReadonlyMap<string, Exercise> = new Map<string, Exercise>([
  [
    'watch',
    {
      title: 'See a watch fire once',
      steps: [
        step('type w1 create /config batch=100', 'Create a znode.'),
        step('type w2 get -w /config', 'Read it in the other shell, and set a watch.'),
        step('type w1 set /config batch=200', 'A change triggers the watch, and w2 prints the event.'),
        step('type w1 set /config batch=300', 'Change it again. Does w2 print anything?'),
      ],
      conclusion: 'A watch fires once, and its event carries no data. To see the value and watch again, repeat get -w.',
      section: { title: 'Setting and firing a watch', path: '/chapters/02-watch/#setting-and-firing-a-watch' },
    },
  ],
  [
    'ephemeral',
    {
      title: 'Lose an ephemeral znode',
      steps: [
        step('type w1 create -e /leader w1', 'An ephemeral znode belongs to the session that creates it.'),
        step('type w2 get -w /leader', 'Watch it from the other shell.'),
        step('kill w1', 'A process that is killed cannot close its session.'),
      ],
      conclusion:
        'The servers cannot tell a dead client from a slow one. They delete its znode only when its session expires. The timeout here is 10 seconds, which the leader rounds up to its next tick.',
      section: { title: 'A timeline of one expiry', path: '/chapters/11-session-buckets/#a-timeline-of-one-expiry' },
    },
  ],
  [
    'failover',
    {
      title: 'Keep a lock in a failover',
      steps: [
        step('type w1 create -e /lock w1', 'Take a lock, which lasts as long as the session of w1.'),
        step('type w2 get -w /lock', 'The other shell will hear if the lock is released.'),
        step('kill zoo1', 'w1 starts out on zoo1, but it knows the addresses of all three servers.'),
      ],
      conclusion:
        'A session belongs to the ensemble. A client that reaches another server within its timeout keeps its session and its lock. To see an election too, restart zoo1 and kill the leader.',
      section: { title: 'Resuming a session', path: '/chapters/09-session-creation/#resuming-a-session' },
    },
  ],
  [
    'stale-read',
    {
      title: 'Read a stale value',
      isPaused: true,
      steps: [
        step('type w1 create /config old', 'The clock is stopped, so no timeout expires while you read.'),
        step('partition zoo1', "Cut w1's server off from the other servers."),
        step('type w2 set /config new', 'zoo2 and zoo3 are a quorum, so they can commit a write.'),
        step('type w1 get /config', 'zoo1 answers a read from its own copy of the tree.'),
        step('type w1 sync /config', 'sync returns only when zoo1 has caught up with the leader.'),
        step('type w1 get /config', 'Read again, while zoo1 is still behind. This read has to wait for the sync.'),
        step('heal zoo1', 'Let the delayed packets through.'),
      ],
      conclusion:
        'Reads are local, so they can miss a committed write. A read behind a sync waits until the server has caught up, instead of returning the old value.',
      section: {
        title: 'Getting a fresh read with sync',
        path: '/chapters/18-follower/#getting-a-fresh-read-with-sync',
      },
    },
  ],
  [
    'quorum',
    {
      title: 'Lose the quorum',
      steps: [
        step('kill zoo2', 'Two of three servers are still a quorum.'),
        step('type w1 create /config batch=100', 'So a write can still commit.'),
        step('kill zoo3', 'One of three is not a quorum.'),
        step(
          'type w1 get /config',
          'zoo1 has the data, but without a leader it serves no clients. After 13 seconds without a server, a client even treats its session as expired.',
        ),
        step('start zoo2', 'A second server restores the quorum, and the two elect a leader.'),
        step('type w1 connect', 'Open a new session, because the client may have given up on its old one.'),
        step('type w1 get /config', 'Did the write survive?'),
      ],
      conclusion:
        'Without a quorum, an ensemble refuses reads as well as writes. It loses no write that has committed.',
      section: { title: 'Losing the quorum', path: '/chapters/17-leader/#losing-the-quorum' },
    },
  ],
]);

export function isSameAction(a: Action, b: Action): boolean {
  const wordsOf = (action: Action): string => formatAction(action).split(/\s+/).join(' ');
  return wordsOf(a) === wordsOf(b);
}

/** How many of the steps the reader has taken, in their order and with anything in between. */
export function stepsTaken(steps: readonly ExerciseStep[], actions: readonly Action[]): number {
  let count = 0;
  for (const action of actions) {
    const next = steps[count];
    if (next !== undefined && isSameAction(next.action, action)) count++;
  }
  return count;
}
