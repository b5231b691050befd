/**
 * Keeps a client's server list in sync with the ensemble membership in `/zookeeper/config`:
 *
 *     server.1=zoo1:2888:3888:participant;0.0.0.0:2181        clients connect to zoo1:2181
 *
 * The configuration does not list TLS ports, so a TLS client derives them from the addresses that it already uses.
 */

import type { Address } from '#00-introduction/world.js';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { CONFIG_PATH, getConfigRequest } from '#10-client-cnxn/requests/read-requests.js';
import { parseConnectString } from '#10-client-cnxn/session/connect-string.js';
import type { SessionSource } from '#10-client-cnxn/session/session-source.js';
import { waitForStatus } from '#10-client-cnxn/session/session-status.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import { formatAddress, isWildcard } from '#runtime/network-error.js';

/** @returns a function that stops tracking; tracking also stops when the client ends */
export function trackEnsemble(source: SessionSource): () => void {
  let isStopped = false;
  const onConfigChange = ({ type }: WatchedEvent): void => {
    if (type !== 'None') void refresh();
  };
  const removeWatcher = (): void => void source.cnxn.watches.remove(['data'], CONFIG_PATH, onConfigChange);
  const refresh = async (): Promise<void> => {
    while (!isStopped) {
      try {
        const { data } = await source.cnxn.submit(getConfigRequest({ watcher: onConfigChange, isKept: source.renews }));
        if (isStopped) removeWatcher();
        else applyConfig(source.cnxn, String(data ?? ''));
        return;
      } catch (error) {
        isStopped ||= !source.isInterruption(error);
        // This rejects if the session has ended. The next request then fails too and ends the loop.
        await waitForStatus(source, 'connected', {}).catch(() => {});
      }
    }
  };
  void refresh();
  return () => {
    isStopped = true;
    removeWatcher();
  };
}

/** @returns an empty list if any server has no client address, because a partial list would be wrong */
export function parseClientAddresses(config: string): Address[] {
  const members = parseMembers(config);
  return members.every((member): member is Address => member.port !== null) ? members : [];
}

/**
 * The addresses at which a TLS client reaches the members. The listed ports qualify if the client already uses one of
 * them, as it can with `client.portUnification`. Otherwise every member is assumed to have the client's current port.
 * @returns an empty list unless the result includes a current address. Other host names may not match the certificates.
 */
export function deriveTlsAddresses(config: string, current: readonly Address[]): Address[] {
  const known = new Set(current.map(formatAddress));
  const includesKnown = (addresses: readonly Address[]): boolean =>
    addresses.some((one) => known.has(formatAddress(one)));
  const listed = parseClientAddresses(config);
  if (includesKnown(listed)) return listed;
  const [port, ...otherPorts] = new Set(current.map((address) => address.port));
  const hosts = parseMembers(config).map(({ host }) => host);
  if (port === undefined || otherPorts.length > 0 || new Set(hosts).size < hosts.length) return [];
  const derived = hosts.map((host) => ({ host, port }));
  return includesKnown(derived) ? derived : [];
}

function applyConfig(cnxn: ClientCnxn, config: string): void {
  const servers = cnxn.options.usesTls ? deriveTlsAddresses(config, cnxn.hosts.all) : parseClientAddresses(config);
  if (servers.length > 0) cnxn.updateServers(servers);
  else if (cnxn.options.usesTls && parseMembers(config).length > 0) {
    cnxn.world.log.warn('cannot derive TLS addresses from the configuration, so the server list is unchanged');
  }
}

/** @returns each member's client address, or its host alone if it has no plaintext client port */
function parseMembers(config: string): { host: string; port: number | null }[] {
  return (config.match(/^server\.\d+=.*$/gm) ?? []).map((line) => {
    const [, bracketed = '', client] = /^server\.\d+=(\[[^\]]*\]|[^:]*):[^;]*(?:;([^;]*))?/.exec(line) ?? [];
    const host = bracketed.replace(/^\[|\]$/g, '');
    if (!client) return { host, port: null };
    const [address] = parseConnectString(client).addresses as [Address];
    return isWildcard(address.host) ? { host, port: address.port } : address;
  });
}
