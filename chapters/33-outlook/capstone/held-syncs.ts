/**
 * Holds back the replies to `sync` requests until a server has got as far as each must wait for. REVALIDATE counts as one,
 * because a session that has moved must see its earlier writes.
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { Fifo } from '#runtime/fifo.js';

export class HeldSyncs {
  private readonly held = new Fifo<{ readonly barrierZxid: Zxid; readonly reply: () => void }>();
  private reachedZxid: Zxid;

  constructor(reachedZxid: Zxid) {
    this.reachedZxid = reachedZxid;
  }

  add(barrierZxid: Zxid, reply: () => void): void {
    this.held.push({ barrierZxid, reply });
    this.advanceTo(this.reachedZxid);
  }

  advanceTo(zxid: Zxid): void {
    this.reachedZxid = zxid;
    for (let next = this.held.peek(); next !== undefined && next.barrierZxid <= zxid; next = this.held.peek()) {
      this.held.shift();
      next.reply();
    }
  }
}
