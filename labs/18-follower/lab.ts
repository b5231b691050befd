import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'The clients of a follower',
  goal: 'Answer reads from your own tree, leave all else to the leader, and let no client notice that two servers serve it.',
  file: 'learner-commit-processor.ts',
  effortMinutes: [60, 120],
  after: ['12'],
  points: 21,
  gaps: [
    {
      id: '18.1',
      title: 'A request',
      hints: [
        'There are three cases: the leader has to say something to it, it can be answered now, or it has to wait for another request of the same client.',
        'Whoever waits is in `requester.order`, in the order in which the client has asked. Those for the leader are in a second queue besides: writes in `forwardedWrites`, syncs in `pendingSyncs`.',
        '`requester.order.isIdle` says that nothing of this client is under way. `encodePacket(toRequestPacket(request))` makes the packet, and `finalProcessor.processRead` answers.',
      ],
    },
    {
      id: '18.2',
      title: 'What the leader has committed',
      hints: [
        'Apply first, then answer: who reads after the answer has to find what was written.',
        'Which request a transaction comes from is told by its header: `clientId` is the session, `cxid` the number of the request. Each client counts its requests by itself.',
        'Only the oldest of `forwardedWrites` can be meant. If it is another one, somebody else has asked for this transaction.',
        'Two things depend on whether a client of this server has asked: its answer, and whether its connection is closed here when its session ends.',
      ],
    },
    {
      id: '18.3',
      title: 'A session comes from another server',
      hints: [
        'The answer comes later, in `onRevalidateReply`, and has no more in it than the id. What do you have to keep until then?',
        '`pendingRevalidations` is for that. What you push may do more than call `callback`: a session that is open goes into `knownSessions`.',
        'The packet is `encodePacket({ type: PacketType.revalidate, sessionId, timeoutMs })`.',
      ],
    },
    {
      id: '18.4',
      title: 'Signs of life',
      hints: [
        'A client may send ten thousand requests between two pings. How often does the leader need to hear of it?',
        'What was told once is old at the next ping: after that only those count who were heard since.',
      ],
    },
  ],
});
