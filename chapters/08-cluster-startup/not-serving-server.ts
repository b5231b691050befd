/**
 * Handles the client port while a peer is not serving, that is, until it has found a leader and synced with it. It
 * closes client connections, so that clients try another server, but still answers four-letter words.
 */
import type { Buffer } from 'node:buffer';
import type { Clock, Log, World } from '#00-introduction/world.js';
import { AccessControl } from '#03-acl/access-control.js';
import { SASL_DISABLED, type SaslResult } from '#03-acl/sasl-login.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import {
  type FourLetterResponse,
  type FourLetterWords,
  runFourLetterWord,
} from '#07-standalone-startup/four-letter-words.js';
import type { CnxnServer, ServerCnxn } from '#07-standalone-startup/server-cnxn.js';
import type { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';

export class NotServingServer implements CnxnServer {
  readonly log: Log;
  readonly clock: Clock;
  readonly stats: ServerStats;
  readonly access: AccessControl;
  readonly maxFrameBytes: number;
  readonly maxElementBytes: number;
  readonly isOverloaded = false;
  readonly isReadOnly = false;
  private readonly config: ServerConfig;
  private readonly cnxns: ServerCnxnFactory;
  private readonly words: FourLetterWords;
  private readonly onFailure: (error: unknown) => void;

  /** @param onFailure called on an internal error */
  constructor(
    { log, clock }: Pick<World, 'log' | 'clock'>,
    config: ServerConfig,
    cnxns: ServerCnxnFactory,
    words: FourLetterWords,
    onFailure: (error: unknown) => void,
  ) {
    this.log = log;
    this.clock = clock;
    this.config = config;
    this.cnxns = cnxns;
    this.stats = cnxns.stats;
    this.words = words;
    this.onFailure = onFailure;
    this.access = new AccessControl(config);
    this.maxFrameBytes = config.juteMaxBufferBytes;
    this.maxElementBytes = config.juteMaxBufferBytes;
  }

  processConnectRequest(cnxn: ServerCnxn): void {
    cnxn.close();
  }

  executeFourLetterWord(word: string, argument?: Buffer): FourLetterResponse | null {
    return runFourLetterWord(this.words, this.config.fourLetterWordsWhitelist, word, null, argument);
  }

  onClosed(cnxn: ServerCnxn): void {
    this.cnxns.remove(cnxn);
  }

  fail(error: unknown): void {
    this.onFailure(error);
  }

  scheduleFlush(cnxn: ServerCnxn): void {
    this.cnxns.scheduleFlush(cnxn);
  }

  flushReplies(): void {
    this.cnxns.flush();
  }

  onPaused(cnxn: ServerCnxn): void {
    this.cnxns.onPaused(cnxn);
  }

  onClosing(cnxn: ServerCnxn): void {
    this.cnxns.startSessionlessTimer(cnxn);
  }

  // There are no sessions here, so there are no requests.
  touch(): void {}
  submit(): void {}
  checkRequestSize(): boolean {
    return true;
  }
  authenticate(): boolean {
    return false;
  }
  processSasl(): SaslResult {
    return SASL_DISABLED;
  }
}
