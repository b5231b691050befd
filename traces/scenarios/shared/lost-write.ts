/** Two ways in which Apache ZooKeeper 3.9.5 loses an acknowledged write. The exercise runs them on the reader's fix too. */
import { NO_PACKET_ZXID, PacketType } from '#29-zab/quorum-packets.js';
import type { SlowPart, Stage } from '../../run/stage.js';

export const VOTERS: readonly number[] = [1, 2, 3];
/** The session and the `create` come first. */
const WRITE_ZXID = 0x1_0000_0003n;
export const PROPOSAL = { type: PacketType.proposal, zxid: WRITE_ZXID } as const;
const ACK = { type: PacketType.ack, zxid: WRITE_ZXID };
const COMMIT = { type: PacketType.commit, zxid: WRITE_ZXID };
const FOLLOWERINFO = { type: PacketType.followerInfo, zxid: 0x1_0000_0000n };
const UPTODATE = { type: PacketType.upToDate, zxid: NO_PACKET_ZXID };
/** The leader has acknowledged all three transactions to itself. */
const OWN_ACKS = /cnt_proposal_ack_creation_latency\s3\b/;
/** How `set -s` ends: with the new Stat, or with an error. */
const SET_RESULT = /dataVersion = 1|KeeperErrorCode.*|ConnectionLoss/;

export interface Faults {
  /** On the leader. */
  readonly slowPart: SlowPart;
  /** Whether the leader's end of the first connection to zoo1 stays open. */
  readonly isUnnoticed?: boolean;
  /** Waits for something that a repaired server may never do. Default: `Stage.until`. */
  readonly allowTimeFor?: Stage['until'];
}

export interface Outcome {
  readonly isAcknowledged: boolean;
  /** The servers whose logs had the write when the leader crashed. */
  readonly logs: readonly number[];
  readonly hasSurvived: boolean;
}

export const logsWith = (stage: Stage, text: string): number[] => VOTERS.filter((id) => stage.hasLogged(id, text));

/** zoo1 acknowledges a write and rejoins while a part of the leader is slow. Then the leader recovers, and crashes. */
export async function rejoinDuringWrite(stage: Stage, faults: Faults): Promise<Outcome> {
  const { slowPart, isUnnoticed, allowTimeFor = stage.until.bind(stage) } = faults;
  const isDiskSlow = slowPart === 'disk';
  const zoo1 = await stage.link(1, 3);
  const zoo2 = await stage.link(2, 3);
  await stage.startAll();
  const client = await stage.connect(3);
  await client.run('create /config red');
  await stage.until('all servers have logged the create', () => logsWith(stage, '/config').length === VOTERS.length);
  await stage.record();

  // The proposal reaches only zoo1.
  const endStall = await stage.stall(3, slowPart);
  zoo2.stallAt(PROPOSAL);
  client.send('set -s /config blue');
  await zoo1.untilSent(isDiskSlow ? ACK : COMMIT);

  // zoo1 reconnects and truncates the write. It would log an outstanding one again after UPTODATE, and a committed one before.
  if (isUnnoticed) zoo1.disconnectUnnoticed();
  else zoo1.disconnect();
  zoo1.stallAt(isDiskSlow ? UPTODATE : PROPOSAL);
  await zoo1.untilSent(FOLLOWERINFO);
  await allowTimeFor(
    'zoo1 has come as far as its stalled connection allows',
    () => zoo1.hasSent(UPTODATE) || (!isDiskSlow && !stage.hasLogged(1, 'blue')),
  );

  await endStall();
  let hasResult = false;
  const result = client.waitFor(SET_RESULT).finally(() => {
    hasResult = true;
  });
  result.catch(() => {});
  // Zoowalk's only thread counts its ACK before it answers a later `mntr`, so a reply to the client would be out by then.
  const hasDeclined = async (): Promise<boolean> =>
    !stage.isApache && isDiskSlow && OWN_ACKS.test(await stage.fourLetterWord(3, 'mntr'));
  await allowTimeFor('the leader replies', () => hasResult || hasDeclined());

  await stage.kill(3);
  const logs = logsWith(stage, 'blue');
  const isAcknowledged = (await result).includes('dataVersion = 1');
  await stage.kill('client');
  for (const link of [zoo1, zoo2]) link.disconnect();
  const reader = await stage.connect(await stage.untilOneLeads(1, 2), { name: 'reader' });
  const value = /^(?:red|blue)$/m.exec(await reader.run('get /config'))?.[0];
  if (value === undefined) throw new Error('the new leader does not have /config');
  return { isAcknowledged, logs, hasSurvived: value === 'blue' };
}

export function expectOutcome(actual: Outcome, expected: Outcome): void {
  const [got, wanted] = [actual, expected].map((outcome) => JSON.stringify(outcome));
  if (got !== wanted) throw new Error(`expected ${wanted}, but got ${got}`);
}
