import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'The session handshake',
  goal: 'Give clients sessions that outlive their connections, and let only the owner resume a session.',
  file: 'session-handshake.ts',
  effortMinutes: [60, 120],
  after: ['06'],
  points: 34,
  simulations: ['session-outlives-connection'],
  gaps: [
    {
      id: '09.1',
      title: 'Session IDs',
      hints: [
        'Write the 64 bits as 16 hex digits: two for the server ID, ten for the time and four for the counter. Which digits does a left shift by 16 clear, and which does a shift by 56 clear?',
        'A BigInt has no fixed width. BigInt.asUintN(40, x) keeps the low 40 bits, and BigInt.asIntN(64, x) converts to a signed 64-bit integer. BigInt(x) throws unless x is an integer.',
        'To increment an ID, extract the 56 bits below the server ID, add one, and truncate to 56 bits again. Both functions can produce a reserved ID, so write one helper that skips the reserved IDs.',
      ],
    },
    {
      id: '09.2',
      title: 'The first session ID after a start',
      hints: [
        "Three things show which IDs may already have been issued: the time of the latest transaction, this server's last session ID, and the open sessions. Each sets a lower bound on the first ID.",
        'This server may have started in the same millisecond as the latest transaction, so the first safe millisecond is the next one.',
        'Iterate over the open sessions once, and skip those created by other servers. If an ID is greater than or equal to your candidate, the candidate becomes the ID after it.',
      ],
    },
    {
      id: '09.3',
      title: 'Session passwords',
      hints: [
        'Use BigInt, and truncate with BigInt.asUintN(STATE_BITS, …) after each multiplication. That loses no precision, and negative IDs need no special case.',
        'There are four rounds of four bytes each. Buffer has methods that write a 32-bit integer in little-endian order.',
        "The client's password may be missing, too short or too long. Buffer.equals rejects a different length; comparing only the bytes that were sent does not.",
      ],
    },
    {
      id: '09.4',
      title: 'The handshake decision',
      hints: [
        'Rule out the reasons to send the client elsewhere before you look at its session. Check read-only mode, then the zxid, then whether the client has a session, and return as soon as one of them decides.',
        "If the client's last zxid equals the server's, the server is not behind.",
        'A session is resumed only if all three conditions hold, and the client gets the same response whichever one fails. The timeout is also negotiated for a resumed session.',
      ],
    },
    {
      id: '09.5',
      title: 'The ConnectResponse',
      hints: [
        'A ConnectResponse always has all five fields. Pass isReadOnly through unchanged, whether or not the session has expired.',
        'The response for an expired session has the same length as any other: the password is 16 zero bytes, and the session ID is NO_SESSION.',
      ],
    },
  ],
});
