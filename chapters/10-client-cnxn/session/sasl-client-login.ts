/**
 * A client logs in by SASL on a new connection, before anything else is asked there.
 *
 * @apache client.ZooKeeperSaslClient
 */
import { Buffer } from 'node:buffer';
import type { Random } from '#00-introduction/world.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { GetSASLRequest, ReplyHeader, RequestHeader, SetSASLResponse } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { FrameWriter } from '#10-client-cnxn/client-cnxn-socket.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import { CLIENT_SERVICE, type Credentials, DigestMd5Client, SaslError } from '#security/sasl/digest-md5.js';

export class SaslClientLogin {
  private readonly saslClient: DigestMd5Client;
  private readonly socket: { send(frame: FrameWriter): void };
  /** The number of the step that was sent last. */
  private xid = 0;

  constructor(socket: { send(frame: FrameWriter): void }, credentials: Credentials, random: Random) {
    this.saslClient = new DigestMd5Client(CLIENT_SERVICE, credentials, random);
    this.socket = socket;
    this.send(Buffer.alloc(0));
  }

  /**
   * @returns whether it is done: server and client have shown each other that they know the password
   * @throws {SaslError} it is over, and would end so again
   */
  receive(archive: BinaryInputArchive): boolean {
    const { xid, err } = ReplyHeader.read(archive);
    if (xid !== this.xid)
      throw new ProtocolError(`a reply with the number ${xid} came to step ${this.xid} of the log-in`);
    const token = err === ErrorCode.OK ? SetSASLResponse.read(archive).token : null;
    if (token === null) throw new SaslError(this.xid === 1 ? MECHANISM_UNAVAILABLE_MESSAGE : BAD_CREDENTIALS_MESSAGE);
    const response = this.saslClient.next(token);
    if (response !== null) this.send(response);
    return this.saslClient.isComplete;
  }

  private send(token: Buffer): void {
    this.xid++;
    this.socket.send({
      writeFrame: (archive) => {
        RequestHeader.write(archive, { xid: this.xid, type: OpCode.sasl });
        GetSASLRequest.write(archive, { token });
      },
    });
  }
}

const MECHANISM_UNAVAILABLE_MESSAGE =
  'nobody can log in by DIGEST-MD5 there; the server needs a JAAS file with users and, if it is Apache ZooKeeper 3.9, fips-mode=false';
const BAD_CREDENTIALS_MESSAGE = 'the server does not know the user, or the password is another one';
