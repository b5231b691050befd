/** The differential check of lab 10: random sequences of calls, replies and connection losses. */
import { ArchiveError } from '#04-serialization/binary-archive.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { zxid } from '#06-network-protocol/ids.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { PipelineHarness, type RequestsModule, type SentRequest } from './grade-requests.js';
import { WatchRanges } from './grade-watches.js';

export const SITUATIONS = {
  congestion: 'a request congests the socket while others are queued',
  xidWraps: 'the xid wraps around',
  canceledReply: 'a reply to a canceled call',
  noZxid: 'a reply without a zxid',
  malformed: 'a malformed reply',
  early: 'a reply that overtakes an earlier one',
  duplicate: 'a second reply to the same request',
  afterEvent: 'a result in the same turn as a watch event',
  bothQueues: 'a connection loss with both sent and unsent calls',
  expiry: 'the session expires with calls pending',
  oversizedCanceled: 'an oversized reply to a canceled call',
  congestedRestore: 'the SetWatches requests congest the socket',
  restoreBeforeCalls: 'watches are restored while calls are queued',
  interrupted: 'a reconnect after an interrupted restore',
  interruptedAgain: 'two interrupted restores in a row',
  allFired: 'a reconnect after an interrupted restore, with no watches left',
  busy: 'a restore completes while calls are in flight',
} as const;

const GAPS = {
  call: '10.1',
  callInvalid: '10.1',
  cancel: '10.1',
  send: '10.1',
  reply: '10.2',
  replyEarly: '10.2',
  replyAgain: '10.2',
  fail: '10.3',
  failNext: '10.3',
  expire: '10.3',
  watch: '10.4',
  fireWatches: '10.4',
  reconnect: '10.4',
} as const;
type Action = keyof typeof GAPS;

const weighted = (weights: Partial<Record<Action, number>>): Action[] =>
  Object.entries(weights).flatMap(([action, weight]) => Array<Action>(weight).fill(action as Action));

const CALL_ACTIONS = weighted({
  call: 16,
  callInvalid: 3,
  cancel: 14,
  send: 20,
  reply: 18,
  replyEarly: 2,
  replyAgain: 1,
  fail: 1,
  failNext: 4,
  expire: 1,
  reconnect: 8,
});
const WATCH_ACTIONS = weighted({
  call: 4,
  send: 3,
  reply: 14,
  replyEarly: 2,
  fail: 1,
  failNext: 1,
  watch: 3,
  fireWatches: 2,
  reconnect: 7,
});
const PATHS = ['/a', '/b', '/c'];
export const MAX_XID = 2 ** 31 - 2;

interface Config {
  readonly actions: readonly Action[];
  readonly watches: number;
  readonly lastZxid: number;
  readonly lastXid: number;
}

interface Step {
  readonly action: Action;
  /** The number of calls or watches, or of requests that the socket accepts. */
  readonly count: number;
  readonly err: ErrorCode;
  readonly isTruncated: boolean;
  /** How far the server's zxid advances before a reply. If it is 0 or less, the reply carries this instead of a zxid. */
  readonly zxidStep: number;
  /** Whether a watch event arrived earlier in the same event loop turn. */
  readonly followsEvent: boolean;
}

export const REQUESTS_COMPARISON: ComparisonSpec<RequestsModule, Client, Step, Config> = {
  configurations: [
    { actions: CALL_ACTIONS, watches: 0, lastZxid: 0, lastXid: 0 },
    { actions: WATCH_ACTIONS, watches: 2, lastZxid: 0, lastXid: 0 },
    // The zxids cross an epoch boundary.
    { actions: WATCH_ACTIONS, watches: 3, lastZxid: 2 ** 32 - 3, lastXid: MAX_XID - 4 },
    { actions: CALL_ACTIONS, watches: 1, lastZxid: 8, lastXid: MAX_XID - 2 },
  ],
  sequences: 600,
  maxSteps: 40,
  setup: (module, attempt, config) => new Client(attempt, module, config),
  generate: (random, _index, { actions }) => ({
    action: oneOf(random, actions),
    count: 1 + random.integer(3),
    err: oneOf(random, [ErrorCode.OK, ErrorCode.OK, ErrorCode.NoNode]),
    isTruncated: random.integer(10) === 0,
    zxidStep: oneOf(random, [1, 1, 1, 1, 2, 2, 0, -1]),
    followsEvent: random.integer(4) === 0,
  }),
  gapOf: ({ action }) => GAPS[action],
  apply: (client, step) => client.apply(step),
  observe: (client) => client.observe(),
  simplify: simplifyToward<Step>({ count: 1, err: ErrorCode.OK, isTruncated: false, zxidStep: 1, followsEvent: false }),
};

