import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: "The client's loop",
  goal: 'Send requests without waiting, give each reply to its caller, and say the truth when the connection breaks.',
  file: 'outstanding-requests.ts',
  effortMinutes: [45, 90],
  after: [],
  points: 23,
  isClientSide: true,
  gaps: [
    {
      id: '10.1',
      title: 'Requests leave',
      hints: [
        'Two queues: a packet is taken out of `unsent`, goes through `transmit`, and is in `sent` until its reply comes.',
        'Look at `isCongested` before each packet, not once: the server may have had enough after any of them.',
        'A packet belongs into `sent` only when the socket has taken it. Of one that it has not taken no reply comes, and the next reply would be given to the wrong caller.',
      ],
    },
    {
      id: '10.2',
      title: 'Each reply finds its request',
      hints: [
        'The server answers in the order of the requests. So there is only one whose reply can come next, and nobody has to search.',
        '`packet.receive` may throw. What must not have happened by then?',
        '`packet.settle()` would tell the caller at once, before an event that came earlier. `deliveries.settle(packet)` keeps the order.',
      ],
    },
    {
      id: '10.3',
      title: 'The connection breaks',
      hints: [
        '`packet.fail(code)` finds out by itself whether the request was sent. Then somebody has to be told.',
        'What was sent was asked for before what was not. Which of the two queues comes first?',
        'A program may ask again as soon as it is told. What is left in a queue would be sent on the next connection, behind its back.',
      ],
    },
    {
      id: '10.4',
      title: 'No watch is lost',
      hints: [
        '`setWatchesBatches(this.watches, relativeZxid)` gives requests without the fields of a caller: `operation` and `readReply` are missing. `noop` is there for what nobody wants to know.',
        'Each reply to one of these requests moves `lastZxidSeen` on. If the connection breaks after the first of three, what have the watches in the third one heard of?',
        'A field has to remember the zxid until all are answered. Replies come in order: the last one says that all are. The second argument of `new Packet` is called when it has come.',
      ],
    },
  ],
});
