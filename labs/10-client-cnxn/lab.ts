import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: "The client's request pipeline",
  goal: 'Pipeline requests, match each reply to its caller, and report accurate outcomes when the connection is lost.',
  file: 'outstanding-requests.ts',
  effortMinutes: [45, 90],
  after: [],
  points: 27,
  isClientSide: true,
  simulations: ['duplicate-write'],
  gaps: [
    {
      id: '10.1',
      title: 'Sending requests',
      hints: [
        'There are two queues. A packet leaves `unsent`, goes through `transmit`, and stays in `sent` until its reply arrives.',
        'Check `isCongested` before each packet, not just once: any packet can fill the send buffer.',
        'Add a packet to `sent` only after the socket has accepted it. A packet that was never sent gets no reply, so the next reply would be matched against the wrong request.',
      ],
    },
    {
      id: '10.2',
      title: 'Matching replies to requests',
      hints: [
        'The server replies in request order. Only one request can be next, so there is no need to search.',
        '`packet.receive` can throw. If it does, what must be left unchanged?',
        '`packet.settle()` would notify the caller immediately, ahead of an event that arrived earlier. `deliveries.settle(packet)` preserves the order.',
      ],
    },
    {
      id: '10.3',
      title: 'Handling connection loss',
      hints: [
        '`packet.fail(code)` works out whether the request was sent, but it only records the error. The caller still has to be notified.',
        'Every in-flight request was made before every unsent one. Which queue should fail first?',
        'An application may retry as soon as its call fails. Anything left in a queue would be sent on the next connection without its knowledge.',
      ],
    },
    {
      id: '10.4',
      title: 'Restoring watches',
      hints: [
        'The requests from `setWatchesBatches(this.watches, relativeZxid)` lack two fields: `operation` and `readReply`. Use `noop` for callbacks that you do not need.',
        'Each reply to one of these requests advances `lastZxidSeen`. If the connection is lost after the first of three replies, up to which zxid are the watches in the third request current?',
        'Keep the zxid in a field until the server has replied to every batch. Replies arrive in order, so the last one covers them all. The `resolve` callback of that packet is one place to clear the field. A connection with no watches to restore has nothing to wait for.',
      ],
    },
  ],
});
