/**
 * The client side of SASL authentication, which runs on each new connection before any request is sent.
 *
 * @apache client.ZooKeeperSaslClient
 */
import { Buffer } from 'node:buffer';
import type { Random } from '#00-introduction/world.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { GetSASLRequest, ReplyHeader, RequestHeader, SetSASLResponse } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import type { FrameWriter } from '#10-client-cnxn/session/client-cnxn-socket.js';
import { CLIENT_SERVICE, type Credentials, DigestMd5Client, SaslError } from '#security/sasl/digest-md5.js';

export class SaslClientLogin {
  private readonly saslClient: DigestMd5Client;
  private readonly socket: { send(frame: FrameWriter): void };
  private readonly onDone: (rejection: SaslError | null) => void;
  /** The xid of the most recent SASL request. */
  private xid = 0;

  /** @param onDone called with null on success, or with the reason if authentication failed and a retry would fail too */
  constructor(
    socket: { send(frame: FrameWriter): void },
    credentials: Credentials,
    random: Random,
    onDone: (rejection: SaslError | null) => void,
  ) {
    this.saslClient = new DigestMd5Client(CLIENT_SERVICE, credentials, random);
    this.socket = socket;
    this.onDone = onDone;
    this.send(Buffer.alloc(0));
  }

  /** Handles the server's reply to one step. */
  receive(archive: BinaryInputArchive): void {
    let rejection: SaslError | null = null;
    try {
      if (!this.step(archive)) return;
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      rejection = error;
    }
    this.onDone(rejection);
  }

  /** @returns whether authentication is complete, with both sides having proved that they know the password */
  private step(archive: BinaryInputArchive): boolean {
    const { xid, err } = ReplyHeader.read(archive);
    if (xid !== this.xid)
      throw new ProtocolError(`received a reply with xid ${xid} during step ${this.xid} of SASL authentication`);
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
  'the server does not offer SASL DIGEST-MD5; it needs a JAAS file that defines users';
const BAD_CREDENTIALS_MESSAGE = 'unknown user or wrong password';
