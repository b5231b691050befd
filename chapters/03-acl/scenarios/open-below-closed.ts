/** A node that is closed protects nothing below it. */

import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import type { Scenario } from '#simulator/player/scenario.js';

export const openBelowClosed: Scenario = {
  title: 'Open below closed',
  about:
    'w1 makes /payout, which only its team may touch, and /payout/orders below it. A guest, who has no password, tries to read the orders, and then to keep them for itself.',
  clients: ['w1', 'guest'],
  choices: { 'the list of /payout/orders': ['none given', 'its team'] },
  async play({ zoo, choice, connect, say }) {
    await zoo.start();
    const [w1, guest] = await Promise.all([connect('w1'), connect('guest')]);
    w1.addAuthInfo('digest', 'payout:tonight');
    guest.addAuthInfo('digest', 'guest:hello');
    await w1.create('/payout', '', { acl: CREATOR_ALL_ACL });
    const isOpen = choice('the list of /payout/orders') === 'none given';
    await w1.create('/payout/orders', '17 orders', { acl: isOpen ? OPEN_ACL_UNSAFE : CREATOR_ALL_ACL });
    const tried = async (name: string, what: string, request: Promise<unknown>): Promise<boolean> => {
      try {
        await request;
        say(name, `${what}: yes`);
        return true;
      } catch (error) {
        if (!(error instanceof KeeperException)) throw error;
        say(name, `${what}: ${errorCodeName(error.code)}`);
        return false;
      }
    };
    await tried('guest', 'reads /payout', guest.getData('/payout'));
    await tried('guest', 'reads /payout/orders', guest.getData('/payout/orders'));
    await tried('guest', 'keeps /payout/orders for itself', guest.setACL('/payout/orders', CREATOR_ALL_ACL));
    const isThere = await tried('w1', 'reads /payout/orders', w1.getData('/payout/orders'));
    return isThere ? 'w1 still has its orders' : 'w1 is locked out of its orders';
  },
};
