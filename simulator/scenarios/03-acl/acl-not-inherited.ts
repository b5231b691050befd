/** A scenario that shows that ACLs are not inherited: a protected node does not protect its children. */

import { ErrorCode, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { story } from '#simulator/scenarios/03-acl/acl-not-inherited-story.js';

export const aclNotInherited: ServerStory = {
  title: 'An open node below a protected node',
  description:
    "w1 creates /payout, which only its team may access, and /payout/orders below it. A guest without the team's password tries to read the orders and then to take them over by replacing their ACL.",
  clients: ['w1', 'guest'],
  choices: { 'ACL of /payout/orders': ['open', 'team only'] },
  async run({ zoo, choice, connect, narrate }) {
    await zoo.start();
    const [w1, guest] = await Promise.all([connect('w1'), connect('guest')]);
    w1.addAuthInfo('digest', 'payout:tonight');
    guest.addAuthInfo('digest', 'guest:hello');
    await w1.create('/payout', '', { acl: CREATOR_ALL_ACL });
    const isOpen = choice('ACL of /payout/orders') === 'open';
    await w1.create('/payout/orders', '17 orders', { acl: isOpen ? OPEN_ACL_UNSAFE : CREATOR_ALL_ACL });
    const attempt = async (name: string, description: string, request: Promise<unknown>): Promise<boolean> => {
      try {
        await request;
        narrate(name, `${description}: OK`);
        return true;
      } catch (error) {
        if (!(error instanceof KeeperException) || error.code !== ErrorCode.NoAuth) throw error;
        narrate(name, `${description}: ${errorCodeName(error.code)}`);
        return false;
      }
    };
    await attempt('guest', 'reads /payout', guest.getData('/payout'));
    await attempt('guest', 'reads /payout/orders', guest.getData('/payout/orders'));
    await attempt('guest', 'takes over /payout/orders with setACL', guest.setACL('/payout/orders', CREATOR_ALL_ACL));
    const canRead = await attempt('w1', 'reads /payout/orders', w1.getData('/payout/orders'));
    return canRead ? 'w1 still has its orders' : 'w1 is locked out of its orders';
  },
  story,
};
