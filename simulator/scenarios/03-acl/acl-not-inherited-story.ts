/** The story of an open znode below a protected one. */
import type { ScenarioRun } from '#simulator/player/scenario-run.js';
import { packetArrow } from '#simulator/player/story/clients.js';
import { entriesOf, type Moment } from '#simulator/player/story/moment.js';
import { answerTo, callsTo, type Packet, recordOf, SERVER } from '#simulator/player/story/standalone/requests.js';
import { sceneOf, treeRows } from '#simulator/player/story/standalone/scene.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

const ORDERS = '/payout/orders';

interface AclChange {
  readonly request: Packet;
  readonly reply: Packet;
  readonly isAccepted: boolean;
}

export const story: StoryPlan<ScenarioRun> = {
  question: 'Only the team may access /payout. Does that also protect the znodes below it?',
  opening:
    "w1 and guest are both clients of the server. w1 has logged in with the team's password, which guest does not know.",
  start: (run) => callsTo(run, 'create', '/payout')[0]?.startFrame ?? -1,
  scene: sceneOf({
    heading: 'znodes and their ACLs',
    rows: (run, index) =>
      treeRows(run, index).map((row) => (row.tone === 'removed' ? row : { ...row, note: aclOf(run, row.key, index) })),
    status({ run, client, index, call }) {
      const change = aclChanges(run).findLast(({ reply }) => reply.entry.to === client && reply.frame <= index);
      if (client === 'guest' && change?.request.entry.text.startsWith('setACL'))
        return change.isAccepted
          ? { state: 'succeeded', status: 'replaced the ACL' }
          : { state: 'failed', status: 'refused' };
      return call?.method === 'getData' ? { state: 'succeeded', status: `read ${call.end?.value}` } : undefined;
    },
  }),
  moments(run) {
    const [guestRead, ownRead] = callsTo(run, 'getData', ORDERS);
    const isOpen = run.choice('ACL of /payout/orders') === 'open';
    return [
      ...answerTo(run, callsTo(run, 'create', '/payout')[0], {
        OK: {
          what: 'w1 creates /payout with an ACL that admits only its team.',
          why: 'An access control list (ACL) says who may read, write or administer one znode.',
        },
      }),
      ...answerTo(run, callsTo(run, 'create', ORDERS)[0], {
        OK: {
          what: `w1 creates ${ORDERS} with ${isOpen ? 'the open ACL, which admits every client' : 'the same ACL'}.`,
          why: 'Every create carries the ACL for the new znode. Nothing is copied from the parent.',
        },
      }),
      ...answerTo(run, callsTo(run, 'getData', '/payout')[0], {
        NoAuth: { why: 'The ACL of /payout does not admit guest, so the server refuses.' },
      }),
      ...answerTo(run, guestRead, {
        OK: { why: 'The server checks only the ACL of the znode that is read, and not those on the path to it.' },
        NoAuth: { why: "It is the child's own ACL that keeps guest out. The parent's plays no part." },
      }),
      ...takeover(run),
      ...answerTo(run, ownRead, {
        OK: { why: "The znode's ACL admits w1." },
        NoAuth: {
          why: 'Creating a znode gives no special rights. Its creator is bound by the ACL like any other client.',
        },
      }),
    ];
  },
  ending(run) {
    const error = callsTo(run, 'getData', ORDERS)[1]?.end?.error;
    const why = 'ACLs are not inherited. To protect a subtree, give every znode in it an ACL of its own.';
    if (error === null) return { what: 'w1 can still read its orders.', why };
    return {
      what: error === 'NoAuth' ? 'w1 is locked out of its own orders.' : `w1 could not read its orders: ${error}.`,
      why,
    };
  },
};

/** The requests that carry an ACL, and that the server has answered. */
function aclChanges(run: ScenarioRun): AclChange[] {
  const packets = entriesOf(run, 'packet');
  const idOf = ({ entry }: Packet): string => `${entry.connection} ${entry.packet.details.header?.xid}`;
  return packets.flatMap((request) => {
    if (request.entry.to !== SERVER || recordOf(request).acl === undefined) return [];
    const reply = packets.find((other) => other.entry.from === SERVER && idOf(other) === idOf(request));
    return reply ? { request, reply, isAccepted: reply.entry.text.includes(' ok') } : [];
  });
}

/** Empty if no reply has confirmed the znode's ACL. */
function aclOf(run: ScenarioRun, path: string, index: number): string {
  const { request } =
    aclChanges(run).findLast(
      ({ request, reply, isAccepted }) => isAccepted && reply.frame <= index && recordOf(request).path === path,
    ) ?? {};
  if (request === undefined) return '';
  if (recordOf(request).acl?.[0]?.id.scheme === 'world') return 'open to all';
  return request.entry.from === 'w1' ? 'team only' : 'guest only';
}

function takeover(run: ScenarioRun): Moment[] {
  return aclChanges(run)
    .filter(({ request, reply }) => request.entry.text.startsWith('setACL') && / (ok|NoAuth)/.test(reply.entry.text))
    .map(({ request, reply, isAccepted }) => ({
      kind: 'takeover',
      frame: reply.frame,
      entryIndex: reply.entryIndex,
      focus: ['guest'],
      arrows: [packetArrow(run, request), packetArrow(run, reply)],
      what: isAccepted
        ? `guest replaces the ACL of ${ORDERS} with one that admits only itself.`
        : `guest tries to replace the ACL of ${ORDERS}, and the server refuses.`,
      why: isAccepted
        ? 'The open ACL grants every permission, including the one to change the ACL.'
        : 'Changing an ACL takes the admin permission on that znode, which guest does not have.',
    }));
}
