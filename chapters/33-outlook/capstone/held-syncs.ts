/** Holds back the replies to `sync` requests until a server has got as far as each must wait for. */
import type { Zxid } from '#06-network-protocol/ids.js';
import { Fifo } from '#runtime/fifo.js';

export class HeldSyncs {
  private readonly barrierZxids = new Fifo<Zxid>();
  private readonly reply: () => void;
  private reachedZxid: Zxid;

  constructor(reachedZxid: Zxid, reply: () => void) {
    this.reachedZxid = reachedZxid;
    this.reply = reply;
  }

  add(barrierZxid: Zxid): void {
    this.barrierZxids.push(barrierZxid);
    this.advanceTo(this.reachedZxid);
  }

  advanceTo(zxid: Zxid): void {
    this.reachedZxid = zxid;
    const { barrierZxids } = this;
    for (let barrier = barrierZxids.peek(); barrier !== undefined && barrier <= zxid; barrier = barrierZxids.peek()) {
      barrierZxids.shift();
      this.reply();
    }
  }
}
