/**
 * The promises of persistent nodes, groups and service discovery, and of the caches that list their nodes.
 *
 * - `open-nodes-exist`, with their latest data, although other clients delete them. No other node stays behind.
 * - `lists-converge` to those nodes.
 * - `dead-copies-throw`: a list cannot be read once its client's last session has ended.
 * - `ancestors-stay`, as for the locks.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { joinGroup } from '#13-curator/nodes/group-member.js';
import { openPersistentNode } from '#13-curator/nodes/persistent-node.js';
import { openCache } from '#13-curator/tree-cache.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';
import {
  ensure,
  ensureAncestorStays,
  type RecipeModel,
  type RecipeProcess,
} from '#simulator/recipes/recipe-process.js';

const PATH = '/services/payout';

/** A process's node, and its list of all nodes' data. */
interface Handle {
  setData(data: string, limits: CallOptions): Promise<void>;
  close(limits: CallOptions): Promise<void>;
  list(): unknown[];
}

type Open = (client: ZooKeeper, id: string, data: string, limits: CallOptions) => Promise<Handle>;

export const NODE_MODELS = {
  openPersistentNode: nodeModel(async (client, id, data, limits) => {
    const cache = await openCache(client, PATH, limits);
    const node = await openPersistentNode(client, `${PATH}/${id}`, data, limits);
    return {
      setData: node.setData.bind(node),
      close: (limits) => node.close(limits).finally(() => cache.close()),
      list: () => cache.children(PATH).map((name) => cache.get(`${PATH}/${name}`)?.data),
    };
  }),
  joinGroup: nodeModel(async (client, id, data, limits) => {
    const group = await joinGroup(client, PATH, id, { data, ...limits });
    return {
      setData: group.setData.bind(group),
      close: group.close.bind(group),
      list: () => [...group.members.values()],
    };
  }),
  openDiscovery: nodeModel(async (client, id, payload, limits) => {
    const discovery = await openDiscovery(client, '/services');
    const balancer = await discovery.find('payout', limits);
    const registration = await discovery.register({ name: 'payout', id, address: id, payload }, limits);
    return {
      setData: (payload, limits) => registration.update({ payload }, limits),
      close: discovery.close.bind(discovery),
      list: () => balancer.instances.map((instance) => instance.payload),
    };
  }),
};

function nodeModel(open: Open) {
  return (): RecipeModel => {
    const opened = new Map<RecipeProcess, { readonly handle: Handle; readonly data: string }>();
    let count = 0;
    const step = async (process: RecipeProcess): Promise<void> => {
      const { client, name, random } = process;
      const { handle } = opened.get(process) ?? {};
      const data = `value${++count}`;
      const action = random.pick(['setData', 'setData', 'close', 'delete', 'nothing']);
      if (!handle) {
        const { result } = await process.call('open', data, (limits) => open(client, name, data, limits));
        if (result) opened.set(process, { handle: result, data });
      } else if (action === 'setData') {
        opened.set(process, { handle, data });
        await process.call(action, data, (limits) => handle.setData(data, limits).catch(ignoreTakeover));
      } else if (action === 'close') {
        opened.delete(process);
        await process.call(action, '', handle.close);
      } else if (action === 'delete') await client.delete(`${PATH}/client${1 + random.integer(3)}`).catch(() => {});
    };
    return {
      start: (process) => () => step(process),
      check: async (client) => {
        const alive = [...opened].filter(([process]) => process.isAlive);
        const expected = format(alive.map(([, { data }]) => data));
        const cache = await openCache(client, PATH);
        const actual = format([...cache.values()].flatMap(({ data }) => String(data).match(/value\d+/) ?? []));
        ensure('open-nodes-exist', actual === expected, `the nodes have [${actual}] instead of [${expected}]`);
        for (const [{ name }, { handle }] of alive) {
          const listed = format(handle.list());
          ensure('lists-converge', listed === expected, `${name} lists [${listed}] instead of [${expected}]`);
        }
        for (const [{ name, isAlive, hasCrashed }, { handle }] of opened) {
          if (!isAlive && !hasCrashed) ensure('dead-copies-throw', throws(handle.list), `${name} still has a list`);
        }
        if (opened.size > 0) await ensureAncestorStays(client, PATH);
      },
    };
  };
}

const format = (values: readonly unknown[]): string => values.map(String).sort().join(' ');

function throws(read: () => unknown): boolean {
  try {
    read();
    return false;
  } catch (error) {
    return hasErrorCode(error, ErrorCode.SessionExpired);
  }
}

/** The delayed request of a crashed process can take the path over, until its session expires. */
function ignoreTakeover(error: unknown): void {
  if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
}
