/** The runs that judge the reader's fix. They look only at clients and logs, because a fix may take any path. */
import { pollUntil } from '#tests/harness/eventually.node.js';
import type { Stage } from '../run/stage.js';
import {
  type Faults,
  logsWith,
  type Outcome,
  PROPOSAL,
  rejoinDuringWrite,
  VOTERS,
} from '../scenarios/shared/lost-write.js';

export interface Trial {
  readonly title: string;
  /** Rejects if the ensemble gets stuck, or its servers disagree. */
  run(stage: Stage): Promise<Outcome>;
}

/** The released leader needs less than a second for each of the steps that a repaired one may never take. */
const GRACE_MS = 5000;

function loss(title: string, faults: Faults): Trial {
  const allowTimeFor: Stage['until'] = async (_, condition) =>
    void (await pollUntil(condition, { timeoutMs: GRACE_MS }));
  return { title, run: (stage) => rejoinDuringWrite(stage, { ...faults, allowTimeFor }) };
}

export const TRIALS: Readonly<Record<string, Trial>> = {
  'stale-ack': loss("zoo1 rejoins while the leader's fsync is slow", { slowPart: 'disk' }),
  'half-open': loss('The same, but the leader does not see the old connection end', {
    slowPart: 'disk',
    isUnnoticed: true,
  }),
  'truncated-commit': loss('zoo1 rejoins after the commit, before the leader applies it', {
    slowPart: 'commit thread',
  }),
  rejoin: { title: 'zoo1 rejoins, and the write needs its ACK', run: rejoin },
  failover: { title: 'The leader crashes, and returns with an uncommitted write', run: failover },
};

/** The first ACK never counts, so only a follower that is let back in can complete the write. */
async function rejoin(stage: Stage): Promise<Outcome> {
  const [zoo1, zoo2] = [await stage.link(1, 3), await stage.link(2, 3)];
  await stage.startAll();
  const client = await stage.openSession(3);
  await client.create('/config', 'red');
  zoo2.stallAt(PROPOSAL);
  const endStall = await stage.stall(1, 'disk');
  const isCommitted = client.setData('/config', 'blue').then(Boolean, () => false);
  await zoo1.untilSent(PROPOSAL);
  await stage.until('zoo3 has logged the write', () => stage.hasLogged(3, 'blue'));
  zoo1.disconnectUnnoticed();
  await endStall();
  if (!(await isCommitted)) throw new Error('the write was never committed');
  zoo2.disconnect();
  return readEverywhere(stage);
}

async function failover(stage: Stage): Promise<Outcome> {
  const links = [await stage.link(1, 3), await stage.link(2, 3)];
  await stage.startAll();
  const client = await stage.openSession(3);
  await client.create('/config', 'blue');
  for (const link of links) link.stallAt(PROPOSAL);
  client.setData('/config', 'green').catch(() => {});
  await stage.until('zoo3 has logged the second write', () => stage.hasLogged(3, 'green'));
  await stage.kill(3);
  for (const link of links) link.disconnect();
  await stage.untilOneLeads(1, 2);
  await stage.start(3);
  return readEverywhere(stage);
}

/** A new session is a write, so each server must be serving, able to commit and up to date. */
async function readEverywhere(stage: Stage): Promise<Outcome> {
  await stage.untilServing(...VOTERS);
  const values: string[] = [];
  for (const id of VOTERS) values.push(String((await (await stage.openSession(id)).getData('/config')).data));
  if (new Set(values).size > 1) throw new Error(`the servers disagree: /config is ${values.join(', ')}`);
  return { isAcknowledged: true, logs: logsWith(stage, 'blue'), hasSurvived: values[0] === 'blue' };
}
