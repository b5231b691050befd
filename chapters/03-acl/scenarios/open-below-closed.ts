/** A node that is closed protects nothing below it. */

import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import type { Scenario } from '#simulator/player/scenario.js';

export const openBelowClosed: Scenario = {
  title: 'Open below closed',
  description:
    'w1 makes /payout, which only its team may touch, and /payout/orders below it. A guest, who has no password, tries to read the orders, and then to keep them for itself.',
  clients: ['w1', 'guest'],
  choices: { 'the list of /payout/orders': ['none given', 'its team'] },
  async run({ zoo, choice, connect, narrate }) {
    await zoo.start();
    const [w1, guest] = await Promise.all([connect('w1'), connect('guest')]);
    w1.addAuthInfo('digest', 'payout:tonight');
    guest.addAuthInfo('digest', 'guest:hello');
    await w1.create('/payout', '', { acl: CREATOR_ALL_ACL });
    const isOpen = choice('the list of /payout/orders') === 'none given';
    await w1.create('/payout/orders', '17 orders', { acl: isOpen ? OPEN_ACL_UNSAFE : CREATOR_ALL_ACL });
    const attempt = async (name: string, description: string, request: Promise<unknown>): Promise<boolean> => {
      try {
        await request;
        narrate(name, `${description}: yes`);
        return true;
      } catch (error) {
        if (!(error instanceof KeeperException)) throw error;
        narrate(name, `${description}: ${errorCodeName(error.code)}`);
        return false;
      }
    };
    await attempt('guest', 'reads /payout', guest.getData('/payout'));
    await attempt('guest', 'reads /payout/orders', guest.getData('/payout/orders'));
    await attempt('guest', 'keeps /payout/orders for itself', guest.setACL('/payout/orders', CREATOR_ALL_ACL));
    const canRead = await attempt('w1', 'reads /payout/orders', w1.getData('/payout/orders'));
    return canRead ? 'w1 still has its orders' : 'w1 is locked out of its orders';
  },
};
