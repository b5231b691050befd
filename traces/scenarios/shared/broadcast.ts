/** The probes of the acknowledgment of a proposal, which `when` identifies by its zxid. */
import type { ApacheProbe, ZoowalkProbe } from '../../scenario.js';

type Proposal = Readonly<Record<'zxid', string>>;

export const sendAck = (when: Proposal): ApacheProbe => ({
  at: 'SendAckRequestProcessor.processRequest',
  thread: 'sync',
  show: { zxid: 'si.zxid' },
  when,
  waits: true,
});

export const ourSendAck = (when: Proposal): ZoowalkProbe => ({
  file: '18-follower/follower.ts',
  at: 'Follower.onLogged',
  show: { zxid: 'zxid' },
  when,
});

export const ourRecordAck = (from: string, when: Proposal): ZoowalkProbe => ({
  file: '17-leader/proposals.ts',
  at: 'Proposals.recordAck',
  show: { from: 'id', zxid: 'ackedZxid' },
  when: { from, ...when },
});