/** Calls the pipeline as `ClientCnxn` does, and skips the steps that its connection state rules out. */
class Client {
  private readonly attempt: Attempt;
  private readonly harness: PipelineHarness;
  private readonly ranges: WatchRanges;
  /** A connection is broken between an invalid reply and the call to `fail`. */
  private state: 'connected' | 'broken' | 'disconnected' | 'expired' = 'connected';
  private callCount = 0;
  private serverZxid: number;
  private interruptedRestores = 0;
  private lastAnswered: SentRequest | undefined;
  /** The calls that are neither sent nor settled. */
  private readonly queued = new Set<string>();
  private readonly canceled = new Set<string>();
  /** What the latest step sent and delivered. */
  private sent: SentRequest[] = [];
  private delivered: string[] = [];

  constructor(attempt: Attempt, module: RequestsModule, { watches, lastZxid, lastXid }: Config) {
    this.attempt = attempt;
    this.harness = new PipelineHarness(attempt, module);
    this.ranges = new WatchRanges(attempt, lastZxid);
    this.serverZxid = lastZxid;
    attempt.record(`the client is connected, with xid ${lastXid} and lastZxidSeen ${lastZxid}`);
    // `xid` is private, but reaching the wraparound through calls would take billions of them.
    Object.assign(this.harness.requests, { xid: lastXid, lastZxidSeen: zxid(BigInt(lastZxid)) });
    this.watch(watches);
  }

  apply(step: Step): unknown {
    const { harness } = this;
    const followsEvent = step.followsEvent && this.state === 'connected' && step.action !== 'reconnect';
    if (followsEvent) harness.event('/');
    const result = this.state === 'expired' ? undefined : this.run(step);
    harness.endTurn();
    this.sent = harness.drainSent();
    this.delivered = harness.drainDelivered();
    if (followsEvent && step.action === 'reply' && this.delivered.length > 1) reach(SITUATIONS.afterEvent);
    for (const { name } of this.sent) this.queued.delete(name);
    for (const line of this.delivered) {
      const [name = '', outcome] = line.split(': ');
      this.queued.delete(name);
      if (outcome === 'Error') this.canceled.add(name);
    }
    if (step.action === 'send' && this.sent.length > 0 && this.queued.size > 0) reach(SITUATIONS.congestion);
    this.expectValidXids();
    return result;
  }

  observe(): Record<string, unknown> {
    const { requests } = this.harness;
    // A canceled call may leave the queue at any time.
    const mayHoldOnlyCanceled = this.queued.size === 0 && this.canceled.size > 0;
    return {
      // WatchRanges has checked the contents of the SetWatches requests.
      'the requests sent': this.sent.map(({ name, restores }) => (restores ? 'setWatches' : name)),
      'the results delivered': this.delivered,
      hasUnsent: requests.hasUnsent && !mayHoldOnlyCanceled,
      hasInFlight: requests.hasInFlight,
      lastZxidSeen: requests.lastZxidSeen,
    };
  }

  private run(step: Step): unknown {
    const { harness } = this;
    const { action, count } = step;
    switch (action) {
      case 'call':
        return harness.call(...Array.from({ length: count }, () => this.nextCallName()));
      case 'callInvalid':
        return harness.callInvalid(this.nextCallName(), new TypeError('not a number'));
      case 'cancel':
        // The newest call, or one of the two oldest in flight.
        return harness.cancel(harness.unanswered[count - 2]?.name ?? `call ${this.callCount}`);
      case 'fail':
        return this.disconnect(ErrorCode.ConnectionLoss);
      case 'expire':
        if (this.queued.size > 0) reach(SITUATIONS.expiry);
        return this.disconnect(ErrorCode.SessionExpired);
      case 'reconnect':
        return this.reconnect(count);
      default:
        return this.state === 'connected' ? this.runConnected(step) : undefined;
    }
  }

