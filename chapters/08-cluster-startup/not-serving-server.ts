/**
 * Handles the client port while a peer is not serving, that is, until it has found a leader and synced with it. It
 * closes client connections, so that clients try another server, but still answers four-letter words.
 */
import type { Buffer } from 'node:buffer';
import { AccessControl } from '#03-acl/access-control.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import {
  type FourLetterResponse,
  type FourLetterWords,
  runFourLetterWord,
} from '#07-standalone-startup/connection/four-letter-words.js';
import type { CnxnServer, ServerCnxn } from '#07-standalone-startup/server-cnxn.js';
import type { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';

export class NotServingServer implements CnxnServer {
  readonly world: CnxnServer['world'];
  readonly config: ServerConfig;
  readonly stats: ServerStats;
  readonly access: AccessControl;
  readonly maxElementBytes: number;
  readonly limits = null;
  readonly isReadOnly = false;
  private readonly cnxns: ServerCnxnFactory;
  private readonly words: FourLetterWords;
  private readonly onFailure: (error: unknown) => void;

  /** @param onFailure called on an internal error */
  constructor(
    world: CnxnServer['world'],
    config: ServerConfig,
    cnxns: ServerCnxnFactory,
    words: FourLetterWords,
    onFailure: (error: unknown) => void,
  ) {
    this.world = world;
    this.config = config;
    this.cnxns = cnxns;
    this.stats = cnxns.stats;
    this.words = words;
    this.onFailure = onFailure;
    this.access = new AccessControl(config);
    this.maxElementBytes = config.juteMaxBufferBytes;
  }

  processConnectRequest(cnxn: ServerCnxn): void {
    cnxn.close();
  }

  executeFourLetterWord(word: string, argument?: Buffer): FourLetterResponse | null {
    return runFourLetterWord(this.words, this.config.fourLetterWordsWhitelist, word, null, argument);
  }

  fail(error: unknown): void {
    this.onFailure(error);
  }

  flushReplies(): void {
    this.cnxns.flush();
  }

  // There are no sessions here, so there are no requests or watches.
  touch(): void {}
  submit(): void {}
  onClosed(): void {}
}
