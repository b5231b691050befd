import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Proposals of a leader',
  goal: 'Get every write onto the disks of a quorum, commit in order, and never believe that you lead without asking.',
  file: 'proposals.ts',
  effortMinutes: [60, 120],
  after: ['14'],
  points: 30,
  gaps: [
    {
      id: '17.1',
      title: 'A proposal',
      hints: [
        'Four things have to be remembered or done, and one may keep you from all of them. Which number does the next PING say?',
        '`maxZxid` is a number that may still be given. `outstanding` is what you will commit from.',
        'Packets are made by `encodePacket({ type: PacketType.proposal, txn })`. `sink.log` comes last: it is the slow one, and nobody waits for it here.',
      ],
    },
    {
      id: '17.2',
      title: 'What a quorum has on disk',
      hints: [
        'Each server logs in order. What do you know of transaction 5, when a server has told you of 7?',
        'So one number for each server is enough, the greatest that it has said. A word that comes late must not replace it.',
        'Collect the ids of those whose number is not smaller, and ask `leader.verifier.containsQuorum`. It knows who has a vote.',
      ],
    },
    {
      id: '17.3',
      title: 'Commit',
      hints: [
        'One ACK may be the last that several transactions have waited for. It may also be for one that has to wait for an earlier one.',
        'Look at the oldest that is outstanding, as long as a quorum has it on disk.',
        'For each: `lastCommittedZxid`, COMMIT to the followers, INFORM to the observers, `apply`. `releasePendingSyncs` before the first, and after each of them.',
      ],
    },
    {
      id: '17.4',
      title: 'Those who come and go',
      hints: [
        'A follower that comes now will get the COMMIT of everything that is outstanding. What does it need for that?',
        'A server that goes may come back with an empty disk. What do you still believe of it?',
      ],
    },
    {
      id: '17.5',
      title: 'Who knows everything?',
      hints: [
        'Two conditions, and both can be the last to come true: the transactions that were under way are committed, and a quorum follows still.',
        'What you had proposed last when somebody asked is part of the question. So is the number of the call: answers to earlier calls were given before it.',
        'A set that begins with this server. Add those whose answer is this call or a later one, and those who have on disk what was proposed after the question. Is it a quorum?',
        'The zxid of a transaction has its epoch in the upper half, and is far greater than any call. `epochOf` tells the two apart.',
      ],
    },
  ],
});
