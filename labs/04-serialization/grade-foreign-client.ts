/** A minimal client for the checks of lab 4. It builds its frames by hand, independently of the learner's archives. */
import type { Buffer } from 'node:buffer';
import { framed, int, text } from '../runner/checks/bytes.js';
import { RawClient } from '../runner/checks/raw-client.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

const CREATE = 1;

/** Grants all permissions to world:anyone. */
const OPEN_ACL = int(1) + int(31) + text('world') + text('anyone');

const REPLY_HEADER_BYTES = 16;

export interface Reply {
  readonly xid: number;
  readonly error: number;
  readonly body: Buffer;
}

export class ForeignClient {
  private readonly peer: RawClient;
  private lastXid = 0;

  private constructor(peer: RawClient) {
    this.peer = peer;
  }

  /** Opens a connection and creates a session. */
  static async open(attempt: SimulatedAttempt): Promise<ForeignClient> {
    const peer = new RawClient(attempt, 'foreign');
    peer.send(RawClient.handshake());
    await peer.readFrame();
    return new ForeignClient(peer);
  }

  /**
   * Builds a create request frame, in hex.
   * @param data in hex, with its length prefix
   * @param acl in hex, with its count
   */
  create(path: string, data: string, acl = OPEN_ACL): string {
    return this.request(CREATE, text(path) + data + acl + int(0));
  }

  /** Builds a request frame: the length, xid, opcode and body. @param body in hex */
  request(type: number, body: string): string {
    return framed(int(++this.lastXid) + int(type) + body);
  }

  /** Sends the frames in a single write, and waits for a reply to each. */
  async call(...requests: readonly string[]): Promise<Reply[]> {
    this.peer.send(...requests);
    const replies: Reply[] = [];
    for (const _ of requests) replies.push(parseReply(await this.peer.readFrame()));
    return replies;
  }
}

function parseReply(frame: Buffer): Reply {
  return { xid: frame.readInt32BE(0), error: frame.readInt32BE(12), body: frame.subarray(REPLY_HEADER_BYTES) };
}
