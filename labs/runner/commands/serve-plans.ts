/** For each lab, what `serve` starts so that the lab's file runs. */

export interface ServePlan {
  /** Whether only a member of an ensemble runs the file. */
  readonly isEnsemble?: true;
  readonly hasObserver?: true;
  /** Defaults for zoo.cfg keys. */
  readonly config?: Readonly<Record<string, string>>;
  /** How to reach the file, if an ordinary request does not. */
  readonly note?: string;
}

const STANDALONE: ServePlan = {};
const ENSEMBLE: ServePlan = { isEnsemble: true };
const ELECTION: ServePlan = { ...ENSEMBLE, note: 'It runs in each election: kill the leader to start another.' };

/** By lab number. No server runs the files of the other labs. */
export const SERVE_PLANS: Readonly<Record<string, ServePlan>> = {
  '01': STANDALONE,
  '02': STANDALONE,
  '03': STANDALONE,
  '04': STANDALONE,
  '05': { note: 'It runs once, now, and generates the records that the server uses.' },
  '06': STANDALONE,
  '07': STANDALONE,
  '08': ELECTION,
  '09': STANDALONE,
  '11': STANDALONE,
  '12': STANDALONE,
  '14': ENSEMBLE,
  '15': ELECTION,
  '16': { ...ENSEMBLE, note: 'It runs when a follower joins: kill one, write a znode, and start it again.' },
  '17': ENSEMBLE,
  '18': { ...ENSEMBLE, note: "It runs on the followers, so connect to a follower's port." },
  '19': { ...ENSEMBLE, hasObserver: true, note: 'It runs only on an observer.' },
  '20': { note: 'It runs only when the server starts with a log: write a znode, stop the server, and start it again.' },
  '25': {
    ...ENSEMBLE,
    // Otherwise, only the super user may reconfigure.
    config: { reconfigEnabled: 'true', skipACL: 'yes' },
    note: 'Most of it runs only in a reconfiguration, such as the shell command reconfig -remove 3.',
  },
  '27': {
    // The purge has a directory of its own, because a wrong one destroys data.
    config: { snapCount: '50', 'autopurge.purgeInterval': '10s', dataDir: 'zoowalk-lab-27' },
    note: 'It runs only in a purge: every 10 seconds, or as autopurge.purgeInterval in your zoo.cfg says.',
  },
  '29': ELECTION,
  '32': { note: 'It runs only when the server starts: write a znode, stop the server, and start it again.' },
  '33': { ...ENSEMBLE, note: "It replaces lab 29's file, and parts of those of labs 16 and 17." },
};
