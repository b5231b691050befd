/** One ACK ends the wait of a very long backlog. Recording or formatting each call would cost more than the run. */
import { Buffer } from 'node:buffer';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { Proposals } from '#17-leader/proposals.js';
import { epochZxid } from '#29-zab/quorum-packets.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { host } from '../runner/checks/host.js';
import { sid, THREE_VOTERS } from '../runner/checks/quorum-kinds.js';

/** More arguments than Node.js allows in a call such as `push(...items)`. */
const BACKLOG = 130_000;
const EFFECTS_PER_HEARTBEAT = 100;

export function commitBacklog(attempt: Attempt): void {
  const counts = { logged: 0, resent: 0, applied: 0, completed: 0 };
  // Code that scans its backlog for every entry is slow here, but does not hang.
  const counter = (effect: keyof typeof counts) => (): void => {
    if (++counts[effect] % EFFECTS_PER_HEARTBEAT === 0) host().emit({ event: 'heartbeat' });
  };
  const sink = { sendToFollowers() {}, sendToObservers() {}, log: counter('logged'), apply: counter('applied') };
  const proposals = new Proposals({ id: sid(1), verifier: THREE_VOTERS }, 1n, sink);
  const zxidAt = (count: number): Zxid => zxid(epochZxid(1n) + BigInt(count));
  const bytes = Buffer.from('txn');
  attempt.record(`server 1 leads 3 voters, and gets ${BACKLOG} writes, each followed by a sync`);
  for (let count = 1; count <= BACKLOG; count++) {
    proposals.propose({ zxid: zxidAt(count), bytes });
    proposals.readBarrier(counter('completed'));
  }
  attempt.record('sendOutstandingProposals(a new follower)');
  proposals.sendOutstandingProposals(counter('resent'));
  attempt.equal(counts.resent, BACKLOG, 'the number of proposals that the new follower is sent');
  attempt.record('server 2 replies to the last heartbeat, and servers 1 and 2 acknowledge only the last transaction');
  proposals.onPingReply(sid(2), zxid(BigInt(BACKLOG)));
  for (const id of [1, 2]) proposals.processAck(sid(id), zxidAt(BACKLOG));
  attempt.equal(counts.applied, BACKLOG, 'the number of transactions that one ACK commits');
  attempt.equal(counts.completed, BACKLOG, 'the number of syncs that one ACK completes');
}