  private runConnected(step: Step): unknown {
    const { harness } = this;
    const { action, count } = step;
    const [oldest, second] = harness.unanswered;
    switch (action) {
      case 'send':
        return harness.send(count);
      case 'reply':
        return oldest && this.reply(oldest, step);
      case 'replyEarly':
        if (second) reach(SITUATIONS.early);
        return second && this.receive(() => harness.replyOutOfOrder(second, { zxid: ++this.serverZxid }));
      case 'replyAgain':
        if (!this.lastAnswered) return;
        reach(SITUATIONS.duplicate);
        return this.receive(() => harness.replyOutOfOrder(this.lastAnswered, { zxid: ++this.serverZxid }));
      case 'failNext': {
        if (oldest && this.canceled.has(oldest.name)) reach(SITUATIONS.oversizedCanceled);
        const { isRestoring } = this;
        harness.failNext();
        return this.disconnect(ErrorCode.ConnectionLoss, isRestoring);
      }
      case 'watch':
        // The reply that confirms a new watch comes after the SetWatches replies.
        return this.isRestoring ? undefined : this.watch(count);
      default:
        for (const path of PATHS.slice(0, count)) if (harness.watchedPaths.has(path)) harness.event(path);
        return;
    }
  }

  private reply(request: SentRequest, { err, isTruncated, zxidStep }: Step): string {
    this.serverZxid += Math.max(0, zxidStep);
    const replyZxid = zxidStep > 0 ? this.serverZxid : zxidStep;
    return this.receive(() => {
      const matched = this.harness.reply({ err, isTruncated, zxid: replyZxid });
      this.ranges.onReply(request, replyZxid);
      this.lastAnswered = request;
      if (replyZxid <= 0) reach(SITUATIONS.noZxid);
      if (this.canceled.has(request.name)) reach(SITUATIONS.canceledReply);
      if (request.restores && this.harness.unanswered[0]?.restores === null) reach(SITUATIONS.busy);
      return matched;
    });
  }

  /** Returns a rejected reply's error as a result, so that the state after it is compared too. */
  private receive(run: () => string): string {
    try {
      return run();
    } catch (error) {
      if (!(error instanceof ProtocolError || error instanceof ArchiveError)) throw error;
      if (error instanceof ArchiveError) reach(SITUATIONS.malformed);
      this.state = 'broken';
      return 'it throws ProtocolError or ArchiveError';
    }
  }

  private disconnect(code: ErrorCode, isRestoring = this.isRestoring): void {
    if (this.harness.unanswered.length > 0 && this.queued.size > 0) reach(SITUATIONS.bothQueues);
    if (this.state !== 'disconnected') {
      this.ranges.onConnectionLost(!isRestoring);
      this.interruptedRestores = isRestoring ? this.interruptedRestores + 1 : 0;
    }
    this.state = code === ErrorCode.SessionExpired ? 'expired' : 'disconnected';
    this.lastAnswered = undefined;
    this.harness.fail(code);
    this.canceled.clear();
    this.attempt.equal(this.harness.requests.hasUnsent, false, 'hasUnsent');
  }

  private reconnect(capacity: number): void {
    const { harness, ranges } = this;
    const watchCount = harness.watchedPaths.size;
    if (this.state !== 'disconnected') this.disconnect(ErrorCode.ConnectionLoss);
    else if (watchCount > 0 && this.queued.size > 0) reach(SITUATIONS.restoreBeforeCalls);
    if (watchCount > capacity) reach(SITUATIONS.congestedRestore);
    if (ranges.isBehind) reach(watchCount > 0 ? SITUATIONS.interrupted : SITUATIONS.allFired);
    if (ranges.isBehind && this.interruptedRestores > 1) reach(SITUATIONS.interruptedAgain);
    this.state = 'connected';
    harness.restoreWatches(capacity);
    // The send buffer drains, so an answer that held back some of the SetWatches requests can send them now.
    harness.send();
    ranges.expectRestored(harness.watchedPaths, harness.unanswered);
  }

  private watch(count: number): void {
    for (const path of PATHS.slice(0, count)) {
      this.harness.watch(path);
      this.ranges.onWatch(path);
    }
  }

  private nextCallName(): string {
    const name = `call ${++this.callCount}`;
    this.queued.add(name);
    return name;
  }

  private get isRestoring(): boolean {
    return this.harness.unanswered.some(({ restores }) => restores !== null);
  }

  /** The xids are not compared, because a request that cannot be serialized may or may not use one up. */
  private expectValidXids(): void {
    const xids = this.harness.unanswered.map(({ xid }) => xid);
    if (xids.some((xid) => xid < 1 || xid > MAX_XID) || new Set(xids).size < xids.length)
      this.attempt.fail(`distinct xids from 1 to ${MAX_XID}`, xids.join(', '), 'the xids in flight');
    if (this.sent.length > 0 && xids.includes(MAX_XID) && xids.includes(1)) reach(SITUATIONS.xidWraps);
  }
}
