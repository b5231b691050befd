/**
 * The credentials from `addAuthInfo`. A server keeps them per connection, so the client sends them again on each new one.
 *
 * @apache ClientCnxn#addAuthInfo
 */
import { Buffer } from 'node:buffer';
import { AuthPacket, RequestHeader } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import type { AuthInfo } from '#10-client-cnxn/session/client-cnxn-options.js';
import type { ClientCnxnSocket, FrameWriter } from '#10-client-cnxn/session/client-cnxn-socket.js';

export class AuthInfos {
  readonly all: AuthInfo[];

  constructor(initial: readonly AuthInfo[]) {
    this.all = [...initial];
  }

  /** @param socket the current connection, if it is ready for requests */
  add(info: AuthInfo, socket: ClientCnxnSocket | null): void {
    this.all.push(info);
    socket?.send(authFrame(info));
  }

  sendAll(socket: ClientCnxnSocket): void {
    for (const info of this.all) socket.send(authFrame(info));
  }
}

function authFrame({ scheme, auth }: AuthInfo): FrameWriter {
  return {
    writeFrame(archive) {
      RequestHeader.write(archive, { xid: Xid.auth, type: OpCode.auth });
      AuthPacket.write(archive, { type: 0, scheme, auth: Buffer.from(auth as string) });
    },
  };
}
