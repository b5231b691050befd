/** The story of a write whose reply may be lost. */

import type { Call } from '#simulator/player/call-recorder.js';
import type { ScenarioRun } from '#simulator/player/scenario-run.js';
import { baseName } from '#simulator/player/short-names.js';
import { exchangeOf, packetArrow } from '#simulator/player/story/clients.js';
import { because, firstFrame, type Moment, only } from '#simulator/player/story/moment.js';
import { faults } from '#simulator/player/story/standalone/faults.js';
import {
  after,
  answerTo,
  callsTo,
  replyTo,
  requestOf,
  SERVER,
  settledFrame,
} from '#simulator/player/story/standalone/requests.js';
import { sceneOf, treeRows } from '#simulator/player/story/standalone/scene.js';
import { connectionChanges } from '#simulator/player/story/standalone/sessions.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

export const ORDER_PREFIX = '/payout/order-17-';

export const isOrder = (name: string): boolean => name.includes('order-17-');

export const story: StoryPlan<ScenarioRun> = {
  question: 'A client sends a write, and its connection breaks. Is it safe to send the write again?',
  opening:
    'w1 is a client that adds orders to a payout. Every znode below /payout is one payment, and order 17 must be paid exactly once.',
  start: after('create', '/payout'),
  scene: sceneOf({
    heading: 'znodes',
    rows: (run, index) =>
      treeRows(run, index).map((row, position, rows) => {
        if (!isOrder(row.key) || row.tone === 'removed') return row;
        return rows.slice(0, position).some(({ key }) => isOrder(key))
          ? { ...row, note: 'duplicate', tone: 'bad' }
          : { ...row, tone: 'good' };
      }),
    status({ call }) {
      if (call?.method === 'getChildren')
        return { state: 'normal', status: isOrder(call.end?.value ?? '') ? 'finds order 17' : 'finds no order' };
      return call?.path === ORDER_PREFIX ? { state: 'succeeded', status: 'OK' } : undefined;
    },
  }),
  moments(run) {
    const [first, retry] = callsTo(run, 'create', ORDER_PREFIX);
    const [check] = callsTo(run, 'getChildren', '/payout');
    const isDuplicate = retry !== undefined && ordersAt(run, settledFrame(run, retry) ?? -1).length > 1;
    return [
      ...requestOf(run, first, {
        what: 'w1 asks the server to create a znode for order 17.',
        why: 'The znode is sequential: the server appends a new number to its name, so the names never collide.',
      }),
      ...faults(run),
      ...firstExecution(run, first, retry),
      ...replyTo(run, first, {
        OK: { what: 'The reply reaches w1.', why: 'w1 knows that the order is there, and has no reason to retry.' },
        ConnectionLoss: {
          what: 'w1 gets the error ConnectionLoss instead of a reply.',
          why: 'The request may have been lost, or only the reply. To w1, the two cases look exactly the same.',
        },
      }),
      ...because(
        only(connectionChanges(run), 'reconnected'),
        'The client library reconnects by itself, but never repeats a request that it has sent. That is up to the application.',
      ),
      ...answerTo(run, check, {
        OK: {
          what: `w1 lists the children of /payout, and ${isOrder(check?.end?.value ?? '') ? 'finds' : 'does not find'} order 17.`,
          why: "The order's number is part of the znode's name, so w1 can find out what became of its request.",
        },
      }),
      ...answerTo(run, retry, {
        OK: {
          what: `w1 sends the create again, and the server creates ${baseName(retry?.end?.value ?? '')}.`,
          why: isDuplicate
            ? 'To the server, this is a new request. It succeeds, so w1 has no hint that the order is there twice.'
            : 'This is the only znode for the order, so the retry was needed.',
        },
      }),
    ];
  },
  ending(run) {
    const count = ordersAt(run, run.frames.length - 1).length;
    const rule = 'ConnectionLoss means "unknown", not "failed".';
    if (count !== 1)
      return {
        what: count === 0 ? 'Order 17 is not paid.' : `Order 17 is paid ${count === 2 ? 'twice' : `${count} times`}.`,
        why: `${rule} Before you retry a write, check whether it took effect, or make it safe to repeat, as a fixed name would.`,
      };
    const wasChecked = callsTo(run, 'getChildren', '/payout').length > 0;
    return {
      what: 'Order 17 is paid once.',
      why: wasChecked
        ? `${rule} w1 looked before it decided whether to retry.`
        : 'That was luck. If the server executes the create and only the reply is lost, a blind retry pays twice.',
    };
  },
};

const ordersAt = (run: ScenarioRun, index: number): string[] =>
  run
    .frameAt(index)
    .server?.znodes.map(({ path }) => path)
    .filter(isOrder) ?? [];

/** The server executes the first create, if that arrives. */
function firstExecution(run: ScenarioRun, first: Call | undefined, retry: Call | undefined): Moment[] {
  const { request, reply } = first ? exchangeOf(run, first) : {};
  if (request === undefined || request.entry.arrivedMs === null) return [];
  const created = firstFrame(
    run,
    (_, index) => ordersAt(run, index).length > ordersAt(run, request.frame).length,
    request.frame,
  );
  const path = created === null ? undefined : ordersAt(run, created).at(-1);
  if (created === null || path === undefined || path === retry?.end?.value) return [];
  const isLost = first?.end?.error === 'ConnectionLoss';
  return [
    {
      kind: 'executed',
      frame: reply?.frame ?? created,
      focus: [SERVER],
      entryIndex: (reply ?? request).entryIndex,
      what: `The request has arrived, and the server creates ${baseName(path)}.`,
      why: isLost
        ? 'The write has taken effect, but no reply will reach w1.'
        : 'The write has taken effect, but w1 does not know that until the reply arrives.',
      arrows: reply && isLost ? [packetArrow(run, reply)] : [],
    },
  ];
}
