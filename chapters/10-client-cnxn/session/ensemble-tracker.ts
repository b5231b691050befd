/**
 * Keeps a client's server list in sync with the ensemble membership in `/zookeeper/config`:
 *
 *     server.1=zoo1:2888:3888:participant;0.0.0.0:2181        clients connect to zoo1:2181
 */

import type { Address } from '#00-introduction/world.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { getConfigRequest } from '#10-client-cnxn/requests/read-requests.js';
import { parseConnectString } from '#10-client-cnxn/session/connect-string.js';
import type { SessionSource } from '#10-client-cnxn/session/session-source.js';
import { waitForStatus } from '#10-client-cnxn/session/session-status.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import { isWildcard } from '#runtime/network-error.js';

/** @returns a function that stops tracking; tracking also stops when the client ends */
export function trackEnsemble(source: SessionSource): () => void {
  let isStopped = false;
  const onConfigChange = ({ type }: WatchedEvent): void => {
    if (type !== 'None') void refresh();
  };
  const refresh = async (): Promise<void> => {
    while (!isStopped) {
      try {
        const { data } = await source.cnxn.submit(getConfigRequest(source.keep(onConfigChange)));
        const servers = parseClientAddresses(String(data ?? ''));
        if (!isStopped && servers.length > 0) source.cnxn.updateServers(servers);
        return;
      } catch (error) {
        const code = error instanceof OperationError ? error.code : null;
        const isRenewed = code === ErrorCode.SessionExpired && source.willRenew;
        isStopped ||= !isRenewed && code !== ErrorCode.ConnectionLoss && code !== ErrorCode.RequestTimeout;
        // This rejects if the session has ended. The next request then fails too and ends the loop.
        await waitForStatus(source, 'connected', {}).catch(() => {});
      }
    }
  };
  void refresh();
  return () => {
    isStopped = true;
  };
}

/** @returns an empty list if any server has no client address, because a partial list would be wrong */
export function parseClientAddresses(config: string): Address[] {
  const servers = config.match(/^server\.\d+=.*$/gm) ?? [];
  const addresses = servers.map((line) => {
    const [, host = '', client] = /^server\.\d+=(\[[^\]]*\]|[^:]*):[^;]*(?:;(.*))?$/.exec(line) ?? [];
    if (!client) return null;
    const [address] = parseConnectString(client).addresses as [Address];
    return isWildcard(address.host) ? { host: host.replace(/^\[|\]$/g, ''), port: address.port } : address;
  });
  return addresses.includes(null) ? [] : (addresses as Address[]);
}
