import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: "A follower's request chain",
  goal: "Serve reads from the local tree, forward everything else to the leader, and keep each client's replies in order.",
  file: 'learner-request-chain.ts',
  effortMinutes: [60, 120],
  after: ['12'],
  points: 24,
  simulations: ['follower-read', 'three-servers'],
  gaps: [
    {
      id: '18.1',
      title: 'Submit a request',
      hints: [
        'There are three cases: the request must go to the leader, it can be answered now, or it must wait for an earlier request of the same client.',
        'Waiting requests go into `requester.order`, in the order in which the client sent them. Forwarded ones also go into a second queue: `forwardedWrites` or `pendingSyncs`.',
        '`requester.order.isIdle` means that the client has nothing in flight. `encodePacket(toRequestPacket(request))` builds the packet, and `finalProcessor.processRead` answers a read.',
      ],
    },
    {
      id: '18.2',
      title: 'Apply a commit',
      hints: [
        'Apply first, then reply: a read after the reply must see the write.',
        "The header identifies a transaction's request: `clientId` is the session, and `cxid` is the xid. Each client has its own xid sequence.",
        'Only the oldest entry of `forwardedWrites` can match. If it does not, the transaction came from elsewhere.',
        'Two things depend on whether a local client sent the request: whether you reply, and whether you close the connection when the session ends.',
        'Decode, `applyCommitted`, and `completeWrite` if the oldest write has the same session ID and xid. A `closeSession` may be an expiry, so it matches only a request with that opcode. After one, delete the session, and call `closeSessionConnection` if nothing matched.',
      ],
    },
    {
      id: '18.3',
      title: 'Revalidate a session',
      hints: [
        'The reply arrives later, in `onRevalidateReply`, with only the session ID and the result. What must you keep until then?',
        'Use `pendingRevalidations`. Store a wrapper around `callback` that first adds the session to `knownSessions` if it is open.',
        'The packet is `encodePacket({ type: PacketType.revalidate, sessionId, timeoutMs })`. Set `session.timeoutMs` too.',
      ],
    },
    {
      id: '18.4',
      title: 'Report active sessions',
      hints: [
        'A client may send ten thousand requests between two pings. How many times does the leader need to learn that it is active?',
        'Each ping reply lists only the sessions that were active since the previous one.',
        'Keep the `Session` objects in `touchedSessions`, keyed by ID, and empty the map when you encode it.',
      ],
    },
  ],
});
